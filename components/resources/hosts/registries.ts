// Registers the steps of the setting `registries`, which gives containerd mirrors, CAs and logins. They run before a node's step `prepare`,
// because that step pulls images. `prepare` also installs kubeadm-ha's scripts, so these earlier steps send their own scripts along.
// The parameters have passwords, so the whole input of these steps is secret.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { adoptionDigestOf, isKubernetesNode } from "../../../config/facts/topology";
import { runStep, type StepOptions } from "../../engine/command";
import { proxyExceptions } from "../../render/hosts/preparation";
import {
  fileLines,
  registryFiles,
  serverLines,
  type Registries,
} from "../../render/hosts/registries";
import { hasStep, type HostArgs } from "./hostArgs";
import type { Machine } from "./machine";

/**
 * Whether a host has the step `configure-registries`. Once Pulumi's state has the step (`hasStep`), it stays even without the setting,
 * because it must then remove its files from the node.
 */
export function hasRegistries(resourceName: string, args: HostArgs): boolean {
  const { role, config } = args;
  const isWanted = config.spec.registries.length > 0;
  return isKubernetesNode(role) && (isWanted || hasStep(args, resourceName, "registries"));
}

/** Tests the CAs and the logins from a node, and changes nothing. Returns `undefined` without the setting, or if the host is no node. */
export function checkRegistries(machine: Machine): remote.Command | undefined {
  const { role, config } = machine.args;
  if (!isKubernetesNode(role) || config.spec.registries.length === 0) return undefined;
  return runStep(machine, "check-registries", {
    parameters: {
      SERVERS: registriesOf(config).apply(serverLines),
      PROXY_EXCEPTIONS: proxyExceptions(config.spec).join(","),
    },
    parent: machine,
    dependsOn: [machine.preflight],
    publicOutput: true,
    secret: true,
  });
}

/** Gives a node the mirrors, the CAs and the logins. Returns `undefined` for a host without the step: see {@link hasRegistries}. */
export function configureRegistries(
  machine: Machine,
  options: StepOptions,
): remote.Command | undefined {
  const { resourceName, args } = machine;
  if (!hasRegistries(resourceName, args)) return undefined;
  return runStep(machine, "configure-registries", {
    parameters: {
      ROLE: args.role,
      CLUSTER_ID: args.clusterId,
      FILES: registryFilesOf(args.config),
      ADOPT: adoptionDigestOf(args.config.spec, args.host.name),
    },
    ...options,
    secret: true,
  });
}

/** Returns the files for containerd that `configure-registries` writes, encoded as that step's parameter `FILES`. The result is secret. */
export function registryFilesOf(config: ClusterConfig): pulumi.Output<string> {
  return registriesOf(config).apply((registries) => fileLines(registryFiles(registries)));
}

function registriesOf(config: ClusterConfig): pulumi.Output<Registries> {
  const { registries, mirror } = config.spec;
  const cas = config.registryCas;
  return config.registryPasswords.apply((passwords) => ({ registries, mirror, cas, passwords }));
}
