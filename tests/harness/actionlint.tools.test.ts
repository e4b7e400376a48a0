import { actionlint } from "../../lab/build/recipes/actionlint";
import { attempt } from "../../lab/process";
import { buildFirst } from "../support/builtPrograms";
import { root } from "../support/stackFiles";

const folderOf = buildFirst([actionlint]);

// Without arguments, actionlint checks all files of .github/workflows/, and runs shellcheck on their commands.
it("actionlint accepts this repository's workflows", async () => {
  const linted = await attempt(`${folderOf(actionlint)}/actionlint`, [], { cwd: root });
  expect(linted).toMatchObject({ code: 0, stdout: "", stderr: "" });
}, 60_000);
