// A stack file that is silent about them gives a cluster a firewall, verified kubelets and a reservation of memory. A takeover must change
// none of that, so this file names each of these defaults that the cluster lacks, and leaves out those that it has.
import { isDeepStrictEqual } from "node:util";

import { z } from "zod";

import { encryptionArgument } from "../../../components/render/kubernetes/encryption";
import { kubeletVerification } from "../../../components/render/kubernetes/kubeadmCluster";
import { argumentValues } from "../../../config/common/extraArgs";
import { asTree, valueAt, without, withValue, type Tree } from "../../../config/common/tree";
import { leastReservedMib } from "../../../config/presets/withReservation";
import { encryptionKeyFile } from "../../../config/sources/encryptionKey";
import type { Overrides } from "../../shared/setup/overrides";
import type { Description, Finding } from "./description";
import { note } from "./findings";
import { leafPathOf, leavesOf } from "./nodes/leaves";

const servingCertificates = "kubernetes.kubeletServingCertificates";
const reservation = "kubernetes.kubelet.systemReserved";

/** The merged results of the describers. */
export interface Described extends Required<Pick<Description, "settings" | "entries" | "secrets">> {
  readonly nodeNames: readonly string[];
}

/** Returns the settings with which the safe defaults change nothing, and notes about those that stay off. */
export function withSafeDefaults(
  found: Described,
  overrides: Overrides,
): Pick<Description, "settings" | "findings"> {
  const settings = withReservation(withServingCertificates(found.settings, overrides), found);
  return {
    settings,
    findings: [
      ...turnedOffNotes(found, settings, overrides),
      ...(valueAt(settings, servingCertificates) === false ? approvalNotes(found) : []),
    ],
  };
}

/** In `settings`, `kubeletServingCertificates` only says that the API servers verify the kubelets. The kubelets must agree with that. */
function withServingCertificates(settings: Tree, overrides: Overrides): Tree {
  const chosen = (path: string): unknown => overrides.get(path, z.unknown());
  const verifies = valueAt(settings, servingCertificates) === true;
  const requests =
    valueAt(settings, "kubernetes.kubelet.serverTLSBootstrap") === true &&
    valueAt(settings, "kubernetes.kubeletArguments.rotate-server-certificates") === undefined;
  const silent = without(settings, servingCertificates);
  if (verifies && requests && chosen(servingCertificates) !== false)
    return without(silent, "kubernetes.kubelet.serverTLSBootstrap");
  const asFound = verifies ? withVerificationArgument(silent) : silent;
  const needsCertificates = chosen("metricsServer") === true || chosen("profile") === "hardened";
  return needsCertificates ? asFound : withValue(asFound, servingCertificates.split("."), false);
}

/** Gives the API servers the argument that they otherwise get with `kubeletServingCertificates`. */
function withVerificationArgument(settings: Tree): Tree {
  const path = "kubernetes.cluster.apiServer.extraArgs";
  const others = valueAt(settings, path);
  const items = Object.entries(kubeletVerification).map(([name, value]) => ({ name, value }));
  const all = Array.isArray(others)
    ? [...items, ...(others as unknown[])]
    : { ...kubeletVerification, ...asTree(others) };
  return withValue(settings, path.split("."), all);
}

function withReservation(settings: Tree, { entries }: Described): Tree {
  const shared = valueAt(settings, reservation);
  if (shared === undefined) return withValue(settings, reservation.split("."), {});
  const silent = without(settings, reservation);
  // Any other setting about reservations may keep the default from applying.
  const isAlone = !hasKubeletSetting(
    [silent["kubernetes"], ...Object.values(entries)],
    /reserved/i,
  );
  const isDefault = isDeepStrictEqual(shared, { memory: `${leastReservedMib}Mi` });
  return isDefault && isAlone ? silent : settings;
}

/** Whether the section `kubernetes` or an entry has a setting or an argument of the kubelet whose path matches. */
function hasKubeletSetting(sections: readonly unknown[], path: RegExp): boolean {
  return sections.some((section) => {
    const { kubelet = {}, kubeletArguments = {} } = asTree(section);
    return leavesOf({ kubelet, kubeletArguments }).some((leaf) => path.test(leafPathOf(leaf)));
  });
}

function turnedOffNotes(found: Described, settings: Tree, overrides: Overrides): Finding[] {
  const { entries, secrets, nodeNames } = found;
  const reserves = (name: string): boolean =>
    hasKubeletSetting([found.settings["kubernetes"], entries[name]], /(system|kube)-?reserved/i);
  const apiServer = valueAt(settings, "kubernetes.cluster.apiServer");
  const encrypts =
    encryptionKeyFile in asTree(secrets["pki"]) ||
    argumentValues(apiServer, encryptionArgument).length > 0;
  const defaults = [
    {
      setting: "firewall",
      isOff: valueAt(settings, "firewall.enabled") === false,
      line: "the firewall: remove `firewall` (kubeadm-ha/docs/configure/firewall.md)",
    },
    {
      setting: servingCertificates,
      isOff: valueAt(settings, servingCertificates) === false,
      line: `kubelets with certificates of the cluster's CA: remove \`${servingCertificates}\``,
    },
    {
      setting: reservation,
      isOff: !nodeNames.every(reserves),
      line: `memory that pods leave to each node's system: remove \`${reservation}\``,
    },
    {
      setting: "kubernetes.encryptSecrets",
      isOff: !encrypts && overrides.get("profile", z.unknown()) !== "hardened",
      line: "encrypted Secrets: set `kubernetes.encryptSecrets: true` (kubeadm-ha/docs/configure/hardening.md#encryption-at-rest)",
    },
  ];
  const lines = defaults.flatMap(({ setting, isOff, line }) =>
    isOff && !overrides.has(setting) ? [`- ${line}`] : [],
  );
  const heading =
    "a new cluster has these safe defaults, which stay off in this one. Turn them on after the takeover:";
  return lines.length === 0 ? [] : [note([heading, ...lines].join("\n"))];
}

function approvalNotes({ settings, entries, nodeNames }: Described): Finding[] {
  const requesting = nodeNames.filter((name) =>
    [settings["kubernetes"], entries[name]].some(
      (section) =>
        valueAt(section, "kubelet.serverTLSBootstrap") === true ||
        valueAt(section, "kubeletArguments.rotate-server-certificates") === "true",
    ),
  );
  const what = `the kubelet requests a serving certificate, and approving that stays your job while the stack file has \`${servingCertificates}: false\``;
  return requesting.length === 0 ? [] : [note(what, undefined, requesting)];
}
