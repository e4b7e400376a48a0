module kubeadm-ha/lab/web

go 1.27.0
