import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { installedScripts } from "../../../components/programs/bundle";
import { compact } from "../../../components/programs/compact";

const folder = join(__dirname, "..", "..", "..", "components", "scripts");
const texts = new Map(
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".jq"))
    .map((path) => [basename(path, ".jq"), readFileSync(join(folder, path), "utf8")]),
);

/** The files whose functions a file calls. */
const needs: Readonly<Record<string, readonly string[]>> = {
  placement: ["selectors"],
  budgets: ["selectors", "placement", "health"],
  judgement: ["selectors", "placement", "health", "budgets"],
  recovery: ["selectors", "placement", "health", "budgets", "judgement"],
  "volume-move": ["selectors", "placement", "health", "budgets", "judgement"],
};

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
    const needed = (needs[name] ?? []).map((other) => texts.get(other));
    const program = [...needed, text, `empty | (${callsOf(text).join(", ")})`].join("");
    const variables = ["--argjson", "cluster", "null", "--argjson", "rules", "null"];
    const { status, stderr } = spawnSync("jq", ["-n", ...variables, program], { encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  });

  it("reaches a control plane as a variable, also in a program without comments", () => {
    const script = installedScripts("control-plane").get(`shared/${name}.jq.sh`) ?? "";
    const print = `printf %s "$JQ_${name.toUpperCase().replaceAll("-", "_")}"`;
    const valueAfter = (program: string): string =>
      execFileSync("bash", ["-u"], { input: program + print, encoding: "utf8" });
    expect(valueAfter(script)).toBe(text);
    expect(compact(valueAfter(compact(script)))).toBe(compact(text));
  });
});
