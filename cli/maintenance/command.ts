import { commonOptions, parseCommandLine } from "../commandLine";
import { Failure } from "../failure";
import { StackHosts } from "../stackHosts";
import { maintain } from "./maintain";
import { readStack } from "../stack";

const usage = `usage: npm run maintenance -- [--stack NAME] [--config-file FILE] [--packages] [--reboot needed|always] [HOST...]

  goes through all hosts, or those that are named, one at a time: drains the node, reboots the host, waits until it is healthy
  --packages       first installs the updates of the operating system; held packages, such as the kubelet, stay
  --reboot needed  reboots hosts that need it, for example after a new kernel (default)
  --reboot always  reboots every host

If a host does not become healthy again, it stops. Run the same command again to continue: hosts that are done are not
rebooted again. When all are done, the next --reboot always reboots all of them.
In the end, test pods prove that the cluster works.
Hosts with \`maintenance: true\` in the stack file are left out.
`;

/** Runs `npm run maintenance` with these arguments. */
export async function main(args: string[]): Promise<void> {
  const { values, positionals: names } = parseCommandLine(
    {
      args,
      allowPositionals: true,
      options: { ...commonOptions, packages: { type: "boolean" }, reboot: { type: "string" } },
    },
    usage,
  );
  const { packages = false, reboot = "needed" } = values;
  if (values.help) return void process.stdout.write(usage);
  if (!["needed", "always"].includes(reboot)) throw new Failure(usage.trimEnd());
  const stack = await readStack(values);
  const hosts = new StackHosts(
    stack,
    "stopped; a host may be out of service. The next `npm run maintenance` returns it to service\n",
  );
  const options = { names, packages, always: reboot === "always" };
  await maintain(stack.settings.spec, options, hosts, (line) => {
    process.stdout.write(`${line}\n`);
  });
}
