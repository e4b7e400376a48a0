// `kubeadm-ha drill` tests a cluster's failover: it causes a fault on purpose, and measures the downtime. faults.ts chooses the host for a
// fault, and runDrill.ts causes the fault.
import { Argument, type Command } from "commander";

import { Failure } from "../../../config/common/failure";
import { nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { requireSmokeTest } from "../../shared/health/probe";
import { waitForHealth } from "../../shared/health/waitForHealth";
import { guardExistingEtcd } from "../../shared/hosts/existingEtcd";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption, type YesOption } from "../../shared/terminal/confirm";
import { print } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { apiCredentialsOf, Client } from "./client";
import { faults, planFault, faultSecondsOf, shortFaultSeconds, type Fault } from "./faults";
import { NodeDrill } from "./nodeDrill";
import { limits, runDrill } from "./runDrill";

type Options = StackOptions & YesOption & { readonly dryRun?: true };

/** `kubeadm-ha drill`. */
export function createCommand(): Command {
  const list = Object.entries(faults).map(([name, what]) => `  ${name.padEnd(14)}  ${what}`);
  return stackCommand("drill", {
    summary: "cause a fault, and measure the downtime",
    description: `Causes a fault in a healthy cluster, and shows for how long clients could not write to the Kubernetes API.

${list.join("\n")}

The fault \`node\` also shows what applications notice. It evicts the pods of that node, and lasts about a minute and a half with \`failover: fast\`, and otherwise seven minutes. The other faults last at most ${shortFaultSeconds} s.

It names the cluster and asks first. A fault ends by itself, also if this command is interrupted.`,
    examples: [
      ["drill --stack prod api-server", "kill an API server"],
      ["drill --yes virtual-ip", "move the virtual IP, without a question"],
      ["drill --dry-run node", "see which applications have all their pods on one node"],
      ["drill node w1", "take w1 away"],
    ],
    exitStatus: `0 if the cluster is healthy again, test pods work in it, and the downtime was at most ${limits.downtime} s, otherwise 1`,
  })
    .addArgument(new Argument("<fault>", "what fails").choices(Object.keys(faults)))
    .argument("[node]", "the node that the fault `node` takes away")
    .option(
      "--dry-run",
      "with the fault `node`: name the applications that would be away, and change nothing",
    )
    .addOption(yesOption())
    .action(run);
}

async function run(fault: Fault, node: string | undefined, options: Options): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  checkArguments(spec, fault, node, options);
  const seconds = faultSecondsOf(fault, spec);
  const hosts = new StackHosts(stack, {
    adviceAfterCtrlC: `interrupted; a fault ends after ${seconds} s\n`,
  });
  // Only the fault `node` also watches applications. It first names those that have all their pods on one node, and a dry run ends there.
  const nodeDrill = fault === "node" ? new NodeDrill(spec, hosts, node) : undefined;
  for (const line of (await nodeDrill?.crowdedApplications()) ?? []) print(line);
  if (options.dryRun === true) return;
  // The question comes before the health check, because the user may take long to answer.
  const what = nodeDrill
    ? `takes ${node} away for ${seconds} s, and its pods are evicted`
    : faults[fault];
  const question = `This drill ${what}. Go on?`;
  await confirm({ cluster: spec, question, yes: options.yes });
  const credentials = apiCredentialsOf(await stack.kubeconfig());
  await hosts.lock("kubeadm-ha drill");
  const clients: Client[] = [];
  try {
    const statusBefore = await withProgress(
      "checking that the cluster is healthy",
      waitForHealth(stack, hosts, Date.now() + limits.health * 1000),
    );
    const planned = planFault(fault, spec, statusBefore, node);
    // If the user manages etcd, a member may run on the host that the fault disconnects.
    const isolates = planned.parameters.PEERS !== "";
    if (isolates) await guardExistingEtcd(spec, hosts, planned.host, "fault");
    await nodeDrill?.begin(planned);
    // The clients write to the API to measure the downtime. The first one opens a connection for each write, and the others keep theirs.
    // There are as many of those as API servers, so that the load balancer probably connects one to the API server that fails. A node's
    // name is only a label here, and does not tie the client to that node.
    clients.push(
      new Client(credentials, "new-connections", { keepAlive: false }),
      ...spec.controlPlanes.map(({ name }) => new Client(credentials, name, { keepAlive: true })),
    );
    await runDrill(planned, {
      hosts,
      clients,
      waitForHealth: (deadline) => waitForHealth(stack, hosts, deadline),
      requireSmokeTest: async () => {
        if (isolates) await guardExistingEtcd(spec, hosts, planned.host, "return");
        await requireSmokeTest(spec, hosts, print);
      },
      watch: nodeDrill && (() => nodeDrill.report(planned, print)),
      print,
    });
    nodeDrill?.requireReplica();
  } finally {
    await Promise.all(clients.map((client) => client.stop()));
  }
}

function checkArguments(
  spec: Spec,
  fault: Fault,
  node: string | undefined,
  { dryRun }: Options,
): void {
  if (fault !== "node") {
    if (node === undefined && dryRun === undefined) return;
    throw new Failure(
      `only the fault \`node\` takes a node's name or --dry-run, and ${fault} chooses its host itself`,
    );
  }
  const names = nodesOf(spec).map(({ name }) => name);
  const isDryRunOfAllNodes = node === undefined && dryRun === true;
  const isKnownNode = node !== undefined && names.includes(node);
  if (isDryRunOfAllNodes || isKnownNode) return;
  throw new Failure(
    node === undefined ? "the node's name is missing" : `the cluster has no node ${node}`,
    `choose one of ${names.join(", ")}`,
  );
}
