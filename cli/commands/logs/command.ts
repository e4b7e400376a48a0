// `kubeadm-ha logs HOST [LOG]` shows a journal or log files by SSH. cli/shared/hosts/logSources.ts says where each log is.
import type { Command } from "commander";

import type { Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import type { HostEntry } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { logsOf, stepLogsOf } from "../../shared/hosts/logSources";
import { namedHost } from "../../shared/hosts/namedHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { secondsIn } from "../../shared/terminal/timeSpan";

/** `kubeadm-ha logs`. */
export function createCommand(): Command {
  return stackCommand("logs", {
    summary: "show a log of a host",
    description: `Reads a log by SSH, so it also works while the Kubernetes API is unavailable.

  steps           what kubeadm-ha has done on the host
  a step's name   the whole output of its last run, such as join or prepare-node
  on all nodes    kubelet, containerd, kube-proxy, coredns, flannel or cilium
  control plane   kube-apiserver, kube-controller-manager, kube-scheduler
  etcd            on a host with a member
  load-balancer   HAProxy or nginx, and keepalived
  guard           which servers the guards have taken out, and when`,
    examples: [
      ["logs w1", "see which step has failed"],
      ["logs w1 join", "read all that this step has logged"],
      ["logs cp1 kube-apiserver --since 10m --follow", "watch an API server, across its restarts"],
    ],
  })
    .argument("<host>", "the host's name")
    .argument("[log]", "which log", "steps")
    .option("-f, --follow", "go on with new lines, for up to an hour")
    .option("--since <time>", "only the last 90s, 10m, 8h or 30d, for example")
    .option(
      "-n, --lines <count>",
      `how many of the last lines, or all (default: ${defaultLines}, with --since all)`,
    )
    .option("--tail <count>", "the same as --lines")
    .action(run);
}

/**
 * The exit codes with a special meaning. `timeout` on the host returns 124 after a log was followed for an hour. 141 is SIGPIPE: the
 * output's reader has left, as after `| head`. `ssh` returns 255 if it has no connection.
 */
const exitCodes = { timedOut: 124, brokenPipe: 141, noConnection: 255 } as const;

async function run(
  hostName: string,
  log: string,
  options: StackOptions & LogOptions,
): Promise<void> {
  const stack = await readStack(options);
  const { settings } = stack;
  const parameters = logParameters(namedHost(settings, hostName), settings.spec, log, options);
  const exitCode = await new StackHosts(stack).watch(hostName, "show-logs", parameters);
  if (exitCode === exitCodes.noConnection) throw new Failure(`${hostName}: no connection by SSH`);
  if (exitCode === exitCodes.timedOut)
    throw new Failure(`${hostName}: a log is followed for one hour`);
  // SIGPIPE is no error. For any other failure, the host has already printed the reason.
  if (exitCode !== 0 && exitCode !== exitCodes.brokenPipe) process.exitCode = 1;
}

/** Which part of a log is wanted. */
export interface LogOptions {
  readonly follow?: boolean;
  readonly since?: string;
  readonly lines?: string;
  readonly tail?: string;
}

/** How many lines are shown without `--lines` and `--since`. */
const defaultLines = "200";

/**
 * Returns the parameters of the step `show-logs`. `--tail` is another name for `--lines`, and `--since` alone shows all lines of its time.
 *
 * @throws Failure if the host has no such log, or if an option is wrong.
 */
export function logParameters(
  { role, host }: HostEntry,
  spec: Spec,
  logName: string,
  { follow, since, tail, lines = tail ?? (since === undefined ? defaultLines : "all") }: LogOptions,
): Values<"show-logs"> {
  const logs = logsOf(role, spec);
  // The log belongs to a component, such as `kubelet`, or else to a step, such as `join`.
  const source = logs.get(logName) ?? stepLogsOf(role, spec).get(logName);
  if (source === undefined) {
    throw new Failure(`${host.name} has no log ${logName}`, {
      fix: `choose one of ${[...logs.keys()].join(", ")}, or the name of a step that \`kubeadm-ha logs ${host.name}\` shows`,
    });
  }
  if (!/^(\d{1,9}|all)$/.test(lines)) throw new Failure(`--lines ${lines}: write a number, or all`);
  return {
    JOURNAL: source.journal?.join(" ") ?? "",
    LOG_FILES: source.files?.join(" ") ?? "",
    LAST_LINES: lines,
    SINCE_SECONDS: since === undefined ? "" : String(secondsIn(since, "--since")),
    FOLLOW: follow === true ? "yes" : "no",
  };
}
