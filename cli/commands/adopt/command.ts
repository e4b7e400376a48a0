import type { Command } from "commander";

import { proposedStack, withSetupOptions } from "../../shared/setup/options";
import { documentedCommand } from "../../shared/terminal/commandLine";
import { adopt } from "./adopt";
import { controlPlaneHelp, sshOption, type AdoptOptions } from "./options";

/** Declares the arguments, options and help of `kubeadm-ha adopt`. adopt.ts does the work. */
export function createCommand(): Command {
  const command = documentedCommand("adopt", {
    summary: "write a project and a stack file for a running cluster",
    description:
      "Reads a running cluster of kubeadm from one control plane node and then from all hosts, and changes nothing on them. It writes a stack file that describes the cluster as it is, with its keys as secrets, and a Pulumi project if this directory has none. It lists what the first `pulumi up` restarts, what would be lost, and what stands in the way. Without a host, it prepares a stack whose state is lost to manage the cluster in its stack file again. See kubeadm-ha/docs/start/adopting.md.",
    examples: [
      ["adopt admin@192.168.1.11", "the cluster of this control plane node"],
      [
        "adopt admin@cp1.example.com --ssh w1=root@203.0.113.7:2222 --yes",
        "with a worker that is not reached at its address in the cluster",
      ],
      ["adopt --stack prod", "the cluster in Pulumi.prod.yaml, whose state is lost"],
    ],
    exitStatus:
      "0 if the files are written; 1 after an error, an obstacle, or a loss that is not accepted.",
  })
    .argument("[host]", controlPlaneHelp)
    .option("-s, --stack <name>", `the stack (proposed: ${proposedStack})`)
    .option("--config-file <file>", "without a host: the stack file (default: Pulumi.<stack>.yaml)")
    .addOption(sshOption());
  return withSetupOptions(command)
    .option(
      "--etcd-ca-key <file>",
      "the key of an external etcd's CA (default: the one beside the CA's certificate on a host)",
    )
    .option("--accept-losses", "write the files even if the takeover would end some settings")
    .option("-y, --yes", "accept all proposals, and host keys that known_hosts does not have")
    .action((host: string | undefined, options: AdoptOptions) => adopt(host, options));
}
