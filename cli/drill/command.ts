import { commonOptions, parseCommandLine } from "../commandLine";
import { accessOf, Client } from "./client";
import { confirmFault } from "./confirm";
import { faults, planFault, type Fault } from "./faults";
import { limits, runDrill } from "./runDrill";
import { Failure } from "../failure";
import { StackHosts } from "../stackHosts";
import { readStack } from "../stack";
import { requireProof } from "../status/probe";
import { waitForHealth } from "../status/waitForHealth";

const list = Object.entries(faults).map(([name, what]) => `  ${name.padEnd(14)}  ${what}\n`);
const usage = `usage: npm run drill -- [--stack NAME] [--config-file FILE] [--yes] FAULT

  causes a fault in a healthy cluster, and shows for how long clients could not write to the Kubernetes API
${list.join("")}
In a terminal it names the cluster and asks first; with --yes it does not.
The fault ends after ${limits.fault} s, also if this command is interrupted.
exit status: 0 if the cluster is healthy again, test pods work in it, and the downtime was at most ${limits.downtime} s, otherwise 1
`;

/** Runs `npm run drill` with these arguments. */
export async function main(args: string[]): Promise<void> {
  const { values, positionals } = parseCommandLine(
    {
      args,
      allowPositionals: true,
      options: { ...commonOptions, yes: { type: "boolean", short: "y" } },
    },
    usage,
  );
  if (values.help) return void process.stdout.write(usage);
  const [fault = "", ...more] = positionals;
  if (!isFault(fault) || more.length > 0) throw new Failure(usage.trimEnd());
  const stack = await readStack(values);
  const { spec } = stack.settings;
  // Before the cluster is looked at: the answer may take long.
  if (values.yes !== true)
    await confirmFault(fault, spec, { input: process.stdin, output: process.stderr });
  const access = accessOf(await stack.kubeconfig());
  const hosts = new StackHosts(stack, `interrupted; a fault ends after ${limits.fault} s\n`);
  const clients: Client[] = [];
  const print = (line: string): void => void process.stdout.write(`${line}\n`);
  try {
    const before = await waitForHealth(stack, hosts, Date.now() + limits.health * 1000);
    const planned = planFault(fault, spec, before);
    // The load balancer spreads connections that are kept: the failing API server probably has one of them.
    clients.push(
      new Client(access, "new-connections", false),
      ...spec.controlPlanes.map(({ name }) => new Client(access, name, true)),
    );
    await runDrill(planned, {
      hosts,
      clients,
      waitForHealth: (deadline) => waitForHealth(stack, hosts, deadline),
      requireProof: () => requireProof(spec, hosts, print),
      print,
    });
  } finally {
    await Promise.all(clients.map((client) => client.stop()));
  }
}

function isFault(name: string): name is Fault {
  return Object.hasOwn(faults, name);
}
