import { preflightProgram, programOf, teardownProgram } from "../../../components/programs/bundle";
import { withoutComments } from "../../../components/programs/compact";
import { sharedScriptsOf, sharedScriptsOfStep } from "../../../components/programs/roleScripts";
import { withImports } from "../../../components/programs/scriptFiles";
import { everyHost } from "../../../components/steps/common";
import { stepNames, steps } from "../../../components/steps/steps";
import { isRead } from "../../support/modules/modules";
import { readModules } from "../../support/modules/repository";
import { readScript } from "../../support/modules/script";
import { scriptNames, scriptPath, scriptText } from "../../support/stepContracts";

const modules = readModules();
const scriptOf = (name: string) => modules.scripts.find(({ path }) => path === scriptPath(name))!;
const isShell = (name: string): boolean => !name.endsWith(".jq");
const names = scriptNames("shared", "steps");
const definedIn = (files: readonly string[]): string[] =>
  files.filter(isShell).flatMap((name) => scriptOf(name).defines);
const ours = new Set(definedIn(names));
const twice = (all: readonly string[]): string[] => all.filter((one, i) => all.indexOf(one) !== i);

/** run_step only calls these for a step with the lock. */
const ofTheLock = ["take_lock", "begin_baseline", "save_baseline"];

it("no two scripts have the same name, because hosts have no folders by subject", () => {
  expect(twice(scriptNames())).toEqual([]);
});

it("no function but a step's main is defined twice, so a name has one meaning", () => {
  expect(twice(definedIn(names)).filter((name) => name !== "main")).toEqual([]);
});

it.each(["inotify", "flushed-network", "roster"])(
  "%s, which a service loads alone, uses no other file",
  (name) => expect(withImports([name])).toEqual([name]),
);

it("every shared script is installed, or part of a program", () => {
  const programs = ["guard", "node-guard", "check-load-balancer", "registry-files"];
  const used = [
    ...sharedScriptsOf(everyHost),
    ...stepNames.flatMap(sharedScriptsOfStep),
    ...withImports(programs),
  ];
  expect(scriptNames("shared").filter((name) => !used.includes(name))).toEqual([]);
});

describe.each(stepNames.filter((step) => step !== "claim"))("%s", (step) => {
  const loaded = withImports(["lib"], step);

  it("loads each function that one of its scripts names, even in a string", () => {
    const words = loaded.filter(isShell).flatMap((name) => wordsOf(name));
    const known = new Set([...definedIn(loaded), ...(steps[step].hasBaseline ? [] : ofTheLock)]);
    expect([...new Set(words)].filter((word) => !known.has(word))).toEqual([]);
  });

  it("loads a variable's file before those that use it outside their functions", () => {
    const paths = loaded.filter(isShell).map(scriptPath);
    const early = loaded.filter(isShell).flatMap((name, index) =>
      scriptOf(name)
        .variables.filter(({ inside }) => inside === undefined)
        .filter((use) => paths.indexOf(modules.ownerOf(use.name) ?? "") > index)
        .map((use) => `${name}: ${use.name}`),
    );
    expect(early).toEqual([]);
  });
});

const wordsByScript = new Map<string, string[]>();

/** The names of our functions in a script's code. A name without an underscore may be any word, and services load their own scripts. */
function wordsOf(name: string): string[] {
  return wordsByScript.getOrInsertComputed(name, () =>
    withoutComments(scriptText(name))
      .replace(/^.*(\$SCRIPTS\/shared\/| # ).*$/gm, "")
      .split(/[^\w$.-]+/)
      .filter((word) => word.includes("_") && ours.has(word))
      .filter((word) => !new RegExp(`(local .*|def )\\b${word}\\b`).test(scriptText(name))),
  );
}

it.each([
  ["a preflight", preflightProgram({ ADOPT: "d1", IPV6_ADDRESS: "::1", LOWEST_CONTAINERD: "2.0" })],
  ["a worker's preflight", preflightProgram({ ROLE: "worker", KERNEL_NEEDS: "", VIRTUAL_IP: "" })],
  ["a teardown", teardownProgram(true)],
  ...stepNames.flatMap((step) =>
    steps[step].program === "short" ? [[step, programOf(step)]] : [],
  ),
])("the short program of %s has every function and variable that it uses, once", (_, program) => {
  const { defines, calls, variables } = readScript("program", program);
  const known = new Set([...defines, ...ofTheLock]);
  expect(calls.filter((name) => ours.has(name) && !known.has(name))).toEqual([]);
  expect(twice(defines)).toEqual([]);
  const set = new Set(variables.flatMap((use) => (isRead(use) ? [] : use.name)));
  const lacking = variables.filter(({ name }) => modules.ownerOf(name) && !set.has(name));
  expect(lacking.map(({ name }) => name)).toEqual([]);
});

it("only the files of Debian in os/ run apt or dpkg", () => {
  const ofDebian = modules.scripts.filter(({ calls }) =>
    calls.some((name) => /^(apt|dpkg)([-_]|$)/.test(name)),
  );
  expect(ofDebian.map(({ path }) => path).filter((path) => !path.startsWith("os/debian"))).toEqual(
    [],
  );
});
