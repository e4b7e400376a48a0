// The last check of a control plane node in `kubeadm-ha adopt`. It looks at three forms of each static pod:
// - `running` is the manifest that the node has now.
// - `intent` is the pod as it should be after the adoption: the running pod with the changes that we make on purpose.
// - `rendered` is the manifest that kubeadm makes of the new stack file.
// Where `rendered` differs from `intent`, a setting is lost. Where it differs from `running`, the pod restarts.
import { isDeepStrictEqual } from "node:util";

import { staticPods } from "../../../../config/facts/ownSettings";
import { controlPlaneFilesPath } from "../../../../config/sources/controlPlaneFiles";
import type { Report } from "../findings";
import type { Intent } from "./intent";
import type { Rendering } from "./rendering";
import type { Manifest } from "./running";
import { differencesOf } from "./settings";
import type { Component, StaticPod } from "./staticPod";

/** Repeated flags whose order has no meaning. */
const unorderedFlags = ["service-account-key-file", "oidc-required-claim"];

/** kubeadm leaves these values out of a manifest where they are the default, even if a patch sets them. That is no loss. */
const omittedValues = [false, 0, []];

/** One of a control plane's static pods, before and after the takeover. */
export interface Change {
  readonly running: Manifest;
  readonly intent: Intent;
}

/** What restarts a control plane's static pods apart from their manifests. */
export interface Circumstances {
  /** The static pods whose certificates are renewed. */
  readonly renewed: readonly Component[];
  /** Whether the first run changes the directory `controlPlaneFilesPath`, which has the files that the static pods read. */
  readonly getsFiles: boolean;
  /** Whether this is the cluster's only control plane node. */
  readonly isAlone: boolean;
}

/** Reports which settings a control plane node loses with the new stack file, and which of its static pods restart. */
export function reportOutcome(
  changes: readonly Change[],
  rendering: Rendering,
  { renewed, getsFiles, isAlone }: Circumstances,
  report: Report,
): void {
  const reasonsByComponent = new Map<Component, string[]>();
  for (const { running, intent } of changes) {
    const rendered = rendering.of(intent.component);
    const hasLosses = reportLosses(intent, rendered, report);
    const reasons = [...restartReasons(running, intent, rendered, hasLosses)];
    // A pod that mounts the stack's files restarts when they change, even if its manifest stays the same.
    if (reasons.length === 0 && getsFiles && rendered.text.includes(controlPlaneFilesPath))
      reasons.push(`${controlPlaneFilesPath} changes`);
    if (renewed.includes(intent.component)) reasons.push("its certificate is renewed");
    reasonsByComponent.set(intent.component, reasons);
  }
  const apiServerReasons = reasonsByComponent.get("kube-apiserver") ?? [];
  const etcdReasons = reasonsByComponent.get("etcd") ?? [];
  if (apiServerReasons.length === 0 && etcdReasons.length > 0)
    apiServerReasons.push("its etcd restarts");
  if (apiServerReasons.length > 0 && isAlone)
    apiServerReasons.push("with one control plane, the API is down meanwhile");
  for (const [component, reasons] of reasonsByComponent) {
    if (reasons.length > 0) report("restart", `${component}: ${reasons.join("; ")}`);
  }
}

type Loss = readonly [what: string, fix: string];

/** Reports each field that the stack file does not reproduce, without its value, which may be secret. @returns whether any is lost. */
function reportLosses(intent: StaticPod, rendered: StaticPod, report: Report): boolean {
  const names = new Set([...intent.flags.keys(), ...rendered.flags.keys()]);
  const losses = [
    ...[...names].flatMap((name) => flagLosses(name, intent, rendered)),
    ...differencesOf(intent, rendered)
      .filter(({ value }) => !omittedValues.some((omitted) => isDeepStrictEqual(omitted, value)))
      .map(({ path }): Loss => [
        `does not keep ${path.join(".")} of its manifest`,
        "correct this field in the manifest, or remove it",
      ]),
  ];
  for (const [what, fix] of losses) report("loss", `${intent.component} ${what}`, fix);
  return losses.length > 0;
}

/** Compares the values that a flag has in the intended pod with those that it gets from the stack file. */
function flagLosses(name: string, intent: StaticPod, rendered: StaticPod): Loss[] {
  const intendedValues = intent.flags.get(name) ?? [];
  const renderedValues = rendered.flags.get(name) ?? [];
  const hasSameValues = isDeepStrictEqual(intendedValues.toSorted(), renderedValues.toSorted());
  if (
    isDeepStrictEqual(intendedValues, renderedValues) ||
    (hasSameValues && unorderedFlags.includes(name))
  )
    return [];
  const fix = `set the value that you want in kubernetes.cluster.${staticPods[intent.component]}.extraArgs`;
  if (intendedValues.length === 0)
    return [[`gets --${name} back, because kubeadm cannot leave it out`, fix]];
  if (intendedValues.length === 1) return [[`does not keep its --${name}`, fix]];
  // Only a flag that is repeated in the manifest gets here.
  const what = hasSameValues
    ? `gets the values of --${name} in another order`
    : `keeps only the last value of --${name}`;
  return [
    [
      what,
      "give the flag one value in the manifest, or upgrade to Kubernetes 1.35 first, whose kubeadm keeps all in their order",
    ],
  ];
}

/** The reasons why the first `pulumi up` replaces a manifest; none if its text stays the same. */
function restartReasons(
  running: Manifest,
  intent: Intent,
  rendered: Manifest,
  hasLosses: boolean,
): readonly string[] {
  // A node's update copies etcd's --initial-cluster from the running manifest, so a difference in that line restarts nothing.
  const comparable = ({ text }: Manifest): string =>
    text.replace(/^ *- --initial-cluster=.*\n/m, "\n");
  if (comparable(running) === comparable(rendered)) return [];
  const reasons = [...intent.reasons, ...(hasLosses ? ["it loses settings"] : [])];
  return reasons.length > 0
    ? reasons
    : ["kubeadm writes the same settings in another order or form"];
}
