// Compares the workers' kubelets with the stack file, which is all that says which pools are held back once the state is lost.
import { coerce, minor } from "semver";

import { groupBy } from "../../../components/plan/groupBy";
import { specOfHost } from "../../../config/facts/ownSettings";
import type { Spec } from "../../../config/schema/spec";
import type { Finding } from "../description";
import type { HostIdentity } from "./hostIdentity";

/** What the first run does to workers whose kubelets do not have the version that the stack file asks of them. */
export function kubeletEffects(spec: Spec, hosts: readonly HostIdentity[]): Finding[] {
  const effects = hosts.flatMap(({ host, role, texts }): Finding[] => {
    const running = coerce(texts.get("kubelet"))?.version;
    const wanted = specOfHost(spec, host).kubernetes.version;
    if (role !== "worker" || running === undefined || running === wanted) return [];
    return [{ ...effectOf(running, wanted), hosts: [host.name] }];
  });
  return groupBy(effects, ({ what }) => what).flatMap(([, all]) =>
    all.slice(0, 1).map((one) => ({ ...one, hosts: all.flatMap((each) => each.hosts) })),
  );
}

function effectOf(running: string, wanted: string): Omit<Finding, "hosts"> {
  if (minor(wanted) < minor(running)) {
    return {
      kind: "note",
      what: `the kubelet has ${running} and cannot go back to ${wanted}, so the run will be refused`,
      fix: `set kubernetes.version, and the pool's kubeletVersion if there is one, to ${running} or later`,
    };
  }
  const drain = minor(wanted) === minor(running) ? "" : ", after a drain";
  return {
    kind: "restart",
    what: `the kubelet, which changes from ${running} to ${wanted}${drain}`,
    fix: `if these workers were held back, first give their pool \`kubeletVersion: ${running}\``,
  };
}
