module kubeadm-ha/lab/streams

go 1.27.0
