// Declares the command line of `kubeadm-ha repair HOST`. The repair itself is in repair.ts.
import { Option, type Command } from "commander";

import { asFailure } from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import { waitForHealth } from "../../shared/health/waitForHealth";
import { namedHost } from "../../shared/hosts/namedHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption } from "../../shared/terminal/confirm";
import { note, print } from "../../shared/terminal/print";
import type { RepairOptions } from "./context";
import { patientOf } from "./patient";
import { partsWithData } from "./plan";
import { repair } from "./repair";
import { emptyReport } from "./report";

interface Options extends RepairOptions {
  readonly json?: true;
  readonly yes?: true;
}

/** `kubeadm-ha repair`. */
export function createCommand(): Command {
  return stackCommand("repair", {
    summary: "bring a damaged host back, without a reinstallation",
    description:
      "Finds out why a host does not work, shows what it will do, asks, and does the least that helps. It restarts a service, repeats the host's steps as the last runs have applied them, or puts the damaged data of etcd, containerd or the kubelet aside and lets the node join again in place. The Node, local volumes and snapshots stay. It ends with the checks of `status` for that host, and with the smoke test.",
    examples: [
      ["repair w1 --stack prod", "repair a worker"],
      ["repair cp1 --dry-run", "only show what is wrong, and what would be done"],
      [
        "repair w1 --put-aside containerd",
        "give containerd a new store, although it reports no damage",
      ],
    ],
    exitStatus: "0 the host works, or with --dry-run it can be repaired; 1 otherwise",
  })
    .argument("<host>", "the host's name")
    .option("--dry-run", "only show what it has found and what it would do")
    .option("--all-steps", "repeat all steps of the host, also if nothing differs")
    .addOption(
      new Option("--put-aside <part>", "treat this part's data as damaged").choices(partsWithData),
    )
    .option("--json", "print the result as JSON")
    .addOption(yesOption())
    .action(run);
}

async function run(name: string, options: Options): Promise<void> {
  const report = emptyReport(name);
  try {
    const stack = await readStack(options);
    const { spec } = stack.settings;
    const patient = patientOf(namedHost(stack.settings, name).host, await stack.state());
    const advice = `\nThe repair is not finished. Run \`kubeadm-ha repair ${name}\` again.\n`;
    const hosts = new StackHosts(stack, { adviceAfterCtrlC: options.dryRun ? "" : advice });
    // A dry run changes nothing, and needs no lock.
    if (!options.dryRun) await hosts.lock("kubeadm-ha repair");
    await repair({
      spec,
      hosts,
      patient,
      options: { ...options, stack: options.stack ?? stack.name },
      report,
      status: () => waitForHealth(stack, hosts, 0, { waiting: true }),
      // With --json, standard output is kept for the report, so progress goes to standard error.
      say: options.json ? note : print,
      confirm: () => confirm({ cluster: spec, question: `Repair ${name}?`, yes: options.yes }),
    });
  } catch (error) {
    const { problem, fix = null } = asFailure(error);
    report.failure = { problem, fix };
    throw error;
  } finally {
    if (options.json) process.stdout.write(jsonText(report));
  }
}
