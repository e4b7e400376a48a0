import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { ownBytes, ownOutput } from "../../../components/programs/ownOutput";
import { root } from "../../support/stackFiles";

// The parameters end it before it loads a step.
const { stdout: begun } = spawnSync("bash", [join(root, "components/scripts/launch/run.sh")], {
  input: "exit 1",
  encoding: "utf8",
});

it("a step that fails has printed nothing that a user sees", () => {
  expect(begun).toMatch(/^\s+$/);
});

describe.each([
  ["this release", begun],
  ["an earlier release", "kubeadm-ha:begin\n"],
])("the output of a step of %s", (_, beginning) => {
  it("is without what the login has printed", () => {
    expect(ownOutput(`Welcome\n\n${beginning}one\n\n\ttwo`)).toBe("one\n\n\ttwo");
  });

  it("is empty if Pulumi has stored nothing but the beginning, without its line break", () => {
    expect(ownOutput(`Welcome\n${beginning.slice(0, -1)}`)).toBe("");
  });
});

it("the bytes of a step begin after the first beginning, wherever the chunks end", async () => {
  const own = Buffer.concat([Buffer.from([0, 255, 13, 10]), Buffer.from(begun)]);
  const printed = Buffer.concat([Buffer.from(`Welcome\n \t \t${begun}`), own]);
  const read = (chunks: Buffer[]) => buffer(ownBytes(Readable.from(chunks)));
  for (let i = 0; i <= printed.length; i++)
    expect(await read([printed.subarray(0, i), printed.subarray(i)])).toEqual(own);
  expect(await read([...printed].map((byte) => Buffer.from([byte])))).toEqual(own);
  expect(await read([Buffer.from("Permission denied\n")])).toHaveLength(0);
});
