module kubeadm-ha/lab/streams

go 1.26.0
