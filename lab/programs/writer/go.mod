module kubeadm-ha/lab/writer

go 1.27.0
