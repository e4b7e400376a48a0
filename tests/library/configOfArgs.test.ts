import * as pulumi from "@pulumi/pulumi";

import { configOfArgs } from "../../library/configOfArgs";
import { late } from "../support/program";
import { agent, stackFile } from "../support/stackFile";

const file: any = stackFile({ controlPlanes: 1, workers: 0 }, agent);

/** The error about arguments in which every resource's output is unknown. */
async function refusal(more: () => object, preview: boolean): Promise<string> {
  const state = { value: pulumi.runtime.unknownValue };
  await pulumi.runtime.setMocks(
    { newResource: () => ({ id: "id", state }), call: () => ({}) },
    "p",
    "test",
    preview,
  );
  const error = await configOfArgs("prod", { ...file, ...more() }).catch(
    (thrown: unknown) => thrown,
  );
  expect(pulumi.RunError.isInstance(error)).toBe(true);
  return (error as Error).message;
}

/** As the engine answers for a resource that `--target` has left out. */
const leftOut = () => pulumi.output((pulumi as any).unknown);

it("an address that an update does not know is an error, because going on would delete the cluster", async () => {
  const message = await refusal(
    () => ({ controlPlanes: [{ name: "cp1", address: leftOut() }] }),
    false,
  );
  expect(message).toMatch(
    /^The cluster prod has a problem; nothing was changed:\n {2}controlPlanes\[0\]\.address: is not known.*without --target/,
  );
});

it("so is such a secret", async () => {
  expect(await refusal(() => ({ secretFiles: { a: leftOut() } }), false)).toMatch(
    /secretFiles: is not known/,
  );
});

it("a preview must know names and lists", async () => {
  const message = await refusal(
    () => ({
      controlPlanes: [{ ...file.controlPlanes[0], name: late("name", "cp1") }],
      workers: late("list", []),
    }),
    true,
  );
  expect(message).toMatch(
    /controlPlanes\[0\]\.name: is not known in the preview.*\n {2}workers: is not known/,
  );
});

it("a secret is no setting, and its value is not shown", async () => {
  const message = await refusal(() => ({ endpoint: pulumi.secret("hidden.example.com") }), true);
  expect(message).toMatch(/endpoint: is a secret.*pulumi\.unsecret/);
  expect(message).not.toContain("hidden");
});

it("known Outputs and promises are validated like plain values", async () => {
  const workers = Promise.resolve([{ name: "W 1", address: pulumi.output("192.168.1.300") }]);
  const message = await refusal(
    () => ({ workers, sshPrivateKey: undefined, colour: "blue" }),
    true,
  );
  expect(message).toMatch(/has 3 problems/);
  expect(message).toMatch(
    /colour: [^]*workers\[0\]\.address: |workers\[0\]\.address: [^]*colour: /,
  );
});

it("a missing secret is asked for as an argument", async () => {
  expect(await refusal(() => ({ ssh: { user: "admin" } }), true)).toMatch(
    /there is no SSH key[^]*use the cluster's arguments sshPrivateKey/,
  );
});
