import type { StepParameters } from "../../components/steps/steps";
import type { HostEntry } from "../../config/facts/topology";
import type { Spec } from "../../config/schema/spec";
import { Failure } from "../failure";
import { secondsIn } from "../timeSpan";
import { logsOf, stepLogsOf } from "./sources";

/** Which part of a log is wanted. */
export interface LogOptions {
  readonly follow?: boolean;
  readonly since?: string;
  readonly lines?: string;
}

/** How many lines are shown without `--lines` and `--since`. */
export const defaultLines = "200";

/** The parameters that show a log of a host. @throws Failure if it has no such log, or if an option is wrong. */
export function logParameters(
  { role, host }: HostEntry,
  spec: Spec,
  name: string,
  { follow, since, lines = since === undefined ? defaultLines : "all" }: LogOptions,
): StepParameters["show-logs"] {
  const logs = logsOf(role, spec);
  const source = logs.get(name) ?? stepLogsOf(role, spec).get(name);
  if (source === undefined) {
    throw new Failure(
      `${host.name} has no log ${name}\n  fix: choose one of ${[...logs.keys()].join(", ")}, or the name of a step that \`kubeadm-ha logs ${host.name}\` shows`,
    );
  }
  if (!/^(\d{1,9}|all)$/.test(lines)) throw new Failure(`--lines ${lines}: write a number, or all`);
  return {
    HOST_NAME: host.name,
    JOURNAL: source.journal?.join(" ") ?? "",
    LOG_FILES: source.files?.join(" ") ?? "",
    LAST_LINES: lines,
    SINCE_SECONDS: since === undefined ? "" : String(secondsIn(since, "--since")),
    FOLLOW: follow === true ? "yes" : "no",
  };
}
