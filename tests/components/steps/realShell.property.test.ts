import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import * as fc from "fast-check";
import { loadAll } from "js-yaml";
import { parse } from "smol-toml";

import { ownOutput } from "../../../components/programs/ownOutput";
import { assignments } from "../../../components/text/assignments";
import type { SpecInput } from "../../../config/schema/spec";
import { plan, standardInput } from "../../support/product";
import type { Registration } from "../../support/registrations";
import { agent, stackFile } from "../../support/stackFile";
import { scriptContract, scriptText, typedContracts } from "../../support/stepContracts";

/** Scripts as a preparation installs them: the real `run`, and steps that only print their parameters. */
const scripts = mkdtempSync(join(tmpdir(), "kubeadm-ha-shell-"));
afterAll(() => rmSync(scripts, { recursive: true }));

/** Replaces sudo: it runs the command without it. */
const sudo = '#!/bin/bash\n[[ $1 == -n ]] && shift\nexec "$@"\n';

/** Prints parameters, which can contain anything but the null byte between them. */
const print = (names: readonly string[]): string =>
  names.map((name) => `printf '%s\\0' "$${name}"\n`).join("");

const typed = typedContracts();

/** The lines of a step's script that check its parameters. */
function contractLines(step: string): string {
  const names = step.startsWith("prepare-") ? ["prepare-base", step] : [step];
  const { required, mayBeEmpty } = names.map(scriptContract).reduce((all, one) => ({
    required: [...all.required, ...one.required],
    mayBeEmpty: [...all.mayBeEmpty, ...one.mayBeEmpty],
  }));
  return [
    ...required.map((name) => `: "\${${name}:?}"\n`),
    ...mayBeEmpty.map((name) => `: "\${${name}?}"\n`),
  ].join("");
}

beforeAll(() => {
  for (const folder of ["shared", "steps"]) mkdirSync(join(scripts, folder));
  writeFileSync(join(scripts, "run"), scriptText("run"), { mode: 0o755 });
  writeFileSync(join(scripts, "load.sh"), scriptText("load"));
  writeFileSync(
    join(scripts, "load-order"),
    [...typed.keys()].map((step) => `${step} lib\n`).join(""),
  );
  writeFileSync(join(scripts, "sudo"), sudo, { mode: 0o755 });
  writeFileSync(join(scripts, "shared", "lib.sh"), "run_step() { main </dev/null; }\n");
  for (const [step, names] of typed) {
    const main = `main() {\n${print(names)}}\n`;
    writeFileSync(join(scripts, "steps", `${step}.sh`), contractLines(step) + main);
  }
});

/** Runs the command line of a Command with a standard input. @returns the printed values. */
function printed(command: string, input: string): string[] {
  const output = execFileSync("bash", ["-c", command], {
    input,
    // Without SHLVL bash would take this for a connection by SSH, and read .bashrc.
    env: { PATH: `${scripts}:${process.env["PATH"] ?? ""}`, LC_ALL: "C.UTF-8", SHLVL: "2" },
  });
  return ownOutput(output.toString("utf8")).split("\0").slice(0, -1);
}

/** Any text without null bytes, often one with a meaning in a shell, in YAML or in TOML. */
const text = fc.oneof(
  fc.string({ unit: "binary" }).map((value) => value.replaceAll("\0", "")),
  fc
    .array(
      fc.constantFrom(
        ...["'", '"', "\\", "$", "$(false)", "`false`", "${HOME}", "!", "\n", "\r", "\t", " ", "a"],
        ...["-", "- ", "---\n", ": ", "#", " #", "&a ", "*a", "|", ">", "%", "@", "{", "[", "]]"],
        ...["PROGRAM\n", "EOF\n", "'''", '"""', "=", ";", "exit 1\n", "\u2028", "\u00e9"],
      ),
    )
    .map((pieces) => pieces.join("")),
  fc.constantFrom("null", "~", "yes", "1e3", "0x1f", "-rf", "--", "12:30", "=", "<<", "2001-01-01"),
);

describe.each([...typed])("the parameters of %s", (step, names) => {
  const values = fc.array(
    text.map((value) => value || "x"),
    { minLength: names.length, maxLength: names.length },
  );

  it("reach a real shell unchanged, in an installed step and in a program on standard input", async () => {
    const program = `set -euo pipefail\n${contractLines(step)}${print(names)}exit\n`;
    await fc.assert(
      fc.property(values, (all) => {
        const input = assignments(Object.fromEntries(names.map((name, i) => [name, all[i] ?? ""])));
        expect(printed(`${join(scripts, "run")} ${step}`, input)).toEqual(all);
        expect(printed("bash -s", input + program)).toEqual(all);
      }),
      { numRuns: 4 },
    );
  });
});

/** The parameters that a real shell gets from a Command: a program that prints them replaces the Command's own. */
function parametersInShell(command: Registration): Readonly<Record<string, string>> {
  const { parameters, program } = standardInput(command);
  const names = Object.keys(parameters);
  const stdin = String(command.inputs["stdin"]);
  const input = stdin.slice(0, stdin.length - program.length) + `${print(names)}exit\n`;
  const run = String(command.inputs["create"] ?? command.inputs["delete"]);
  // An installed step is replaced, too.
  const create = run.replace(/\/usr\/local\/lib\/kubeadm-ha\/scripts\/run [a-z-]+$/, "bash -s");
  const values = printed(create, input);
  return Object.fromEntries(names.map((name, i) => [name, values[i] ?? ""]));
}

it("the user's own kubeadm and containerd settings reach the host as YAML and TOML with the same values", async () => {
  const key = text.filter((value) => !["", "__proto__"].includes(value));
  const fragments = fc.array(fc.dictionary(key, text, { maxKeys: 12 }), {
    minLength: 4,
    maxLength: 4,
  });
  await fc.assert(
    fc.property(fragments, async (maps) => {
      // Below an unknown key that is allowed, every key and every text is passed on.
      const [cluster = {}, kubelet = {}, kubeProxy = {}, cri = {}] = maps.map((own) => ({ own }));
      const allowUnknownKeys = ["cluster", "kubelet", "kubeProxy"].map(
        (one) => `kubernetes.${one}.own`,
      );
      const more: Partial<SpecInput> = {
        kubernetes: { version: "1.37.2", cluster, kubelet, kubeProxy, allowUnknownKeys },
        containerd: { settings: cri, allowUnknownKeys: ["containerd.settings.own"] },
      };
      const product = await plan(
        stackFile({ controlPlanes: 1, workers: 1 }, { ...agent, ...more }),
      );
      const found = parametersInShell(product.command("init"))["KUBEADM_CONFIG"] ?? "";
      const documents = loadAll(found) as { kind: string }[];
      const of = (kind: string): unknown => documents.find((one) => one.kind === kind);
      expect(of("ClusterConfiguration")).toMatchObject(cluster);
      expect(of("KubeletConfiguration")).toMatchObject(kubelet);
      expect(of("KubeProxyConfiguration")).toMatchObject(kubeProxy);
      const node = parametersInShell(product.command("w1-prepare"));
      const toml = parse(node["CONTAINERD_CONFIG"] ?? "") as {
        plugins: Record<string, Record<string, unknown>>;
      };
      expect(toml.plugins["io.containerd.grpc.v1.cri"]).toMatchObject(cri);
    }),
    { numRuns: 6 },
  );
});

it("a real shell gets the same parameters from every Command as the tests read from its text", async () => {
  const product = await plan(
    stackFile({ controlPlanes: 3, workers: 1, balancers: 2, virtualIp: true, etcd: 3 }, agent),
  );
  expect(product.commands.size).toBeGreaterThan(40);
  for (const command of product.commands.values()) {
    expect(parametersInShell(command)).toEqual(standardInput(command).parameters);
  }
});
