import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { compact } from "../../../components/programs/compact";
import { jqVariableOf, scriptText } from "../../../components/programs/scriptFiles";

const folder = join(__dirname, "..", "..", "..", "components", "scripts");
const texts = new Map(
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".jq"))
    .map((path) => [basename(path, ".jq"), readFileSync(join(folder, path), "utf8")]),
);

/** The files whose functions a file calls, from its line `# Needs selectors.jq, placement.jq.` */
const needsOf = (text: string): string[] =>
  /^# Needs (.*)/m.exec(text)?.[1]?.match(/[\w-]+(?=\.jq)/g) ?? [];

/** A call of each function of a file. jq does not look for unknown names in a function that nothing calls. */
function callsOf(text: string): string[] {
  return [...text.matchAll(/^def (\w+(?:\(.*?\))?):/gm)].map(([, signature = ""]) =>
    signature.replace(/[$\w]+(?=[;)])/g, "null"),
  );
}

it("no function of jq is defined twice, because a later definition would hide the earlier one", () => {
  const names = [...texts.values()].flatMap(callsOf).map((call) => call.split("(")[0]);
  expect(names).toContain("judge");
  expect(names).toEqual([...new Set(names)]);
});

describe.each([...texts])("%s.jq", (name, text) => {
  it("compiles", () => {
    const needed = needsOf(text).map((other) => texts.get(other));
    const program = [...needed, text, `empty | (${callsOf(text).join(", ")})`].join("");
    // Each variable that the caller may give with --arg.
    const names = new Set(program.match(/(?<=\$)[a-z]\w*/g));
    const variables = [...names].flatMap((variable) => ["--argjson", variable, "null"]);
    const { status, stderr } = spawnSync("jq", ["-n", ...variables, program], { encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  });

  it("reaches a host as a variable, also in a program without comments", () => {
    const script = scriptText(`${name}.jq`);
    const print = `printf %s "$${jqVariableOf(name)}"`;
    const valueAfter = (program: string): string =>
      execFileSync("bash", ["-u"], { input: program + print, encoding: "utf8" });
    expect(valueAfter(script)).toBe(text);
    expect(compact(valueAfter(compact(script)))).toBe(compact(text));
  });
});
