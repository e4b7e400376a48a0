// Parses a host's answer to `kubeadm-ha drift`.
import { redactor } from "../secrets/redact";

/** One thing on a host that is not as the stack put it there. */
export interface Difference {
  readonly kind:
    | "file"
    | "mode"
    | "credential"
    | "package"
    | "hold"
    | "sysctl"
    | "module"
    | "swap"
    | "unit"
    | "nftables"
    | "drop-in"
    | "manifest";
  /** The path of the file or of the drop-ins' directory, or the name of the package, setting, module, unit or table. */
  readonly name: string;
  readonly expected: string;
  readonly found: string;
  /** A unified diff from the stack's text to the host's. A secret file has none. */
  readonly diff?: string;
}

/** What the step `drift` has printed. */
export interface HostAnswer {
  /** Whether `kubeadm-ha maintenance` has taken the host out of service. The host then reports nothing else. */
  readonly inMaintenance: boolean;
  /** The differences from each baseline that the host has, by the name of the baseline's step. */
  readonly baselines: ReadonlyMap<string, readonly Difference[]>;
  /** Whether somebody has added keys to containerd's configuration. The step `prepare` refuses to overwrite such a file. */
  readonly hasAddedSettings: boolean;
}

/**
 * Reads the output of `scripts/steps/host/drift.sh`, whose fields are separated by tabs. A line `baseline STEP` is followed by a line
 * `differs KIND NAME EXPECTED FOUND [DIFF]` for each difference. The diff is in base64. The lines `maintenance` and `added-settings`
 * have no fields, and set the answer's two flags.
 *
 * @param secrets the stack's secrets, which are removed from diffs.
 */
export function hostAnswerIn(printed: string, secrets: readonly string[]): HostAnswer {
  const lines = printed.split("\n");
  const baselines = new Map<string, Difference[]>();
  let ofCurrentBaseline: Difference[] = [];
  for (const line of lines) {
    const [word, ...fields] = line.split("\t");
    if (word === "baseline") {
      const [step = ""] = fields;
      ofCurrentBaseline = [];
      baselines.set(step, ofCurrentBaseline);
    }
    if (word !== "differs") continue;
    const [kind = "", name = "", expected = "", found = "", diff] = fields;
    ofCurrentBaseline.push({
      kind: kind as Difference["kind"],
      name,
      expected,
      found,
      ...(diff !== undefined && {
        diff: withoutSecrets(Buffer.from(diff, "base64").toString(), secrets),
      }),
    });
  }
  return {
    inMaintenance: lines.includes("maintenance"),
    baselines,
    hasAddedSettings: lines.includes("added-settings"),
  };
}

/**
 * Removes what looks like a secret from a diff. The stack puts no secret into the files whose diffs are shown, but a manual change may
 * have added one: a password for HAProxy's statistics, for example, or for a registry.
 *
 * @param secrets the secrets that the stack knows.
 */
export function withoutSecrets(diff: string, secrets: readonly string[]): string {
  const redact = redactor(secrets);
  const lines = diff
    // `redact` only recognizes a setting such as `password: x` at the start of a line. So it gets each line without the diff's first
    // column (+, - or a space).
    .replace(/(?<=^.).+/gm, (line) => redact(line))
    // Every `value:` of a container's variable is hidden. Only the variable's name tells whether it is secret, and the diff may lack the
    // line with the name.
    .replace(/^(.\s*(?:- )?value: ).*/gm, "$1[redacted]");
  // A private key spans several lines, so the whole text is redacted once more.
  return redact(lines);
}

/** A difference in words, without its diff. */
export function differenceText({ kind, name, expected, found }: Difference): string {
  switch (kind) {
    case "file":
    case "credential":
      return `${name} ${found === "missing" ? "is missing" : "differs"}`;
    case "mode":
      return `${name} has the mode and owner ${found}, not ${expected}`;
    case "package":
      return `package ${name} is ${found === "missing" ? found : `${found}, not ${expected}`}`;
    case "hold":
      return `package ${name} is not on hold`;
    case "module":
      return `kernel module ${name} is not loaded`;
    case "nftables":
      return `nftables has no table ${name}`;
    // For a drop-in (a file that adds to a service's configuration), `found` is a whole sentence about the problem.
    case "drop-in":
      return found;
    // For a static pod's manifest, `found` is, for example, "a second manifest of etcd".
    case "manifest":
      return `${name} is ${found}`;
    case "swap":
      return "swap is on";
    case "sysctl":
    case "unit":
      return `${kind} ${name} is ${found}, not ${expected}`;
  }
}
