import { gt, minor } from "semver";

import { haproxyBackend } from "../../../components/render/loadBalancer/haproxy";
import type { StepParameters } from "../../../components/steps/steps";
import {
  etcdMembersOf,
  loadBalancerHostsOf,
  managedLoadBalancerOf,
  nodesOf,
} from "../../../config/facts/topology";
import type { HostSpec, Spec } from "../../../config/schema/spec";
import { groupsOf, type StackHosts } from "../../shared/hosts/stackHosts";
import { newestUpstreamRelease } from "../../shared/project/upstreamReleases";
import { Failure } from "../../shared/terminal/failure";
import { isSlowHost } from "./cluster";
import { factsIn, type Answers, type HostFacts } from "./facts";
import type { NetworkDaemon } from "./networkDaemons";
import { combined } from "./secondLook";

/**
 * How long to wait for the first host that answers, and then at least for the others, in seconds. The others get as long again as the first
 * one needed. So a silent host delays the status only a little, and slow connections to all hosts are no problem.
 */
const limits = { first: 10, others: 4 };

/** The limits of a second look, in seconds: for each reading, for a host, and for a host that has not even accepted the first login. */
const patientLimits = { reading: 6, host: 20, silentHost: 6 };

/**
 * Asks all hosts but workers.
 *
 * @param ownNetwork see `ownNetworkOf`.
 * @param withWaiting hosts also say what waits for a maintenance if they know that at once, which spares them a second login.
 */
export async function observe(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  ownNetwork: readonly NetworkDaemon[] = [],
  withWaiting = false,
): Promise<Answers> {
  const answers = new Map<string, HostFacts | Failure>();
  for (const group of groupsOf(parametersFor(spec, ownNetwork, withWaiting))) {
    const timeLimit = new AbortController();
    const begin = Date.now();
    const endIn = (seconds: number): NodeJS.Timeout =>
      setTimeout(() => timeLimit.abort(), seconds * 1000).unref();
    let untilFirst: NodeJS.Timeout | undefined = endIn(limits.first);
    const ask = async (parameters: StepParameters["observe"]): Promise<HostFacts | Failure> => {
      try {
        const printed = await hosts.run(
          parameters.HOST_NAME,
          "observe",
          parameters,
          timeLimit.signal,
        );
        if (untilFirst !== undefined) {
          clearTimeout(untilFirst);
          untilFirst = undefined;
          endIn(Math.max(limits.others, (Date.now() - begin) / 1000));
        }
        return factsIn(printed);
      } catch (error) {
        if (error instanceof Failure) return error;
        throw error;
      }
    };
    const all = await Promise.all(
      group.map(async (parameters) => [parameters.HOST_NAME, await ask(parameters)] as const),
    );
    all.forEach(([name, answer]) => answers.set(name, answer));
  }
  return answers;
}

/** Asks some hosts again, and gives them more time. @returns the answers of both looks. */
export async function observeAgain(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  ownNetwork: readonly NetworkDaemon[],
  first: Answers,
  names: readonly string[],
): Promise<Answers> {
  const second = new Map<string, HostFacts | Failure>();
  const ask = async (parameters: StepParameters["observe"]): Promise<void> => {
    const { HOST_NAME: name } = parameters;
    const before = first.get(name);
    const wasSilent = before instanceof Failure && !isSlowHost(before);
    const limit = AbortSignal.timeout(patientLimits[wasSilent ? "silentHost" : "host"] * 1000);
    const patient = { ...parameters, READ_SECONDS: String(patientLimits.reading) };
    try {
      second.set(name, factsIn(await hosts.run(name, "observe", patient, limit)));
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      second.set(name, error);
    }
  };
  const wanted = parametersFor(spec, ownNetwork).filter((one) => names.includes(one.HOST_NAME));
  for (const group of groupsOf(wanted)) await Promise.all(group.map(ask));
  return combined(first, second);
}

/** The parameters for each host that is not in maintenance, with everything that it has. */
function parametersFor(
  spec: Spec,
  ownNetwork: readonly NetworkDaemon[],
  withWaiting = false,
): readonly StepParameters["observe"][] {
  const balancer = managedLoadBalancerOf(spec);
  const parts = new Map<HostSpec, string[]>();
  const add = (part: string, of: readonly HostSpec[]): void =>
    of.forEach((host) => parts.set(host, [...(parts.get(host) ?? []), part]));
  add("load-balancer", loadBalancerHostsOf(spec));
  add("control-plane", spec.controlPlanes);
  add("etcd", etcdMembersOf(spec));
  if (spec.etcd.topology === "existing") add("existing-etcd", spec.controlPlanes);
  if (spec.keys?.replace !== undefined) add("key-replacement", spec.controlPlanes);
  if (withWaiting) add("waiting", [...parts.keys()]);
  const nodes = nodesOf(spec).flatMap(({ name, maintenance }) => (maintenance ? [] : [name]));
  const lists = ownNetwork.map(
    ({ namespace, selector }) => `${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`,
  );
  return [...parts]
    .filter(([{ maintenance }]) => !maintenance)
    .map(([{ name, address }, own]) => ({
      HOST_NAME: name,
      ADDRESS: address,
      PARTS: own.join(" "),
      BACKEND: balancer?.kind === "haproxy" ? haproxyBackend : "",
      VIRTUAL_IP: balancer?.virtualIp ?? "",
      NODE_NAMES: nodes.join("\n"),
      NETWORK_PODS: lists.join("\n"),
    }));
}

/** The newest patch release of the cluster's version, if it is newer. With a mirror for packages nobody is asked: the site may have no internet access. */
export async function newerPatchOf({ kubernetes, mirror }: Spec): Promise<string | undefined> {
  const { version } = kubernetes;
  if (mirror.apt !== undefined) return undefined;
  const newest = await newestUpstreamRelease(minor(version), 1000);
  return newest !== undefined && gt(newest, version) ? newest : undefined;
}
