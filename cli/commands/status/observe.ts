import { gt, minor } from "semver";

import { haproxyBackend } from "../../../components/render/loadBalancer/haproxy";
import type { Values } from "../../../components/steps/steps";
import { ingressRulesParameter } from "../../../config/addons/ingressRules";
import { asFailure, Failure } from "../../../config/common/failure";
import { portEntriesOf } from "../../../config/facts/forwardedPorts";
import {
  etcdMembersOf,
  loadBalancerHostsOf,
  managedLoadBalancerOf,
  nodesOf,
  volumesDirectoryOf,
} from "../../../config/facts/topology";
import type { HostAddress, HostSpec, Spec } from "../../../config/schema/spec";
import { inPool } from "../../shared/hosts/pool";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { newestUpstreamRelease } from "../../shared/project/upstreamReleases";
import { factsOf, isSlowHost } from "./cluster";
import { factsIn, type Answers, type HostFacts } from "./facts";
import type { NetworkDaemon } from "./networkDaemons";
import { partFactsIn } from "./partAnswer";

/**
 * How long to wait for the first host that answers, and then at least for the others, in seconds. The others get as long again as the first
 * one needed. So a silent host delays the status only a little, and slow connections to all hosts are no problem.
 */
const firstLookLimits = { first: 10, others: 4 };

/** The limits of a second look, in seconds: for each reading, for a host, and for a host that has not even accepted the first login. */
const secondLookLimits = { reading: 6, host: 20, silentHost: 6 };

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
  /** Sets the time limits of the hosts that have begun since the last answer. Each limit counts from that host's own beginning. */
  const limitSetters: ((milliseconds: number) => void)[] = [];
  const answers = await inPool(
    valuesByHost(spec, ownNetwork, withWaiting),
    async ([name, values]) => {
      const timeLimit = new AbortController();
      const begin = Date.now();
      const endAfter = (milliseconds: number): NodeJS.Timeout =>
        setTimeout(() => timeLimit.abort(), Math.max(0, begin + milliseconds - Date.now())).unref();
      const untilFirst = endAfter(firstLookLimits.first * 1000);
      limitSetters.push((milliseconds) => {
        clearTimeout(untilFirst);
        endAfter(milliseconds);
      });
      const answer = await askHost(hosts, name, values, timeLimit.signal);
      const needed = Date.now() - begin;
      const allowed = needed + Math.max(firstLookLimits.others * 1000, needed);
      if (!(answer instanceof Failure)) for (const set of limitSetters.splice(0)) set(allowed);
      return [name, answer] as const;
    },
  );
  return new Map(answers);
}

/** Asks some hosts again, and gives them more time. @returns the answers of both looks. */
export async function observeAgain(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  ownNetwork: readonly NetworkDaemon[],
  first: Answers,
  names: readonly string[],
): Promise<Answers> {
  const wanted = valuesByHost(spec, ownNetwork).filter(([name]) => names.includes(name));
  const second = await inPool(wanted, async ([name, values]) => {
    const before = first.get(name);
    const wasSilent = before instanceof Failure && !isSlowHost(before);
    const limit = AbortSignal.timeout(secondLookLimits[wasSilent ? "silentHost" : "host"] * 1000);
    const withMoreTime = { ...values, READ_SECONDS: String(secondLookLimits.reading) };
    return [name, await askHost(hosts, name, withMoreTime, limit)] as const;
  });
  return combined(first, new Map(second));
}

/** Asks a host about a single part. A host that fails, or takes more than these milliseconds, has no facts. */
export async function observePart(
  hosts: Pick<StackHosts, "run">,
  { name, address }: HostAddress,
  part: "waiting" | "kubelet" | "volumes" | "etcd",
  milliseconds: number,
  VOLUMES_DIRECTORY?: string,
): Promise<HostFacts> {
  const unused = { BACKEND: "", VIRTUAL_IP: "", NODE_NAMES: "", NETWORK_PODS: "" };
  const values = { ADDRESS: address, PARTS: part, VOLUMES_DIRECTORY, ...unused };
  // Only the other parts are asked of workers.
  const read = part === "etcd" ? factsIn : partFactsIn;
  const answer = await askHost(hosts, name, values, AbortSignal.timeout(milliseconds), read);
  return answer instanceof Failure ? {} : answer;
}

async function askHost(
  hosts: Pick<StackHosts, "run">,
  name: string,
  values: Values<"observe">,
  timeLimit: AbortSignal,
  read: (printed: string) => HostFacts = factsIn,
): Promise<HostFacts | Failure> {
  const asked = Date.now();
  const answer = await hosts.run(name, "observe", values, timeLimit).then(read, asFailure);
  if (answer instanceof Failure || answer.time === undefined) return answer;
  // The host has read its clock at some moment between the question and the answer, and has cut off the fraction of the second.
  const time = answer.time * 1000;
  return { ...answer, clockOffset: { least: time - Date.now(), most: time + 1000 - asked } };
}

/** The values for each host that is not in maintenance, with everything that it has. */
function valuesByHost(
  spec: Spec,
  ownNetwork: readonly NetworkDaemon[],
  withWaiting = false,
): [string, Values<"observe">][] {
  const balancer = managedLoadBalancerOf(spec);
  const parts = new Map<HostSpec, string[]>();
  const add = (part: string, hosts: readonly HostSpec[]): void =>
    hosts.forEach((host) => parts.set(host, [...(parts.get(host) ?? []), part]));
  add("load-balancer", loadBalancerHostsOf(spec));
  if (portEntriesOf(spec).length > 0) add("forwarded-ports", loadBalancerHostsOf(spec));
  add("control-plane", spec.controlPlanes);
  add("etcd", etcdMembersOf(spec));
  if (spec.etcd.topology !== "stacked") add("existing-etcd", spec.controlPlanes);
  if (spec.keys?.replace !== undefined) add("key-replacement", spec.controlPlanes);
  if (withWaiting) add("waiting", [...parts.keys()]);
  const nodes = nodesOf(spec).flatMap(({ name, maintenance }) => (maintenance ? [] : [name]));
  const podQueries = ownNetwork.map(
    ({ namespace, selector }) => `${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`,
  );
  const common = {
    BACKEND: balancer?.kind === "haproxy" ? haproxyBackend : "",
    VIRTUAL_IP: balancer?.virtualIp ?? "",
    NODE_NAMES: nodes.join("\n"),
    NETWORK_PODS: podQueries.join("\n"),
    VOLUMES_DIRECTORY: volumesDirectoryOf(spec),
    INGRESS_RULES: ingressRulesParameter(spec.ingress),
    DEFAULT_CERTIFICATE: spec.ingress?.defaultCertificate,
    ...(spec.etcd.topology === "existing" && { ETCD_ENDPOINTS: spec.etcd.endpoints.join(" ") }),
  };
  return [...parts]
    .filter(([{ maintenance }]) => !maintenance)
    .map(([{ name, address }, partsOfHost]) => [
      name,
      { ADDRESS: address, PARTS: partsOfHost.join(" "), ...common },
    ]);
}

/** The newest patch release of the cluster's version, if it is newer. With a mirror for packages nobody is asked: the site may have no internet access. */
export async function newerPatchOf({ kubernetes, mirror }: Spec): Promise<string | undefined> {
  const { version } = kubernetes;
  if (mirror.apt !== undefined) return undefined;
  const newest = await newestUpstreamRelease(minor(version), 1000);
  return newest !== undefined && gt(newest, version) ? newest : undefined;
}

/** The answers of two looks. What has been read in either look is known, unless etcd has lost its leader meanwhile. */
function combined(first: Answers, second: Answers): Answers {
  const roles = [...second.keys()].flatMap((name) => factsOf(second, name).etcd?.role ?? []);
  if (roles.length > 0 && roles.every((role) => role === "leaderless"))
    return new Map([...first, ...second]);
  return new Map(
    [...first].map(([name, before]) => {
      const after = second.get(name) ?? before;
      if (before instanceof Failure) return [name, after] as const;
      return [name, after instanceof Failure ? before : combinedFacts(before, after)] as const;
    }),
  );
}

function combinedFacts(before: HostFacts, after: HostFacts): HostFacts {
  const slow = after.slow ?? [];
  const read = Object.entries(after).filter(([key]) => !slow.some((slowKey) => slowKey === key));
  return {
    ...before,
    ...Object.fromEntries(read),
    // A host says nothing of a server that is back, or of a guard that runs again.
    takenOut: after.takenOut ?? [],
    stoppedGuards: after.stoppedGuards ?? [],
    slow: slow.filter((key) => before.slow?.includes(key) === true || before[key] === undefined),
    ...(after.kubelets && {
      kubelets: { ...after.kubelets, ...entriesWithValue(200, before.kubelets) },
    }),
    ...(after.podsReached && {
      podsReached: { ...after.podsReached, ...entriesWithValue(true, before.podsReached) },
    }),
  };
}

function entriesWithValue<T>(
  wanted: T,
  byNode: Readonly<Record<string, T>> = {},
): Record<string, T> {
  return Object.fromEntries(Object.entries(byNode).filter(([, value]) => value === wanted));
}
