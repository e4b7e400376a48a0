import type { Command } from "commander";

import { Failure } from "../../../config/common/failure";
import { stackCommand } from "../../shared/terminal/commandLine";
import { yesOption } from "../../shared/terminal/confirm";
import { requireOnTheWay } from "../../shared/versions/route";
import { targetOf, versionsOf } from "../../shared/versions/versionArgument";
import { upgrade, type UpgradeOptions } from "./upgrade";

/** Declares the arguments, options and help of `kubeadm-ha upgrade`. upgrade.ts does the work. */
export function createCommand(): Command {
  return stackCommand("upgrade", {
    summary: "upgrade Kubernetes through all minor versions up to a version",
    description:
      "Shows the route, the checksums, packages and images that are missing for it, and the plan of its first run. Then, for each minor version, it sets kubernetes.version in the stack file and runs `pulumi up`. After a failure or an interruption, the same command continues. Only the last minor version can be rolled back.",
    examples: [
      ["upgrade 1.37.4 --dry-run", "see the route, and what a mirror lacks for it"],
      ["upgrade 1.37.4", "upgrade, after a question"],
      ["upgrade 1.37.4 --via 1.35.4,1.36.3 --yes", "choose the releases on the way"],
    ],
    exitStatus:
      "0 the cluster has the version, or with --dry-run nothing stands against the route; 1 otherwise",
  })
    .argument(
      "<version>",
      "a release of Kubernetes, such as 1.37.4, or a minor version, such as 1.37, whose release is chosen as for --via",
      targetOf,
    )
    .option(
      "--via <versions>",
      "releases on the way, separated by commas (default: of each minor version, the newest that the package source has and kubeadm-ha knows)",
      versionsOf,
    )
    .option("--dry-run", "only show the route")
    .option("--json", "with --dry-run: print the route as JSON")
    .addOption(yesOption())
    .action(run);
}

async function run(target: string, options: UpgradeOptions): Promise<void> {
  const { via = [], json, dryRun } = options;
  if (json && !dryRun) throw new Failure("--json only prints the route", "add --dry-run");
  requireOnTheWay(via, target);
  await upgrade(target, options);
}
