// `convert` and `adopt` run on hosts that another installer has built, and that no preparation has given its packages.
import { execFileSync } from "node:child_process";

import { programOf } from "../../../components/programs/bundle";
import { withoutUsesLines } from "../../../components/programs/compact";
import { conversionSteps } from "../../../components/steps/conversion";
import type { Step } from "../../../components/steps/steps";
import { scriptNames, scriptText } from "../../support/stepContracts";

interface Syntax {
  Type?: string;
  Name?: { Value: string };
  Args?: { Parts?: { Value?: string }[] }[];
}

/** The words of each command, by the function that has the command. The name is empty outside of functions. */
type Commands = [caller: string, words: string[]][];

function commandsIn(input: string): Commands {
  const commands: Commands = [];
  const visit = (node: unknown, caller: string): void => {
    if (typeof node !== "object" || node === null) return;
    const { Type, Name, Args = [] } = node as Syntax;
    const owner = Type === "FuncDecl" ? (Name?.Value ?? "") : caller;
    if (Type === "FuncDecl") commands.push([owner, []]);
    if (Type === "CallExpr") {
      const words = Args.map(({ Parts = [] }) => (Parts.length === 1 && Parts[0]?.Value) || "");
      commands.push([owner, words]);
    }
    for (const key in node) visit(node[key as keyof object], owner);
  };
  const options = { input, encoding: "utf8", maxBuffer: 2 ** 26 } as const;
  visit(JSON.parse(execFileSync("shfmt", ["--to-json"], options)), "");
  return commands;
}

/** The commands that start one of their arguments, with the position of that argument. */
const starters = new Map(
  Object.entries({
    apt_retry: 1,
    attempt: 1,
    retry_api: 1,
    run_logged: 1,
    try_endpoint: 1,
    apt_in_trial: 2,
    apt_retry_for: 2,
    part: 2,
    timeout: 2,
    run_or_die: 3,
    wait_for_output: 3,
    wait_until: 3,
  }),
);

const builtins = execFileSync("bash", ["-c", "compgen -b"], { encoding: "utf8" }).split("\n");

/** The programs that these commands can start, by way of every function that they name. */
function programsOf(commands: Commands): string[] {
  const functions = new Set(commands.map(([caller]) => caller));
  const reached = new Set(["", "main"]);
  const programs = new Set<string>();
  for (const name of reached) {
    for (const [, words] of commands.filter(([caller]) => caller === name)) {
      // An argument with an underscore may be a function that the command calls.
      for (const word of words) if (word.includes("_") && functions.has(word)) reached.add(word);
      for (let i = 0; i < words.length; i += starters.get(words[i] ?? "") ?? words.length) {
        const word = words[i] ?? "";
        if (functions.has(word)) reached.add(word);
        else if (/^[a-z/][^_]*$/.test(word) && !builtins.includes(word)) programs.add(word);
      }
    }
  }
  return [...programs].sort();
}

/** What every supported system has: the programs of Debian's required packages, apt and systemd. */
const ofSystem =
  `apt-cache apt-get apt-mark awk base64 bash cat chmod chown cmp comm cp cut date df diff dirname dpkg dpkg-query env
  find findmnt flock getent grep head hostname install journalctl ln logger md5sum mkdir mktemp mv paste readlink rm sed sha256sum
  sleep sort stat sync systemctl tail timeout touch tr uname wc xargs`.split(/\s+/);

/** Only steps of a stack reach these: `ps` for TAKE_OVER, and `nft` for forwarded ports that a drain has closed. */
const ofStacks = ["ps", "nft"];

/** read-layout names a missing `ctr` as an obstacle, and finds `containerd` beside the program of the running service. */
const checked = ["containerd", "ctr"];

/** stage-conversion installs these before any node is drained. */
const installed = /for name in ([\w ]+); do\s+command -v/
  .exec(scriptText("layout"))?.[1]
  ?.split(" ");

/**
 * The steps that run before anything is installed, with the further programs that each may start. They change nothing, and adopt and a dry
 * run of convert run all of them, so a missing program is an obstacle there.
 */
const readingSteps: Partial<Record<Step, string[]>> = {
  "read-layout": checked,
  "read-node": checked,
  "try-drop-ins": checked,
  "read-files": [],
  "list-files": [],
  "digest-settings": [],
  "resolve-names": [],
  "read-etcd-service": [],
  // These run on control plane nodes, where kubespray installs kubectl and curl.
  "read-object": ["kubectl"],
  "try-test-pods": ["kubectl"],
  "list-stacked-members": ["curl"],
  // The step looks for it first.
  "ask-etcd": ["etcdctl"],
};

const changingSteps = (Object.keys(conversionSteps) as Step[]).filter(
  (step) => !(step in readingSteps),
);

const scriptsOfStep = new Map(
  [...changingSteps, ...(Object.keys(readingSteps) as Step[])].map((step) => {
    const program = programOf(step);
    return [
      step,
      scriptNames().filter((name) => program.includes(withoutUsesLines(scriptText(name)))),
    ];
  }),
);
const usedScripts = [...new Set([...scriptsOfStep.values()].flat())];
const parsed = new Map(usedScripts.map((name) => [name, commandsIn(scriptText(name))]));

function uncheckedPrograms(step: Step, allowed: readonly string[]): string[] {
  const scripts = scriptsOfStep.get(step) ?? [];
  const commands = scripts.flatMap((name) => parsed.get(name) ?? []);
  if (scripts.includes("lib")) commands.push(["", ["run_step"]]);
  return programsOf(commands).filter(
    (name) => ![...ofSystem, ...ofStacks, ...allowed].includes(name),
  );
}

it("the search finds a program behind a function and a wait, and none in a function that nothing calls", () => {
  const text = 'a_b() { wait_until 1 "it" run_logged kubectl; }\nc_d() { helm; }\nattempt a_b\n';
  expect(programsOf(commandsIn(text))).toEqual(["attempt", "kubectl"]);
});

it("the search finds the programs of a node's conversion and of its rollback", () => {
  expect(uncheckedPrograms("convert-node", [])).toEqual(["ctr", "jq", "kubectl"]);
});

it.each(changingSteps)("%s starts only programs that were checked or installed", (step) => {
  expect(uncheckedPrograms(step, [...checked, ...(installed ?? [])])).toEqual([]);
});

it.each(Object.entries(readingSteps))("%s needs no more than %j", (step, allowed) => {
  expect(uncheckedPrograms(step as Step, allowed)).toEqual([]);
});
