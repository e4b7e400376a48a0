// Prepares what `kubeadm-ha plan --live` asks the running cluster about a rollback, a restore and Ingresses. Only the Pulumi program knows
// the cluster's settings, so it writes these questions into the plan, and the CLI asks them.
import { ingressRulesOf, type AnnotationRule } from "../../config/addons/ingressRules";
import { etcdMembersOf, firstControlPlaneOf } from "../../config/facts/topology";
import { rollbackCheckParameters } from "../render/kubernetes/rollbackCheck";
import { appliedAddons, summariesOf } from "../state/addonSummaries";
import type { Step, Values } from "../steps/steps";
import { hostLines } from "../text/records";
import { restoredMember } from "./actions/restore";
import { ingressDigestIn } from "./ingressMove";
import type { Situation } from "./situation";

/** A step that only reads: the host that runs the step, and the step's parameters. */
export interface Question<S extends Step> {
  readonly host: string;
  readonly values: Values<S>;
}

/** For `latest`, the `otherHosts` are asked too, because any of them may have the newest snapshot. */
export type RestoreQuestion = Question<"preview-restore"> & {
  readonly otherHosts?: readonly string[];
  /** The setting `restore.evenIfHealthy`. */
  readonly evenIfHealthy?: boolean;
};

/** The questions of one run. A question is left out if the run has no rollback, no restore, or nothing to ask about Ingresses. */
export interface LiveQuestions {
  readonly rollback?: Question<"check-rollback"> | undefined;
  readonly restore?: RestoreQuestion | undefined;
  /** Only asked if Traefik is to serve the class `nginx`, and either ingress-nginx runs beside it or this run changes Traefik. */
  readonly ingresses?:
    | {
        readonly host: string;
        /** The rules for the annotations of ingress-nginx that an Ingress must not have. */
        readonly refused: readonly AnnotationRule[];
        /** Whether the stack file has `ingress.trustedProxies`. */
        readonly isBehindProxies: boolean;
        /** Whether the Ingresses without a class belong to the class `traefik`. */
        readonly isDefault: boolean;
      }
    | undefined;
}

/** Builds the questions about a run. */
export function liveQuestions(situation: Situation): LiveQuestions {
  return {
    rollback: aboutRollback(situation),
    restore: aboutRestore(situation),
    ingresses: aboutIngresses(situation),
  };
}

function aboutIngresses({
  state,
  wanted,
  replacesEtcdData,
}: Situation): LiveQuestions["ingresses"] {
  const { ingress, controlPlanes } = wanted.spec;
  const nginx = ingress?.enabled ? ingressRulesOf(ingress).nginx : undefined;
  // The question goes to a control plane node that is running already, which shows in a successful step `update` in the state.
  const runningNode = controlPlanes.find(
    ({ name, maintenance }) => !maintenance && state.applied(`${name}-update`) !== undefined,
  );
  // There is nothing to ask before a restore either, because the restore replaces the present Ingresses.
  if (nginx === undefined || runningNode === undefined || replacesEtcdData) return undefined;
  const changesTraefik =
    ingressDigestIn(appliedAddons(state).summaries) !== ingressDigestIn(summariesOf(wanted));
  const runsBesideIngressNginx = nginx.needsClass;
  if (!changesTraefik && !runsBesideIngressNginx) return undefined;
  const isBehindProxies = (ingress?.trustedProxies ?? []).length > 0;
  const isDefault = ingress?.defaultClass !== false;
  return { host: runningNode.name, refused: nginx.annotations, isBehindProxies, isDefault };
}

function aboutRollback({
  state,
  wanted: { spec },
  rollback,
}: Situation): LiveQuestions["rollback"] {
  // Only a rollback node by node is checked. The other kind is a part of a restore.
  if (rollback !== "in-turns") return undefined;
  const values = rollbackCheckParameters(state, spec);
  return { host: firstControlPlaneOf(spec).name, values: { ...values, ONLY_LIST: "yes" } };
}

/** Asks the etcd member that gets the restored data for a preview. */
function aboutRestore({ wanted, replacesEtcdData }: Situation): LiveQuestions["restore"] {
  const { spec } = wanted;
  const host = restoredMember(spec);
  if (!spec.restore || !replacesEtcdData || !host) return undefined;
  const ROLE = spec.etcd.topology === "external" ? "etcd" : "control-plane";
  // A preview does not know the address of a machine that has yet to be created.
  const knownMembers = etcdMembersOf(spec).filter(({ address }) => !wanted.isUnknown(address));
  const values = { ROLE, MEMBERS: hostLines(knownMembers), FROM: spec.restore.from } as const;
  const question = { host, values, ...(spec.restore.evenIfHealthy && { evenIfHealthy: true }) };
  if (values.FROM !== "latest") return question;
  const others = knownMembers.filter(({ name, maintenance }) => name !== host && !maintenance);
  return { ...question, otherHosts: others.map(({ name }) => name) };
}
