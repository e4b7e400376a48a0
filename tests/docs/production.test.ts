import { readFileSync } from "node:fs";
import { join } from "node:path";

import { load } from "js-yaml";

import { validate } from "../../config/checks/validate";
import type { SpecInput } from "../../config/schema/spec";
import { partsOf } from "../e2e/support/manual/section";
import { tasks } from "../e2e/support/manual/tasks";
import { inputOf, root } from "../support/stackFiles";

const settingsIn = (text: string) => (load(text) as { config: Partial<SpecInput> }).config;

it("the settings of the way to production are valid together, so one run can apply them", () => {
  const page = readFileSync(join(root, "docs/start/production.md"), "utf8");
  const { settings } = partsOf(page, "Write the stack file", {
    commands: { init: / init .* --production /, passphrase: /read -rs/, secret: /set-secret/ },
    texts: { settings: /^config:\n/ },
  });
  const validation = validate({
    ...inputOf("examples/Pulumi.three-machines.yaml"),
    profile: "hardened",
    protect: true,
    ...settingsIn(settings),
    ...settingsIn(tasks.publish().settings),
    ...settingsIn(tasks.trustedCertificate().settings),
  });
  expect(validation.ok ? [] : validation.problems).toEqual([]);
});
