import { dump } from "js-yaml";
import { minor as minorOf } from "semver";

import { argumentValues } from "../common/extraArgs";
import { listAt, valueAt, type Tree } from "../common/tree";
import type { Spec } from "../schema/spec";
import { controlPlaneFilesPath } from "../sources/controlPlaneFiles";
import { usersArgumentsOf, withArguments, type Arguments } from "./arguments";
import { argumentControls, kubeletControls, type Component } from "./controls";
import {
  auditDirectory,
  exemptNamespaces,
  limitsAnonymousFrom,
  profileFileContents,
  profileFiles,
} from "./files";

/**
 * Applies `profile: hardened`. It adds arguments of the control plane, settings of the kubelet, and files, wherever the user has set none.
 * The values come from controls.ts.
 */
export function withProfile<S extends Spec>(spec: S): S {
  if (spec.profile !== "hardened") return spec;
  const { kubernetes } = spec;
  const controls = kubeletControls.map(([control]) => control);
  const kubeletValues = controls.flatMap(({ name, value }) =>
    value === undefined ? [] : [[name, value] as const],
  );
  return {
    ...spec,
    kubernetes: {
      ...kubernetes,
      cluster: {
        ...kubernetes.cluster,
        apiServer: withAuditVolume(withAddedArguments(spec, "apiServer")),
        controllerManager: withAddedArguments(spec, "controllerManager"),
        scheduler: withAddedArguments(spec, "scheduler"),
      },
      kubelet: { ...Object.fromEntries(kubeletValues), ...kubernetes.kubelet },
      files: { ...addedFiles(spec), ...kubernetes.files },
    },
  };
}

/**
 * Returns the first of the user's API server arguments that conflicts with the profile's `authentication-config`, if any. The API server
 * would not start with both.
 */
export function authenticationConflict(spec: Spec): string | undefined {
  return usersArgumentsOf(spec, "apiServer")
    .map(([name]) => name)
    .find((name) => name === "anonymous-auth" || name.startsWith("oidc-"));
}

/** The namespaces that are exempt from Pod Security; `undefined` unless the profile's own file configures Pod Security. */
export function podSecurityExemptions(spec: Spec): readonly string[] | undefined {
  const { admission } = profileFiles;
  const addsAdmissionFile = spec.profile === "hardened" && admission in addedFiles(spec);
  // A file with the same name in `kubernetes.files` replaces the profile's file.
  const isReplaced = admission in spec.kubernetes.files;
  return addsAdmissionFile && !isReplaced ? exemptNamespaces(spec) : undefined;
}

/** Returns the profile's arguments for a component, without those that the user has set, and those that would stop the API server. */
function addedArguments(spec: Spec, component: Component): Arguments {
  const leftOut = usersArgumentsOf(spec, component).map(([name]) => name);
  // The profile's authentication file limits anonymous requests to the health paths, which older versions of Kubernetes cannot do.
  const isTooOld = minorOf(spec.kubernetes.version) < limitsAnonymousFrom;
  if (isTooOld || authenticationConflict(spec) !== undefined) leftOut.push("authentication-config");
  return Object.fromEntries(
    argumentControls[component].flatMap(({ name, value }) =>
      value === undefined || leftOut.includes(name) ? [] : [[name, String(value)]],
    ),
  );
}

/** Returns a component's section of kubeadm's ClusterConfiguration, with the profile's arguments added. */
function withAddedArguments(spec: Spec, component: Component): Tree {
  return withArguments(spec, component, addedArguments(spec, component));
}

/** Adds a volume for the profile's audit log directory, if the log goes there. A user who puts the log elsewhere must mount a volume. */
function withAuditVolume(apiServer: Tree): Tree {
  const paths = argumentValues(apiServer, "audit-log-path");
  if (!paths.some((path) => String(path).startsWith(`${auditDirectory}/`))) return apiServer;
  const volumes = listAt(apiServer, "extraVolumes");
  if (volumes.some((existing) => valueAt(existing, "mountPath") === auditDirectory))
    return apiServer;
  const volume = {
    name: "kubeadm-ha-audit",
    hostPath: auditDirectory,
    mountPath: auditDirectory,
    pathType: "DirectoryOrCreate",
  };
  return { ...apiServer, extraVolumes: [...volumes, volume] };
}

/** Returns the texts of the profile's files, by name. A file is left out unless one of the profile's added arguments refers to it. */
function addedFiles(spec: Spec): Arguments {
  const argumentTexts = Object.values(addedArguments(spec, "apiServer"));
  return Object.fromEntries(
    Object.entries(profileFileContents(spec))
      .filter(([name]) => argumentTexts.includes(`${controlPlaneFilesPath}/${name}`))
      .map(([name, content]) => [name, dump(content, { noRefs: true })]),
  );
}
