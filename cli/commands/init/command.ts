import { InvalidArgumentError, Option, type Command } from "commander";

import { proposedStack, repeated, withSetupOptions } from "../../shared/setup/options";
import { documentedCommand } from "../../shared/terminal/commandLine";
import { init } from "./init";
import type { InitOptions } from "./options";

/** Declares the arguments, options and help of `kubeadm-ha init`. init.ts does the work. */
export function createCommand(): Command {
  const command = documentedCommand("init", {
    summary: "write a project and a stack file for your hosts",
    description:
      "Prepares everything for `pulumi up`. It shows and pins the hosts' SSH keys, logs in to check the requirements, and writes a commented stack file, with a Pulumi project if this directory has none. It changes nothing on the hosts, and overwrites no file; an existing .gitignore gets the missing lines. In a terminal it asks for what the options leave open. If Pulumi is not logged in, it offers to keep the state on this machine. The stack's passphrase is taken from PULUMI_CONFIG_PASSPHRASE, or asked for.",
    examples: [
      [
        "init admin@192.168.1.{11,12,13} --virtual-ip 192.168.1.9",
        "three machines that share a virtual IP",
      ],
      [
        "init vm1 vm2 vm3 vm4 vm5 --existing-load-balancer api.example.com --yes",
        "hosts from ~/.ssh/config, without questions",
      ],
      [
        "init --from inventory/prod/hosts.yaml --virtual-ip 10.0.1.9 --production",
        "the hosts of a kubespray inventory, hardened and protected",
      ],
    ],
  })
    .argument(
      "[hosts...]",
      "each as [USER@]ADDRESS[:PORT], control plane nodes first; ADDRESS may be a DNS name or an alias from ~/.ssh/config",
    )
    .option(
      "--from <file>",
      "read the hosts and their roles from a kubespray inventory (INI or YAML), a k0sctl.yaml or a KubeOne manifest",
    )
    .option(
      "-s, --stack <name>",
      `the new stack, and the cluster's name (proposed: ${proposedStack})`,
    )
    .option(
      "--production",
      "write `profile: hardened` and `protect: true`; without this option, only a terminal asks for them",
    )
    .option(
      "--kubernetes-version <version>",
      "the exact version (proposed: the newest patch release of a version that suits the pod network)",
    )
    .addOption(
      new Option(
        "--pod-network <name>",
        "the CNI plugin; only cilium enforces NetworkPolicy, and is proposed if the nodes' kernels fit",
      ).choices(["cilium", "flannel"]),
    )
    .option(
      "--dual-stack",
      "give nodes, pods and Services IPv6 beside IPv4; every node needs an IPv6 address",
    )
    .option("--ingress", "install Traefik behind the ports 80 and 443 of the load balancers")
    .option("--local-storage", "install a default StorageClass for volumes on the nodes' own disks")
    .addOption(
      new Option(
        "--control-planes <count>",
        "how many of the hosts are control plane nodes; the others are workers (proposed: 3, or 1 with fewer hosts)",
      )
        .argParser(parseControlPlaneCount)
        .conflicts("from"),
    )
    .option(
      "--virtual-ip <address>",
      "a free address in the hosts' network, for the Kubernetes API",
    )
    .addOption(
      new Option(
        "--existing-load-balancer <address>",
        "ADDRESS[:PORT] of your own load balancer, instead of a virtual IP",
      ).conflicts(["virtualIp", "loadBalancerHost"]),
    )
    .option(
      "--load-balancer-host <host>",
      "a further host that only runs HAProxy, which otherwise runs on the control plane nodes; can be repeated",
      repeated,
    );
  return withSetupOptions(command)
    .option(
      "--ignore-requirements",
      "write the files even if a host does not meet the requirements",
    )
    .option("-y, --yes", "accept all proposals, and host keys that known_hosts does not have")
    .action((hosts: string[], options: InitOptions) => init(hosts, options));
}

function parseControlPlaneCount(text: string): number {
  if (!/^[1357]$/.test(text)) throw new InvalidArgumentError("It must be 1, 3, 5 or 7.");
  return Number(text);
}
