import { join } from "node:path";

import { actionlint } from "../../lab/build/recipes/actionlint";
import { attempt } from "../../lab/process";
import { buildFirst } from "../support/builtPrograms";
import { root } from "../support/stackFiles";

const folderOf = buildFirst([actionlint]);

// It also finds a pull request's text in a command, and runs shellcheck on each command.
it("actionlint accepts the workflow for GitHub", async () => {
  const program = join(folderOf(actionlint), "actionlint");
  const linted = await attempt(program, ["examples/pipelines/github.yaml"], { cwd: root });
  expect(linted).toMatchObject({ code: 0, stdout: "", stderr: "" });
}, 60_000);
