import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { encryptsSecrets } from "../../components/resources/kubernetes/encryption";
import { keyChangeIn } from "../../components/resources/pki/keyRecord";
import { announcePlan } from "../../components/resources/run/announce";
import { planFileVariable, type Plan } from "../../components/plan/plan";
import type { WrittenPlan } from "../../components/plan/rollout";
import type { Rollout } from "../../components/plan/rollout";
import type { Unfinished } from "../../components/plan/unfinished";
import { fullName } from "../../lab/resourceNames";
import { formerState } from "./formerState";
import { loadConfig } from "./loadConfig";
import { plan as register } from "./product";
import { projectName, setConfig, stackName } from "./pulumiConfig";
import { registrations } from "./registrations";

/** The outputs of a stack's resources, by their short names. */
export type State = Record<string, any>;

/** The state after a successful run with this stack file. */
export async function stateAfter(
  file: any,
  run: Parameters<typeof register>[1] = {},
): Promise<State> {
  const registered = await register(file, run);
  const state = stateOf(registered);
  // Pulumi keeps what it has of the steps of a finished turn and of past join credentials, which ignore all changes.
  const kept = Object.entries(run.state ?? {}).filter(
    ([name]) =>
      /^(begin|end)-|^join-credentials$/.test(name) &&
      registered.commands.get(name)?.options.ignoreChanges.includes("*"),
  );
  return { ...state, ...Object.fromEntries(kept) };
}

/** The state in which all these Commands have run. */
export function stateOf({ commands }: Awaited<ReturnType<typeof register>>): State {
  // The mocks' certificates have a fixed end, which would make their renewal due one day.
  const lasting = (stdin: unknown) =>
    String(stdin).replace(/^CERTIFICATES_UNTIL='\d+/m, "CERTIFICATES_UNTIL='2999");
  return Object.fromEntries(
    [...commands].map(([name, { inputs }]) => [
      name,
      { ...inputs, stdin: lasting(inputs["stdin"]) },
    ]),
  );
}

/** The plan that a program writes, also if it then refuses the run. */
export async function planWritten(program: () => Promise<unknown>): Promise<WrittenPlan> {
  const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-"));
  const file = (process.env[planFileVariable] = join(folder, "plans"));
  try {
    await program();
    return JSON.parse(readFileSync(file, "utf8"));
  } finally {
    delete process.env[planFileVariable];
    rmSync(folder, { recursive: true });
  }
}

/** The beginning of a run: its plan, its turns, and what it will record or the error with which it ends. */
export async function beginRun(
  state: State,
  file: any,
  { secrets, preview = true }: { secrets?: Record<string, string>; preview?: boolean } = {},
): Promise<{
  plan: Plan;
  rollout: Rollout;
  downloads: WrittenPlan["run"]["downloads"];
  ingresses: WrittenPlan["run"]["ingresses"];
  next?: Unfinished["next"];
  error?: Error;
}> {
  setConfig(file, secrets);
  process.env["SSH_AUTH_SOCK"] ??= "/nowhere";
  const outputsInState = Object.fromEntries(
    Object.entries(state).map(([name, outputs]) => [fullName(name), outputs]),
  );
  let outcome = {};
  const program = async () => {
    const former = await formerState();
    const config = loadConfig();
    const encrypts = encryptsSecrets(former, config.spec, {
      isAdopted: config.spec.adopt !== undefined,
      hasKey: false,
    });
    const keys = keyChangeIn(former, config, encrypts);
    outcome = await announcePlan("cluster", former, config, encrypts, keys).then(
      (next) => ({ next }),
      (error) => ({ error }),
    );
  };
  const run = { project: projectName, stack: stackName, inState: Object.keys(outputsInState) };
  const { run: written, ...plan } = await planWritten(() =>
    registrations(program, () => ({}), { ...run, outputsInState, preview }),
  );
  const { rollout, downloads, ingresses } = written;
  return { plan, rollout, downloads, ingresses, ...outcome };
}

/** A copy of a stack file with an edit. */
export function edited(file: object, edit: (file: any) => unknown): any {
  const copy = structuredClone(file);
  edit(copy);
  return copy;
}
