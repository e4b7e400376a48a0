// A user's program with the Automation API. Its argument is a list of stacks in JSON. They run `preview` and then `up`, side by side.
/* eslint-disable @typescript-eslint/no-require-imports -- CommonJS, like the program that `init` writes */
const { LocalWorkspace } = require("@pulumi/pulumi/automation");
const { clusterFromStackFile, HighlyAvailableCluster } = require("kubeadm-ha");
const { readFileSync } = require("node:fs");

/** A stack has the component's `args`, or the `config` of a stack file. */
async function run({ stackName, args, config, options }) {
  const program = async () =>
    args ? { health: new HighlyAvailableCluster("cluster", args).health } : clusterFromStackFile();
  const stack = await LocalWorkspace.createOrSelectStack({
    projectName: "kubeadm-ha",
    stackName,
    program,
  });
  if (config) {
    const values = Object.entries(config).map(([key, one]) => [
      key,
      { value: JSON.stringify(one) },
    ]);
    const sshPrivateKey = { value: readFileSync("key", "utf8"), secret: true };
    await stack.setAllConfig({ ...Object.fromEntries(values), sshPrivateKey });
  }
  await stack.preview();
  const { outputs } = await stack.up(options);
  return outputs.health.value.nodes;
}

Promise.all(JSON.parse(process.argv[2]).map(run)).then(
  (nodes) => console.log(`nodes: ${nodes.join(" ")}`),
  (error) => {
    console.log(error.message);
    process.exitCode = 1;
  },
);
