// Compares what the stack file renders with what is intended and with what runs.
import { isDeepStrictEqual } from "node:util";

import { staticPods } from "../../../config/facts/ownSettings";
import type { Report } from "./findings";
import type { Intent } from "./intent";
import type { Manifest } from "./running";
import { differencesOf } from "./settings";
import type { StaticPod } from "./staticPod";

/** Repeated flags whose order has no meaning. */
const unordered = ["service-account-key-file", "oidc-required-claim"];

type Loss = readonly [what: string, fix: string];

/** Reports each field that the stack file does not reproduce. It names no value, which may be secret. @returns whether there is one. */
export function reportLosses(intent: StaticPod, rendered: StaticPod, report: Report): boolean {
  const names = new Set([...intent.flags.keys(), ...rendered.flags.keys()]);
  const losses = [
    ...[...names].flatMap((name) => flagLosses(name, intent, rendered)),
    ...differencesOf(intent, rendered).map(({ path }): Loss => [
      `does not keep ${path.join(".")} of its manifest`,
      "correct this field in the manifest, or remove it",
    ]),
  ];
  for (const [what, fix] of losses) report("loss", `${intent.component} ${what}`, fix);
  return losses.length > 0;
}

function flagLosses(name: string, intent: StaticPod, rendered: StaticPod): Loss[] {
  const [has = [], gets = []] = [intent, rendered].map((one) => one.flags.get(name));
  const hasSameValues = isDeepStrictEqual(has.toSorted(), gets.toSorted());
  if (isDeepStrictEqual(has, gets) || (hasSameValues && unordered.includes(name))) return [];
  const set = `set the value that you want in kubernetes.cluster.${staticPods[intent.component]}.extraArgs`;
  if (has.length === 0) return [[`gets --${name} back, because kubeadm cannot leave it out`, set]];
  if (has.length === 1) return [[`does not keep its --${name}`, set]];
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

/** Why the update replaces a manifest; nothing if it has the same text. */
export function restartReasons(
  running: Manifest,
  intent: Intent,
  rendered: Manifest,
  hasLosses: boolean,
): readonly string[] {
  // The update copies this line from the running manifest.
  const comparable = ({ text }: Manifest): string =>
    text.replace(/^ *- --initial-cluster=.*\n/m, "\n");
  if (comparable(running) === comparable(rendered)) return [];
  const reasons = [...intent.reasons, ...(hasLosses ? ["it loses settings"] : [])];
  return reasons.length > 0
    ? reasons
    : ["kubeadm writes the same settings in another order or form"];
}
