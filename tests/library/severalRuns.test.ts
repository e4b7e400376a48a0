// One process may serve several runs, as with inline programs of the Automation API, and one run may have several clusters.
import * as pulumi from "@pulumi/pulumi";

import { placeholderAddressFor, hasPlaceholder } from "../../components/engine/placeholders";
import { readStackFile } from "../../config/readStackFile";
import { HighlyAvailableCluster, type HighlyAvailableClusterArgs } from "../../library";
import { formerState } from "../support/formerState";
import { outputsOf } from "../support/product";
import { projectName, setConfig, stackName } from "../support/pulumiConfig";
import { registrations } from "../support/registrations";
import { agent, stackFile } from "../support/stackFile";

const stack = { project: projectName, stack: stackName };

function run(...names: readonly string[]) {
  process.env["SSH_AUTH_SOCK"] ??= "/nowhere";
  const args = stackFile({}, agent) as HighlyAvailableClusterArgs;
  const program = () => names.map((name) => new HighlyAvailableCluster(name, args).health);
  const ended = async () => Promise.all(program().map((health) => pulumi.isSecret(health)));
  return registrations(ended, outputsOf, stack);
}

it("each run registers every hook that its clusters use, and none twice", async () => {
  for (const names of [["a"], ["a", "b"]]) {
    const { resources, hooks } = await run(...names);
    const used = resources.flatMap(({ options }) => [...options.beforeCreate, ...options.onError]);
    expect(used).toEqual(expect.arrayContaining(names.map((name) => `kubeadm-ha-contact-${name}`)));
    expect(hooks).toEqual(expect.arrayContaining([...new Set(used)]));
    expect(hooks).toEqual([...new Set(hooks)]);
  }
});

it("a run keeps the state that it has read when another one reads its own", async () => {
  const read = async (inState: string[]) =>
    (await registrations(formerState, outputsOf, { ...stack, inState })).result;
  const [first, second] = [await read(["cluster-init"]), await read([])];
  expect([first.has("init"), second.has("init")]).toEqual([true, false]);
});

it("what stands in for an unknown address in one preview is an ordinary address in the next", async () => {
  const preview = async (program: () => boolean) =>
    (await registrations(program, outputsOf, { ...stack, preview: true })).result;
  let address = "";
  const remember = () =>
    hasPlaceholder((address = placeholderAddressFor(pulumi.output("late"), "198.19")));
  expect(await preview(remember)).toBe(true);
  expect(await preview(() => hasPlaceholder(address))).toBe(false);
});

it("a key counts as encrypted without the environment that an inline program lacks", async () => {
  setConfig(stackFile(), { sshPrivateKey: "a key" });
  expect(process.env["PULUMI_CONFIG_SECRET_KEYS"]).toBeUndefined();
  const { result } = await registrations(readStackFile, outputsOf, stack);
  expect(result.encryptedKeys).toEqual(["sshPrivateKey"]);
});
