module kubeadm-ha/lab/mirror

go 1.27.0

require golang.org/x/net v0.65.0
