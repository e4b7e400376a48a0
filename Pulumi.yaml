name: kubeadm-ha
description: A highly available Kubernetes cluster made by kubeadm on hosts reachable by SSH
# The oldest that has been tried. Older ones may not call error hooks, which say why a host cannot be reached.
requiredPulumiVersion: ">=3.259.0"
# Without it Pulumi would run the package's entry, which package.json names.
main: index.ts
runtime:
  name: nodejs
  options:
    tsconfig: tsconfig.json
config:
  pulumi:tags:
    value:
      pulumi:template: kubeadm-ha
