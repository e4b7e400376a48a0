// With `profile: hardened`, the user's settings still win. This file warns where they break a control (controls.ts). It checks the settings
// of all nodes, those of each pool of workers, and each node's own settings.
import { isDeepStrictEqual } from "node:util";

import { minor as minorOf } from "semver";

import type { Objection } from "../common/failure";
import { valueAt } from "../common/tree";
import { hasEntries, ownSettingsOf, pathInEntry, specWithOverrides } from "../facts/ownSettings";
import { poolEntriesOf, poolOf } from "../facts/pools";
import { requestsServingCertificates } from "../facts/servingCertificates";
import { hostEntriesOf } from "../facts/topology";
import type { OwnSettings, Spec } from "../schema/spec";
import { controlPlaneFilesPath, type ControlPlaneFiles } from "../sources/controlPlaneFiles";
import { usersArgumentsOf } from "./arguments";
import {
  argumentControls,
  kubeletControls,
  otherControls,
  type Component,
  type Control,
} from "./controls";
import { healthPaths, limitsAnonymousFrom } from "./files";
import { authenticationConflict } from "./withProfile";

/** A control with the path and the value of its setting. An undefined value is not checked. */
type ControlledValue = readonly [control: Control, path: string, value: unknown];

/** A weakened control. `cause` is the path of a setting, or a few words. `id` is the control's number, or its name if it has no number. */
interface Weakening {
  readonly cause: string;
  readonly id: string;
  readonly fix: string;
}

/**
 * A warning for each control of the hardened profile that the user's settings weaken. No warning contains a value or a file's text.
 *
 * @param secretFiles the entries of the secret `secretFiles` whose texts are known.
 */
export function weakenedControls(spec: Spec, secretFiles: ControlPlaneFiles): Objection[] {
  if (spec.profile !== "hardened") return [];
  const shared = weakeningsOf(spec, secretFiles);
  // Returns all weakenings on a node that has these overrides, including those of the shared settings.
  const weakeningsWith = (overrides: OwnSettings = {}): Weakening[] => {
    if (!hasEntries(overrides)) return [];
    // The overrides' `kubeletVersion` is left out, because the API server's controls must be checked with the cluster's version.
    const nodeSpec = specWithOverrides(spec, { ...overrides, kubeletVersion: undefined });
    return [...weakeningsOf(nodeSpec, secretFiles), ...rotationWeakenings(overrides)];
  };
  // Returns only the weakenings that the `settings` of the pool or host at `path` add to the shared and the `inherited` settings.
  const addedAt = (path: string, settings: OwnSettings, inherited?: OwnSettings): Weakening[] => {
    const reported = [...shared, ...weakeningsWith(inherited)];
    return weakeningsWith(settings)
      .filter((weakening) => !reported.some((other) => isDeepStrictEqual(weakening, other)))
      .map((weakening) => ({
        ...weakening,
        cause: pathInEntry(path, weakening.cause) ?? `${path}: ${weakening.cause}`,
      }));
  };
  const ofPools = poolEntriesOf(spec).flatMap(({ path, pool }) => addedAt(path, pool));
  const ofHosts = hostEntriesOf(spec).flatMap(({ path, host }) =>
    addedAt(path, ownSettingsOf(host), poolOf(spec, host)),
  );
  return [...shared, ...ofPools, ...ofHosts].map(({ cause, id, fix }) => {
    const control = /^\d/.test(id) ? `CIS ${id}` : id;
    return {
      problem: `${cause} weakens the hardened profile: ${control}.`,
      fix: `${fix}; see kubeadm-ha/docs/configure/hardening.md`,
    };
  });
}

/** Checks all controls against these settings. */
function weakeningsOf(spec: Spec, secretFiles: ControlPlaneFiles): Weakening[] {
  // Some controls look into the file that an argument names.
  const files = { ...spec.kubernetes.files, ...secretFiles };
  const controlledValues = [
    ...valuesInArguments(spec),
    ...valuesInKubelet(spec),
    ...otherControls.map((control): ControlledValue => [
      control,
      control.name,
      valueAt(spec, control.name) ?? undefined,
    ]),
  ];
  const unmet = controlledValues.filter(
    ([{ demand }, , value]) => value !== undefined && !demand.isMetBy(itemsOf(value), files),
  );
  return [
    ...unmet.map(([{ id, demand }, path]) => weakeningAt(path, id, `it must ${demand.text}`)),
    ...anonymousAccessWeakenings(spec),
    ...servingCertificateWeakenings(spec),
    ...monitoringWeakenings(spec),
    ...(spec.kubernetes.encryptSecrets === false
      ? [weakeningAt("kubernetes.encryptSecrets", "1.2.27", "it must not be false")]
      : []),
  ];
}

function weakeningAt(cause: string, id: string, fix: string): Weakening {
  return { cause, id, fix };
}

/** Splits a setting's value, or list of values, at commas: `Node,RBAC` gives two items, and `null` gives none. */
function itemsOf(value: unknown): readonly string[] {
  const values: readonly unknown[] = Array.isArray(value) ? value : [value ?? ""];
  return values
    .flatMap((entry) => String(entry).split(","))
    .map((item) => item.trim())
    .filter((item) => item !== "");
}

/** Pairs each control of a control plane argument with the user's values, or else with the profile's value. */
function valuesInArguments(spec: Spec): ControlledValue[] {
  // Before the minor version `limitsAnonymousFrom`, an API server does not start with the file that the control `authentication-config`
  // demands. The control is skipped then, and `anonymousAccessWeakenings` advises an upgrade.
  const canBeMet = ({ name }: Control): boolean =>
    name !== "authentication-config" || minorOf(spec.kubernetes.version) >= limitsAnonymousFrom;
  return Object.entries(argumentControls).flatMap(([component, controls]) => {
    const usersArguments = usersArgumentsOf(spec, component as Component);
    return controls.filter(canBeMet).map((control): ControlledValue => {
      const values = usersArguments
        .filter(([name]) => name === control.name)
        .map(([, value]) => value);
      if (values.length > 0)
        return [control, `kubernetes.cluster.${component}.extraArgs.${control.name}`, values];
      // The user has not set this argument, so the profile's value applies. That value can only fail the control if it names a file that
      // the user has replaced. So the warning names that file instead of a setting.
      const file = String(control.value).replace(`${controlPlaneFilesPath}/`, "");
      return [control, `${control.name} with your file ${file}`, control.value];
    });
  });
}

/** Pairs each control of the kubelet with the user's argument, which wins, or else with the key in the kubelet's configuration. */
function valuesInKubelet({ kubernetes }: Spec): ControlledValue[] {
  return kubeletControls.map(([control, argument = ""]): ControlledValue => {
    const overriding = kubernetes.kubeletArguments[argument];
    if (overriding !== undefined)
      return [control, `kubernetes.kubeletArguments.${argument}`, overriding];
    const value = valueAt(kubernetes.kubelet, control.name);
    // The user's `null` removes the profile's value, and is checked like any value. Where the profile sets none, `null` removes nothing,
    // and the default meets the control.
    const isDefault = value === null && control.value === undefined;
    return [control, `kubernetes.kubelet.${control.name}`, isDefault ? undefined : value];
  });
}

/**
 * Reports `rotateCertificates: null` in a node's own settings. There, unlike in the shared settings, `null` also removes the value that
 * kubeadm sets, so the kubelet's built-in default applies. That default meets every control except this one.
 */
function rotationWeakenings({ kubelet }: OwnSettings): Weakening[] {
  if (kubelet?.["rotateCertificates"] !== null) return [];
  return [weakeningAt("kubernetes.kubelet.rotateCertificates", "4.2.10", "it must be true")];
}

/** Warns of the settings with which the profile cannot limit anonymous access. */
function anonymousAccessWeakenings(spec: Spec): Weakening[] {
  if (minorOf(spec.kubernetes.version) < limitsAnonymousFrom) {
    const fix = `upgrade to 1.${limitsAnonymousFrom}, which can limit anonymous access to ${healthPaths.join(", ")}`;
    return [weakeningAt("kubernetes.version", "1.2.1", fix)];
  }
  const name = authenticationConflict(spec);
  if (name === undefined) return [];
  const fix =
    name === "anonymous-auth"
      ? "remove it, so that the profile can limit anonymous access"
      : "replace the arguments oidc-* by an authentication-config that also limits anonymous access";
  return [weakeningAt(`kubernetes.cluster.apiServer.extraArgs.${name}`, "1.2.1", fix)];
}

/** Warns if the API servers cannot verify the kubelets. Users who issue the kubelets' certificates can name their CA instead. */
function servingCertificateWeakenings(spec: Spec): Weakening[] {
  const hasOwnCa = usersArgumentsOf(spec, "apiServer").some(
    ([name]) => name === "kubelet-certificate-authority",
  );
  if (hasOwnCa || requestsServingCertificates(spec)) return [];
  const id = "1.2.5, 4.2.9";
  if (!spec.kubernetes.kubeletServingCertificates)
    return [weakeningAt("kubernetes.kubeletServingCertificates", id, "it must be true")];
  const fix = "remove it, or give the API servers the argument kubelet-certificate-authority";
  return [weakeningAt("The kubelet's own serverTLSBootstrap or tlsCertFile", id, fix)];
}

/** Warns of the components that `monitoring` makes listen on all addresses. That is each one for which the user has set no address. */
function monitoringWeakenings(spec: Spec): Weakening[] {
  if (spec.monitoring === undefined) return [];
  const listensOnAllAddresses = (component: Component): boolean =>
    !usersArgumentsOf(spec, component).some(([name]) => name === "bind-address");
  const ids: string[] = [];
  if (listensOnAllAddresses("controllerManager")) ids.push("1.3.7");
  if (listensOnAllAddresses("scheduler")) ids.push("1.4.2");
  if (!("metricsBindAddress" in spec.kubernetes.kubeProxy)) ids.push("4.3.1");
  const fix = "accept that these components serve their metrics on all addresses, or remove it";
  return ids.length === 0 ? [] : [weakeningAt("monitoring", ids.join(", "), fix)];
}
