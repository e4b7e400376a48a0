# Recognizes the pods of a pod network, whoever has installed it.

# Takes a pod's spec. Calico, Cilium, Multus and their like all put their plugin or its configuration on the host.
def installs_cni: any(.volumes[]?.hostPath.path | values; test("^/(etc|opt)/cni(/|$)"));
