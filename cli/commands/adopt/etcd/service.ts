// Parses the systemd service of an etcd that the user has installed, from the output of the script read-etcd-service.sh. `kubeadm-ha adopt`
// needs etcd's options, which may come from flags, from environment variables or from a configuration file.
import { posix } from "node:path";

import { asTree } from "../../../../config/common/tree";
import { sectionsIn } from "../../../shared/hosts/sections";
import { yamlTree } from "../nodes/yamlTree";

/** An etcd that systemd runs. */
export interface Service {
  readonly unit: string;
  /** The last value of each directive of the unit and its drop-ins, by `Section.Name`. */
  readonly directives: ReadonlyMap<string, string>;
  /** etcd's settings by the names of their flags, wherever they come from. Empty ones are left out. */
  readonly options: ReadonlyMap<string, string>;
  /** The variables for Go's runtime, such as `GOGC=50`. */
  readonly runtime: readonly string[];
  /** The process's working directory. */
  readonly folder: string;
  /** The data directory, which contains `member/`. */
  readonly data: string;
  /** All addresses of its host, except local ones. */
  readonly addresses: readonly string[];
  /** The reasons why kubeadm-ha's own etcd service cannot replace this service, as the script has found them on the host. */
  readonly hindrances: readonly string[];
}

/** Parses the script's output. @returns `undefined` if the host has no etcd that systemd runs. */
export function serviceIn(printed: string): Service | undefined {
  const sections = sectionsIn(printed);
  const text = (name: string): string => sections.get(name)?.trim() ?? "";
  const lines = (name: string): string[] => (text(name) === "" ? [] : text(name).split("\n"));
  if (text("unit") === "") return undefined;
  const variables = lines("variables");
  // With a configuration file, etcd ignores its flags and its variables. The first of the arguments is the program itself.
  const options = sections.has("configuration")
    ? optionsInFile(text("configuration"))
    : [...optionsInVariables(variables), ...optionsInArguments(lines("arguments").slice(1))];
  // The last value of an option wins, so a flag overrides a variable, even if the flag is empty.
  const lastValues = new Map(options);
  return {
    unit: text("unit"),
    directives: directivesIn(text("definition")),
    options: new Map([...lastValues].filter(([, value]) => value !== "")),
    runtime: variables.filter((line) => line.startsWith("GO")).sort(),
    folder: text("folder"),
    data: text("data"),
    addresses: text("addresses").split(/\s+/),
    hindrances: lines("hindrances"),
  };
}

/** Returns the value of an option such as `cert-file` as an absolute path; empty if the option is not set. */
export function pathIn({ options, folder }: Service, option: string): string {
  const path = options.get(option);
  return path === undefined ? "" : posix.resolve(folder, path);
}

/** Splits the value of a comma-separated option, such as `listen-client-urls`. */
export function listIn({ options }: Service, option: string): string[] {
  return (
    options
      .get(option)
      ?.split(",")
      .map((entry) => entry.trim()) ?? []
  );
}

type Option = readonly [name: string, value: string];

/** Turns a line such as `ETCD_DATA_DIR=/x` into the option "data-dir". */
function optionsInVariables(lines: readonly string[]): Option[] {
  return lines.flatMap((line) => {
    const [, name, value = ""] = /^ETCD_(\w+)=(.*)$/.exec(line) ?? [];
    return name === undefined ? [] : [[name.toLowerCase().replaceAll("_", "-"), value] as const];
  });
}

/** Parses `--name=value`, `--name value`, and `--switch`, whose value is "true". */
function optionsInArguments(words: readonly string[]): Option[] {
  const flag = /^--?([a-z][^=]*)(?:=(.*))?$/;
  return words.flatMap((word, i) => {
    const [, name, inline] = flag.exec(word) ?? [];
    if (name === undefined) return [];
    const next = words[i + 1];
    const separateValue = next === undefined || flag.test(next) ? "true" : next;
    return [[name, inline ?? separateValue] as const];
  });
}

/** Parses etcd's YAML configuration file. Its keys are the names of the flags, except that the keys for TLS are nested in two sections. */
function optionsInFile(text: string): Option[] {
  // Each section stands for a prefix of the flags: `cert-file` in `peer-transport-security` is the flag --peer-cert-file.
  const prefixes = new Map([
    ["client-transport-security", ""],
    ["peer-transport-security", "peer-"],
  ]);
  const flatten = (tree: unknown, prefix: string): Option[] =>
    Object.entries(asTree(tree)).flatMap(([key, value]) => {
      const section = prefixes.get(key);
      if (section !== undefined) return flatten(value, section);
      // The keys `allowed-*` are an exception: `allowed-cn` in the peers' section is the flag --peer-cert-allowed-cn.
      const name = key.startsWith("allowed-") ? `${prefix || "client-"}cert-${key}` : prefix + key;
      return [[name, [value].flat().join(",")] as const];
    });
  // If somebody has broken the file since etcd read it, the service has no options, and `adopt` reports that it cannot manage it.
  return flatten(yamlTree(text), "");
}

/** Parses a unit with its drop-ins, as systemd does: a backslash continues a line, and an empty value resets a directive. */
function directivesIn(definition: string): Map<string, string> {
  const directives = new Map<string, string>();
  let section = "";
  // This drops the comment lines, and joins the continued lines.
  const joined = definition.replace(/^\s*[#;].*\n?/gm, "").replaceAll("\\\n", " ");
  for (const line of joined.split("\n").map((text) => text.trim())) {
    section = /^\[(.+)\]$/.exec(line)?.[1] ?? section;
    const [, name, value = ""] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
    if (name === undefined) continue;
    if (value === "") directives.delete(`${section}.${name}`);
    else directives.set(`${section}.${name}`, value);
  }
  return directives;
}
