import { preflightProgram, programOf } from "../../../components/programs/bundle";
import { withoutUsesLines } from "../../../components/programs/compact";
import { scriptsOf } from "../../../components/programs/sharedScripts";
import type { Role } from "../../../config/facts/topology";
import { parseShell, usesLines, withUsesLines } from "../../support/shellCalls";
import { scriptNames, scriptPath, scriptText, writeScript } from "../../support/stepContracts";

const names = scriptNames("shared", "steps");
const parsed = new Map(names.map((name) => [name, parseShell(scriptText(name))]));
const definedIn = (files: readonly string[]): string[] =>
  files.flatMap((name) => parsed.get(name)?.defines ?? []);
const ours = new Set(definedIn(names));
const twice = (all: readonly string[]): string[] => all.filter((one, i) => all.indexOf(one) !== i);

/** A file's calls of the project's functions that none of the loaded files defines. */
function undefinedCalls(file: string, loaded: readonly string[]): string[] {
  // run_step calls the step's main, which is the one call up into a step.
  const known = new Set([...definedIn([...loaded, file]), "main"]);
  const calls = parsed.get(file)?.calls ?? [];
  return calls
    .filter((name) => ours.has(name) && !known.has(name))
    .map((name) => `${file}: ${name}`);
}

describe("the `# Uses` lines below a script's header", () => {
  const isUpdating = process.env["UPDATE_GOLDEN"] === "1" && process.env["CI"] !== "true";
  const fileOf = new Map(names.flatMap((name) => definedIn([name]).map((fn) => [fn, name])));
  // Every step has a main of its own.
  fileOf.delete("main");

  it("name the functions that it takes from other files (`npm run test:golden:update` writes them)", () => {
    const outdated = names.filter((name) => {
      const functionsByPath = new Map<string, string[]>();
      for (const word of parsed.get(name)?.mayCall ?? []) {
        const file = fileOf.get(word);
        if (file === undefined || file === name) continue;
        const path = scriptPath(file);
        functionsByPath.set(path, [...(functionsByPath.get(path) ?? []), word]);
      }
      const wanted = withUsesLines(scriptText(name), usesLines(functionsByPath));
      if (isUpdating && wanted !== scriptText(name)) writeScript(name, wanted);
      return wanted !== scriptText(name);
    });
    expect(outdated).toEqual([]);
  });
});

it.each(["inotify", "flushed-network", "roster"])(
  "%s, which a service loads alone, calls no other file's function",
  (name) => expect(undefinedCalls(name, [])).toEqual([]),
);

const hosts: Role[][] = [
  ["load-balancer"],
  ["etcd"],
  ["control-plane"],
  ["control-plane", "load-balancer"],
  ["worker"],
];

/** These steps call some functions only on hosts of certain roles, so it is enough that one role with the step has each function. */
const branchOnRole = [
  ...["prepare-node", "join", "teardown", "write-metrics", "observe", "begin-drill"],
  ...["begin-maintenance", "verify-host", "end-maintenance", "stop-etcd", "drift"],
  ...["trust-etcd-ca", "certificates-reissued", "use-endpoint"],
  ...["inspect-etcd-data", "fetch-snapshot", "watch-roster", "stand-down"],
];
const sharedWith = (step: string): string[] =>
  hosts.map(scriptsOf).flatMap(({ shared, steps }) => (steps.includes(step) ? shared : []));

it("no two scripts have the same name, because hosts have no folders by subject", () => {
  expect(twice(scriptNames())).toEqual([]);
});

it("no function but a step's main is defined twice, so a name has one meaning", () => {
  expect(twice(definedIn(names)).filter((name) => name !== "main")).toEqual([]);
});

describe.each(hosts.map((roles) => [roles]))("on a host that is %j", (roles) => {
  const { shared, steps } = scriptsOf(roles);

  it("shared files call only shared functions that the host has", () => {
    expect(shared.flatMap((file) => undefinedCalls(file, shared))).toEqual([]);
  });

  it("a step calls only its own and shared functions", () => {
    const loadedFor = (step: string) => (branchOnRole.includes(step) ? sharedWith(step) : shared);
    expect(steps.flatMap((step) => undefinedCalls(step, loadedFor(step)))).toEqual([]);
  });

  it("no step meets a function twice", () => {
    expect([...new Set(steps.flatMap((step) => twice(definedIn([...shared, step]))))]).toEqual([]);
  });
});

it.each([
  { ADOPT: "d1", IPV6_ADDRESS: "2001:db8::1", LOWEST_CONTAINERD: "2.0" },
  { ADOPT: "d1", ROLE: "worker", KERNEL_NEEDS: "", SUSPECTED: "", REACH: "", VIRTUAL_IP: "" },
])("a preflight with %j brings every function that it calls, once", (parameters) => {
  const { defines, calls } = parseShell(preflightProgram(parameters));
  // run_step takes no lock, writes no baseline and flushes nothing for a preflight.
  const unused = ["take_lock", "begin_baseline", "save_baseline", "flush_to_disk"];
  expect(calls.filter((name) => ours.has(name) && !defines.includes(name))).toEqual(unused);
  expect(twice(defines)).toEqual([]);
});

it.each([
  ["check-registries", ["take_lock", "begin_baseline", "save_baseline", "flush_to_disk"]],
  // Of prepare-base.sh it only runs refuse_another_owner, and of lock.sh nothing that waits.
  [
    "configure-registries",
    [
      "package_advice",
      "wait_until",
      "install_scripts",
      "adopt_host",
      "write_hosts_entries",
      "reserve_service_updates",
      "remove_firewall",
      "schedule_restore_of_rules",
      "use_proxy",
      "trust_mirror",
      "waited",
    ],
  ],
] as const)("%s brings every function that it calls", (step, unused) => {
  const { defines, calls } = parseShell(programOf(step));
  expect(calls.filter((name) => ours.has(name) && !defines.includes(name))).toEqual(unused);
});

it("a release brings a control plane every function that it calls", () => {
  const { defines, calls } = parseShell(programOf("hand-over"));
  expect(calls.filter((name) => ours.has(name) && !defines.includes(name))).toEqual([]);
});

it("the questions about downloads bring every function that they call, once", () => {
  const { defines, calls } = parseShell(programOf("read-route"));
  expect(calls.filter((name) => ours.has(name) && !defines.includes(name))).toEqual([]);
  expect(twice(defines)).toEqual([]);
});

it("the comparison of objects brings every function that it calls, once", () => {
  const { defines, calls } = parseShell(programOf("compare-objects"));
  expect(calls.filter((name) => ours.has(name) && !defines.includes(name))).toEqual([]);
  expect(twice(defines)).toEqual([]);
});

it.each(["begin-turn", "end-turn", "preview-turns"] as const)(
  "a command brings %s every function that it calls",
  (step) => {
    const program = programOf(step);
    const brought = names.filter((name) => program.includes(withoutUsesLines(scriptText(name))));
    expect(brought).toContain(step);
    expect(brought.flatMap((file) => undefinedCalls(file, brought))).toEqual([]);
  },
);

it.each([
  "read-layout",
  "stage-conversion",
  "begin-conversion-turn",
  "convert-node",
  "end-conversion-turn",
  "convert-endpoint",
  "convert-records",
] as const)("%s brings every function that it calls", (step) => {
  const program = programOf(step);
  const brought = names.filter((name) => program.includes(withoutUsesLines(scriptText(name))));
  expect(brought).toContain(step);
  expect(brought.flatMap((file) => undefinedCalls(file, brought))).toEqual([]);
});

it("only the files of Debian in os/ run apt or dpkg", () => {
  const ofDebian = ({ calls }: { calls: string[] }) =>
    calls.some((name) => /^(apt|dpkg)([-_]|$)/.test(name));
  expect(
    [...parsed]
      .filter(([, file]) => ofDebian(file))
      .map(([name]) => name)
      .sort(),
  ).toEqual(["debian", "debian-dpkg", "debian-repositories", "debian-trial", "debian-updates"]);
});
