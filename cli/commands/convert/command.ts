// `kubeadm-ha convert` changes a running cluster, typically one built by kubespray, so that `kubeadm-ha adopt` can take it over.
import { Option, type Command } from "commander";

import { containerd } from "../../../config/schema/kubernetes";
import { withLoginOptions } from "../../shared/setup/options";
import { documentedCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption } from "../../shared/terminal/confirm";
import { say } from "../../shared/terminal/print";
import { withTurnOptions } from "../../shared/turns/options";
import { controlPlaneHelp, sshOption } from "../adopt/options";
import { openCluster } from "./cluster";
import { convert } from "./convert";
import {
  parseDrainSeconds,
  parseEndpoint,
  usualDrainSeconds,
  type ConvertOptions,
} from "./options";

/** Declares the arguments, options and help of `kubeadm-ha convert`. convert.ts does the work. */
export function createCommand(): Command {
  const command = documentedCommand("convert", {
    summary: "prepare a kubespray cluster for adopt",
    description:
      "Replaces containerd and the Kubernetes binaries that come from archives by packages, and copies the cluster's keys to /etc/kubernetes/pki, on one drained node at a time. With --endpoint, it also moves the nodes, kube-proxy and Calico from their proxies on localhost to a load balancer. A cluster of kubespray needs all of that before `kubeadm-ha adopt`.\n\nIt first shows what it would do, and asks. A node that does not work afterwards is rolled back. If the command is interrupted, run it again. See kubeadm-ha/docs/start/adopting.md#convert-a-cluster-before-you-adopt-it.",
    examples: [
      ["convert admin@192.168.1.11 --dry-run", "only show what would be converted"],
      ["convert admin@192.168.1.11 --endpoint 192.168.1.9:6443", "a cluster of kubespray"],
    ],
  })
    .argument("<host>", controlPlaneHelp)
    .option(
      "--endpoint <host[:port]>",
      "the load balancer that all nodes are to use (default: the nodes keep their way to the API)",
      parseEndpoint,
    )
    .addOption(
      new Option(
        "--containerd-package <name>",
        "the package for containerd (default: the one that a node has, or else containerd, or containerd.io where containerd would be a downgrade)",
        // The choices are those of the setting `containerd.package`. Each `unwrap` looks inside a zod wrapper, such as a default.
      ).choices(containerd.unwrap().shape.package.unwrap().options),
    )
    .option(
      "--drain-seconds <seconds>",
      "how long the drain of a node may take",
      parseDrainSeconds,
      usualDrainSeconds,
    )
    .addOption(sshOption());
  return withLoginOptions(withTurnOptions(command))
    .option(
      "--dry-run",
      "show the plan and all obstacles, also those that adopt would meet afterwards, and change nothing",
    )
    .addOption(
      yesOption(
        "do not ask, and accept host keys that known_hosts does not have; needed without a terminal",
      ),
    )
    .action(async (host: string, options: ConvertOptions) => {
      const cluster = `the cluster of ${host}`;
      const ask = (question: string): Promise<void> =>
        confirm({ cluster, question, yes: options.yes });
      await convert(await openCluster(host, options), options, { say, confirm: ask });
    });
}
