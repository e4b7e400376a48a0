module kubeadm-ha/lab/whoami

go 1.27.0
