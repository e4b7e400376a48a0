// Refuses changes that do not go together with a rotation of keys: hosts in maintenance, an upgrade, and a restore.
import type { Objection } from "../../../config/common/failure";
import { hostsOf } from "../../../config/facts/topology";
import { isRotationUnderWay } from "../../state/keyState";
import type { Situation } from "../situation";
import { formatList } from "../words";

/** Each phase of a rotation must reach all hosts. In an upgrade, kubeadm would take the second CA out of the kubeconfigs. */
export function keyRefusals({ state, wanted, replacesEtcdData }: Situation): Objection[] {
  const { spec, keys } = wanted;
  // The rotation stays the same object unless the phase changes.
  const { former, next, hasEnded } = keys;
  const changesPhase = next.replacement !== former.replacement;
  const resumesPhase = !hasEnded && next.replacement !== undefined;
  const runsPhase = changesPhase || resumesPhase;
  const refusals: Objection[] = [];

  const inMaintenance = hostsOf(spec).flatMap(({ name, maintenance }) => (maintenance ? name : []));
  if (runsPhase && inMaintenance.length > 0) {
    refusals.push({
      problem: `a phase of a key rotation must reach all hosts, but ${formatList(inMaintenance)} would miss it in maintenance, and be locked out`,
      fix: "bring each of them back and remove `maintenance: true`, or switch it off for good and set `gone: true`",
    });
  }
  // The last smoke test (`verify`) has recorded the cluster's version.
  const running = state.applied("verify")?.KUBERNETES_VERSION ?? spec.kubernetes.version;
  // A rotation is also under way between two phases.
  const isRotating = runsPhase || isRotationUnderWay(next.replacement);
  if (isRotating && running !== spec.kubernetes.version) {
    refusals.push({
      problem: "Kubernetes cannot be upgraded during a key rotation",
      fix: isRotationUnderWay(former.replacement)
        ? `revert kubernetes.version to ${running} until the phase drop has ended`
        : "make the two changes in separate runs",
    });
  }
  if (changesPhase && replacesEtcdData) {
    refusals.push({
      problem: "a run cannot both restore etcd and change the phase of a key rotation",
      fix: "restore with keys.replace as it was in the last run, and change it afterwards",
    });
  }
  return refusals;
}
