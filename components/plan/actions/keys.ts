// Writes the lines of a plan about credentials and keys.
import { keysInWords, type ReplaceableKey } from "../../../config/constants/keys";
import { authorityNames } from "../../../config/sources/ownKeys";
import { tokenParameters } from "../../render/keys/parameters";
import type { Replacement } from "../../state/keyState";
import type { Service } from "../../steps/definition";
import { namesOf } from "../members";
import { action, controlPlaneServices, onHosts, type Action } from "../plan";
import type { Situation } from "../situation";
import { formatList, inTurn } from "../words";
import { servicesOf } from "./hosts";

/** Lists a revocation of credentials, an extension of CAs, or a phase of a key rotation. */
export function keyActions(situation: Situation): Action[] {
  return [
    ...revocationActions(situation),
    ...keyChangeActions(situation),
    ...catchUpActions(situation),
  ];
}

function revocationActions({ wanted: { keys } }: Situation): Action[] {
  const { former, next } = keys;
  if (next.credentials === former.credentials) return [];
  // In a cluster from before kubeadm-ha 0.8.0, the stack's kubeconfig shares its certificate with the hosts' steps, and cannot be revoked.
  const text = former.sharesKubeconfig
    ? "give the stack a kubeconfig that can be revoked; THE PRESENT KUBECONFIG STAYS VALID until you rotate the cluster's CA, because an earlier release has issued it"
    : "revoke the stack's kubeconfig, and issue a new one";
  return [action("change", `${text}; nothing restarts`, [], { interrupts: true })];
}

/** Returns the line for an extension of CAs, or for a phase of a rotation. The list is empty if the run does neither. */
function keyChangeActions(situation: Situation): Action[] {
  const { former, next, hasEnded } = situation.wanted.keys;
  const hasNothingToDo = next.stage === former.stage && hasEnded;
  if (hasNothingToDo) return [];
  // To extend a CA is to give its key a new certificate. `renewal` is the stage in which that last happened.
  const extended = authorityNames.filter((name) => next.versions[name].renewal === next.stage);
  if (extended.length > 0) {
    const text = `install new certificates of ${keysInWords(extended)}, with the same keys`;
    return [restartAction(situation, text, extended, { touchesKubelets: true })];
  }
  const { replacement } = next;
  if (replacement === undefined) return [];
  const { keys, phase } = replacement;
  // `encryption` is the key for Secrets. Its old key is never removed, so only the phases `trust` and `switch` restart anything for it.
  const keysThatRestart = keys.filter(
    (key) => key !== "encryption" || phase === "trust" || phase === "switch",
  );
  // Kubelets restart when the cluster's CA changes. They also restart when a new key begins to sign the tokens of service accounts
  // (NEW_TOKENS), because their pods must get new tokens.
  const touchesKubelets = keys.includes("ca") || tokenParameters(next).NEW_TOKENS !== undefined;
  const erases = phase === "drop";
  return [
    restartAction(situation, phaseText(replacement), keysThatRestart, { touchesKubelets, erases }),
  ];
}

/** A node that returns from maintenance must catch up with a change of keys that the other nodes have finished. */
function catchUpActions({ state, wanted, stayingHosts }: Situation): Action[] {
  const { former, next, hasEnded } = wanted.keys;
  if (next.stage !== former.stage || !hasEnded) return [];
  const outdatedNodes = stayingHosts.filter(({ host }) => {
    const before = state.applied(`${host.name}-update`);
    // A node's update records the stage that the node has reached.
    return before !== undefined && Number(before.KEYS_STAGE ?? 0) < next.stage;
  });
  const hosts = outdatedNodes.map(({ host }) => host.name);
  const text = `let ${formatList(hosts)} follow a change of keys, and restart what reads them`;
  return hosts.length === 0
    ? []
    : [action("restart", text, hosts, { mayRestart: servicesOf(outdatedNodes, wanted.spec) })];
}

function phaseText({ keys, phase }: Replacement): string {
  const keyNames = keysInWords(keys);
  const ifCaChanges = (text: string): string => (keys.includes("ca") ? `, ${text}` : "");
  return {
    trust: `let all hosts trust both the old and the new keys (${keyNames})${ifCaChanges("and issue a new kubeconfig")}`,
    switch: `switch to the new keys (${keyNames})${ifCaChanges("so kubeconfigs and pods that only know the old CA stop working")}`,
    drop: `drop the old keys for good (${keyNames})`,
    none: `call off the rotation of ${keyNames}`,
  }[phase];
}

/**
 * Builds a line with `text`, and adds what restarts to read these keys. The kubelets only restart if `touchesKubelets` is set, and one of
 * the keys concerns them. `erases` marks the line as destructive.
 */
function restartAction(
  { stayingHosts, stayingNodeNames, wanted, hasOnlyOne }: Situation,
  text: string,
  keys: readonly ReplaceableKey[],
  { touchesKubelets, erases = false }: { touchesKubelets: boolean; erases?: boolean },
): Action {
  if (keys.length === 0) return action("change", text, []);
  const controlPlanes = namesOf(stayingHosts, "control-plane");
  const components: readonly Service[] = keys.every((key) => key === "encryption")
    ? ["kube-apiserver"]
    : controlPlaneServices;
  const etcdMembers =
    wanted.spec.etcd.topology === "stacked" ? controlPlanes : namesOf(stayingHosts, "etcd");
  const etcdHosts = keys.includes("etcd/ca") ? etcdMembers : [];
  // Of all keys, only the cluster's CA and the key of the service accounts (`sa`) concern the kubelets.
  const concernsKubelets = keys.includes("ca") || keys.includes("sa");
  const kubeletHosts = touchesKubelets && concernsKubelets ? stayingNodeNames : [];
  let furtherRestarts = "";
  if (etcdHosts.length > 0) furtherRestarts += "; so do etcd's members";
  if (kubeletHosts.length > 0) furtherRestarts += "; so do all kubelets";
  return action(
    "restart",
    `${text}; the control plane restarts on ${inTurn(controlPlanes)}${furtherRestarts}`,
    [...new Set([...controlPlanes, ...etcdHosts, ...kubeletHosts])],
    {
      restarts: [
        ...onHosts(controlPlanes, components),
        ...onHosts(etcdHosts, ["etcd"]),
        ...onHosts(kubeletHosts, ["kubelet"]),
      ],
      mayRestart: onHosts(kubeletHosts, ["kube-proxy", "pod-network"]),
      apiAway: hasOnlyOne.apiServer || (etcdHosts.length > 0 && hasOnlyOne.etcd),
      erases,
    },
  );
}
