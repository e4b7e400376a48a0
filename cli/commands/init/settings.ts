import { z } from "zod";

import { isKubernetesNode, type Role } from "../../../config/facts/topology";
import { kubernetes } from "../../../config/schema/kubernetes";
import { cidr, hostOrAddress, machineAddress } from "../../../config/schema/values";
import type { Tree } from "../../../config/tree";
import { networkIn } from "../../shared/setup/facts";
import { commonLogin, withAccess } from "../../shared/setup/loginSettings";
import type { Overrides } from "../../shared/setup/overrides";
import type { Survey } from "../../shared/setup/survey";
import { proposesContainerdIo } from "./containerd";
import { ipv6AddressFor, randomIpv6Subnets } from "./dualStack";
import { addressOf, namesOf } from "./identity";
import { freeSubnets } from "./networks";
import { podNetworkFor } from "./podNetwork";

/** The load balancer's port on the control planes, where the API servers have 6443. */
const sharedPort = 8443;

/** The settings of the new stack file, before validation: what `init` proposes for the hosts, with the user's choices over it. */
export function settingsOf(
  { hosts, access }: Survey,
  overrides: Overrides,
  isDualStack = false,
): Tree {
  const virtualIp = overrides.get("loadBalancer.virtualIp", machineAddress);
  const names = namesOf(hosts);
  const entriesOf = (role: Role): Tree[] =>
    hosts.flatMap((host, i) => {
      if (host.role !== role) return [];
      const schedulable = host.schedulable === true && { schedulable: true };
      const ipv6Address = isDualStack && isKubernetesNode(role) && ipv6AddressFor(host, overrides);
      return {
        name: names[i],
        address: addressOf(host, virtualIp),
        ...(ipv6Address && { ipv6Address }),
        ...schedulable,
        ssh: host.login,
      };
    });
  const [balancers, members] = [entriesOf("load-balancer"), entriesOf("etcd")];
  const kind = overrides.get("loadBalancer.kind", z.string());
  const place =
    kind === "existing" || kind === "none" ? {} : { onControlPlanes: true, port: sharedPort };
  const endpoints = ["endpoint", "loadBalancer.endpoint", "loadBalancer.virtualIp"].flatMap(
    (path) => networkIn(overrides.get(path, hostOrAddress) ?? ""),
  );
  const subnets = freeSubnets(
    [...hosts.flatMap(({ facts }) => facts.networks), ...endpoints],
    hosts.length,
    {
      podSubnet: overrides.get("network.podSubnet", cidr),
      serviceSubnet: overrides.get("network.serviceSubnet", cidr),
    },
  );
  const version = overrides.get("kubernetes.version", kubernetes.shape.version);
  const hasContainerdIo = version !== undefined && proposesContainerdIo(hosts, version, overrides);
  const proposed = {
    kubernetes: { version, kubeletServingCertificates: true },
    ...(hasContainerdIo && { containerd: { package: "containerd.io" } }),
    ssh: commonLogin(hosts.map(({ login }) => login)),
    loadBalancer: { kind: "haproxy", ...(balancers.length > 0 ? { hosts: balancers } : place) },
    ...(members.length > 0 && { etcd: { topology: "external", hosts: members } }),
    controlPlanes: entriesOf("control-plane"),
    workers: entriesOf("worker"),
    network: {
      ...subnets,
      ...(isDualStack && { ipv6: randomIpv6Subnets() }),
      cni: { plugin: podNetworkFor(hosts, overrides) },
    },
  };
  return withAccess(overrides.applyTo(proposed), access);
}
