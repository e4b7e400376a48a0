// Collects the facts for `kubeadm-ha status`, by running the step `observe` on the hosts. One round of asking the hosts is a "look". The
// first look has short time limits. If its result is in doubt (secondLook.ts), some hosts get a second look with longer limits.
// The step's parameter PARTS says what a host examines, such as "etcd". Each fact that a host finds out is a "reading".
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
import { inPool } from "../hosts/pool";
import type { StackHosts } from "../hosts/stackHosts";
import { newestUpstreamRelease } from "../project/upstreamReleases";
import { factsOf, isFailedHost } from "./cluster";
import { volumeProvisioner } from "./expected";
import { factsIn, type Answers, type HostFacts } from "./facts";
import type { NetworkDaemon } from "./networkDaemons";
import { partFactsIn } from "./partAnswer";

/**
 * The time limits of the first look, in seconds. At first, each host has `untilAnyAnswer`. Once one host has answered, the others get the
 * time that this host took, plus a grace period. The grace period is that time again, but at least `minGrace`. An answer after 1 s thus
 * sets the limit to 5 s, and an answer after 6 s sets it to 12 s. A silent host then costs little time, and a slow network still works.
 */
const firstLookLimits = { untilAnyAnswer: 10, minGrace: 4 };

/** The limits of a second look, in seconds: for each reading, for a host, and for a host that has not even accepted the first login. */
const secondLookLimits = { reading: 6, host: 20, silentHost: 6 };

/**
 * Takes the first look: asks all hosts except the workers.
 *
 * @param ownNetwork the DaemonSets of the pod network, if the user has brought a network of their own.
 * @param withWaiting also asks for the updates and reboots that a host waits for (the part "waiting"), which spares a separate login.
 *   A host only reports them if it has a current list of updates in its cache, because asking apt would take too long.
 */
export async function observe(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  ownNetwork: readonly NetworkDaemon[] = [],
  withWaiting = false,
): Promise<Answers> {
  // Each host that is asked adds a function that replaces its initial time limit. The next answer of any host calls these functions once.
  const limitSetters: ((milliseconds: number) => void)[] = [];
  const answers = await inPool(
    valuesByHost(spec, ownNetwork, withWaiting),
    async ([name, values]) => {
      const timeLimit = new AbortController();
      const askedAt = Date.now();
      // Both the first limit and its replacement count from `askedAt`.
      const abortAfter = (milliseconds: number): NodeJS.Timeout =>
        setTimeout(
          () => timeLimit.abort(),
          Math.max(0, askedAt + milliseconds - Date.now()),
        ).unref();
      const initialTimer = abortAfter(firstLookLimits.untilAnyAnswer * 1000);
      limitSetters.push((milliseconds) => {
        clearTimeout(initialTimer);
        abortAfter(milliseconds);
      });
      const answer = await askHost(hosts, name, values, timeLimit.signal);
      if (!(answer instanceof Failure)) {
        const elapsed = Date.now() - askedAt;
        const grace = Math.max(firstLookLimits.minGrace * 1000, elapsed);
        for (const setLimit of limitSetters.splice(0)) setLimit(elapsed + grace);
      }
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
    const wasSilent = isFailedHost(first.get(name));
    const limit = AbortSignal.timeout(secondLookLimits[wasSilent ? "silentHost" : "host"] * 1000);
    const withMoreTime = { ...values, READ_SECONDS: String(secondLookLimits.reading) };
    return [name, await askHost(hosts, name, withMoreTime, limit)] as const;
  });
  return combinedAnswers(first, new Map(second));
}

/** A group of facts that a host can be asked for alone. */
type SinglePart = "waiting" | "kubelet" | "volumes" | "etcd" | "load-balancer";

/** Asks a host about a single part. @param more the step's parameters that this part uses. */
export function askForPart(
  hosts: Pick<StackHosts, "run">,
  { name, address }: HostAddress,
  part: SinglePart,
  timeLimit: AbortSignal,
  more: Partial<Values<"observe">> = {},
): Promise<HostFacts | Failure> {
  // The step requires these parameters, but most parts do not use them.
  const unused = { BACKEND: "", VIRTUAL_IP: "", NODE_NAMES: "", NETWORK_PODS: "" };
  const values = { ADDRESS: address, PARTS: part, ...unused, ...more };
  // A worker may print anything, so `partFactsIn` validates every field. The part "etcd" never comes from a worker, and needs no such care.
  return askHost(hosts, name, values, timeLimit, part === "etcd" ? factsIn : partFactsIn);
}

/** Works like {@link askForPart}, but a host that fails, or exceeds the time limit, has no facts. */
export async function observePart(
  hosts: Pick<StackHosts, "run">,
  host: HostAddress,
  part: SinglePart,
  milliseconds: number,
  more: Partial<Values<"observe">> = {},
): Promise<HostFacts> {
  const answer = await askForPart(hosts, host, part, AbortSignal.timeout(milliseconds), more);
  return answer instanceof Failure ? {} : answer;
}

/** Runs the step on one host, and parses its output with `read`. It adds the fact `clockOffset`. */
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
  // The offset is only known as a range. The host has read its clock between our question and its answer, and only in whole seconds.
  const time = answer.time * 1000;
  return { ...answer, clockOffset: { least: time - Date.now(), most: time + 1000 - asked } };
}

/** Returns the parameters of the step `observe` for each host that is not in maintenance. `PARTS` lists what runs on the host. */
function valuesByHost(
  spec: Spec,
  ownNetwork: readonly NetworkDaemon[],
  withWaiting = false,
): [string, Values<"observe">][] {
  const balancer = managedLoadBalancerOf(spec);
  const parts = new Map<HostSpec, string[]>();
  const add = (part: string, hosts: readonly HostSpec[]): void =>
    hosts.forEach((host) => parts.getOrInsert(host, []).push(part));
  add("load-balancer", loadBalancerHostsOf(spec));
  if (portEntriesOf(spec).length > 0) add("forwarded-ports", loadBalancerHostsOf(spec));
  add("control-plane", spec.controlPlanes);
  add("etcd", etcdMembersOf(spec));
  // The part "existing-etcd" tells whether an API server lacks nothing but etcd. Despite its name, it is for an external etcd too.
  if (spec.etcd.topology !== "stacked") add("existing-etcd", spec.controlPlanes);
  if (spec.keys?.replace !== undefined) add("key-replacement", spec.controlPlanes);
  if (withWaiting) add("waiting", [...parts.keys()]);
  const nodes = nodesOf(spec).flatMap(({ name, maintenance }) => (maintenance ? [] : [name]));
  const podQueries = ownNetwork.map(
    ({ namespace, selector }) => `${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`,
  );
  // The provisioner of local volumes is listed with the pods of the network.
  if (volumesDirectoryOf(spec) !== undefined)
    podQueries.push(`kube-system/pods?labelSelector=k8s-app%3D${volumeProvisioner}`);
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

/** Returns a newer patch release of the cluster's version, if any. A site with a package mirror may be offline, so it gets no lookup. */
export async function newerPatchOf({ kubernetes, mirror }: Spec): Promise<string | undefined> {
  const { version } = kubernetes;
  if (mirror.apt !== undefined) return undefined;
  const newest = await newestUpstreamRelease(minor(version), 1000);
  return newest !== undefined && gt(newest, version) ? newest : undefined;
}

/** Combines the answers of two looks. What either look has read counts. */
function combinedAnswers(first: Answers, second: Answers): Answers {
  const roles = [...second.keys()].flatMap((name) => factsOf(second, name).etcd?.role ?? []);
  const hasLostLeader = roles.length > 0 && roles.every((role) => role === "leaderless");
  // If etcd has lost its leader, the first look's readings are out of date. So each second answer replaces the first one as a whole.
  if (hasLostLeader) return new Map([...first, ...second]);
  return new Map(
    [...first].map(([name, before]) => {
      const after = second.get(name) ?? before;
      if (before instanceof Failure) return [name, after] as const;
      return [name, after instanceof Failure ? before : combinedFacts(before, after)] as const;
    }),
  );
}

/** Merges a host's two answers. The second wins, except for the readings that have timed out in it, which `slow` names. */
function combinedFacts(before: HostFacts, after: HostFacts): HostFacts {
  const slow = after.slow ?? [];
  const timelyReadings = Object.entries(after).filter(
    ([key]) => !slow.some((slowKey) => slowKey === key),
  );
  return {
    ...before,
    ...Object.fromEntries(timelyReadings),
    // A host omits these two lists if they are empty, so a missing list in the second answer must clear the list of the first.
    takenOut: after.takenOut ?? [],
    stoppedGuards: after.stoppedGuards ?? [],
    // The second look has watched the disk for longer.
    slowEtcdDisk: after.slowEtcdDisk,
    // A reading only stays slow if the first look has not read it either.
    slow: slow.filter((key) => before.slow?.includes(key) === true || before[key] === undefined),
    // A kubelet (HTTP status 200) or a node's pods count as reached if either look has reached them.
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
