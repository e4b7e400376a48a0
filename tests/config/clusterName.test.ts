import * as pulumi from "@pulumi/pulumi";

import { loadConfig } from "../support/loadConfig";
import { projectName, setConfig } from "../support/pulumiConfig";
import { agent, stackFile } from "../support/stackFile";

async function inStack(name: string): Promise<void> {
  const mocks = { call: () => ({}), newResource: () => ({ id: "", state: {} }) };
  await pulumi.runtime.setMocks(mocks, projectName, name);
}

const problemWith = (stack: string): string =>
  `  name: the stack's name ${stack} is not a valid DNS label; set another name for the cluster here: lowercase letters, digits and dashes, at most 63 characters, with a letter or digit at both ends`;

describe("the cluster's name", () => {
  it.each(["My_Stack", "prod.eu", "a".repeat(64)])(
    "cannot be the stack's name if that is not a valid DNS label: %s",
    async (stack) => {
      await inStack(stack);
      setConfig(stackFile({}, agent));
      expect(loadConfig).toThrow(problemWith(stack));
      setConfig({ ...stackFile({}, agent), name: "prod" });
      expect(loadConfig().spec.name).toBe("prod");
    },
  );

  it("is reported before all other problems", async () => {
    await inStack("My_Stack");
    setConfig({ ...stackFile({}, agent), kubernetes: { version: "1.20.0" } });
    expect(loadConfig).toThrow(
      `Pulumi.My_Stack.yaml has 2 problems; nothing was changed:\n${problemWith("My_Stack")}\n  kubernetes.version: `,
    );
  });

  it("is reported once if the stack file has an invalid one", async () => {
    await inStack("My_Stack");
    setConfig({ ...stackFile({}, agent), name: "My_Name" });
    expect(loadConfig).toThrow(/has a problem; .*:\n {2}name: must be a DNS label/);
  });
});
