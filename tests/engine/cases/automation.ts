import { readFileSync } from "node:fs";
import path from "node:path";

import type { Result } from "../../../lab/process";
import { ssh2Of } from "../support/installedProject";
import { PretendHosts } from "../support/pretendHosts";
import type { Site } from "../support/site";

/** The cases with inline programs of the Automation API. */
export function automation(site: Site): void {
  function runInline(...stacks: readonly object[]): Promise<Result> {
    const program = readFileSync(path.join(__dirname, "..", "support", "inline.cjs"), "utf8");
    site.project.write("inline.cjs", program);
    return site.project.attempt("node", ["inline.cjs", JSON.stringify(stacks)]);
  }

  describe("the Automation API", () => {
    const other = new PretendHosts();
    beforeAll(() => other.start(ssh2Of(site.project)));
    afterAll(() => other.stop());

    it("previews and updates two inline stacks side by side: one loses a worker, and one is created", async () => {
      const config = { ...site.settings(other), ssh: { user: "admin" }, workers: [] };
      const { stdout } = await runInline(
        { stackName: "test", args: { ...site.settings(), ...site.workers("w1") } },
        { stackName: "other", config },
      );
      expect(stdout).toContain("nodes: 2 1\n");
      expect(site.hosts.world.erased).toEqual(["w2"]);
      expect(site.hosts.ran).not.toContain("cp1 init");
      expect(other.ran).toContain("cp1 init");
      expect([site.hosts.holder, other.holder]).toEqual([undefined, undefined]);
    });

    it("keeps w2 if its successor fails in an inline stack with continueOnError", async () => {
      const urns = site.urns();
      site.hosts.failing = "w3 login";
      const args = { ...site.settings(), ...site.workers("w1", "w3") };
      const options = { continueOnError: true };
      const { code, stdout } = await runInline({ stackName: "test", args, options });
      expect(stdout).toContain("rejects the stack's SSH key");
      expect(code).toBe(1);
      expect(site.hosts.ran.filter((step) => step.startsWith("w2 "))).toEqual([]);
      expect(site.urns()).toEqual(expect.arrayContaining(urns));
      await site.goOn();
      expect(site.hosts.world.erased).toEqual([]);
    });
  });
}
