import { z } from "zod";

import { isTree, merge, type Tree } from "../../components/text/merge";
import type { Role } from "../../config/facts/topology";
import { valueAt } from "../../config/schema/fragments/tree";
import { cidr, hostOrAddress, machineAddress } from "../../config/schema/values";
import { networkIn } from "./facts";
import { addressOf, namesOf } from "./identity";
import { freeSubnets } from "./networks";
import type { Overrides } from "./overrides";
import { unfitForCilium } from "./podNetwork";
import type { Survey } from "./survey";

/** The load balancer's port on the control planes, where the API servers have 6443. */
const sharedPort = 8443;

/** The settings of the new stack file, before validation: what `init` proposes for the hosts, with the user's choices over it. */
export function settingsOf({ hosts, access }: Survey, overrides: Overrides): Tree {
  const virtualIp = overrides.get("loadBalancer.virtualIp", machineAddress);
  const names = namesOf(hosts);
  const entriesOf = (role: Role): Tree[] =>
    hosts.flatMap((host, i) => {
      if (host.role !== role) return [];
      const schedulable = host.schedulable === true && { schedulable: true };
      return {
        name: names[i],
        address: addressOf(host, virtualIp),
        ...schedulable,
        ssh: host.login,
      };
    });
  const [balancers, members] = [entriesOf("load-balancer"), entriesOf("etcd")];
  const isExisting = overrides.get("loadBalancer.kind", z.string()) === "existing";
  const place = isExisting ? {} : { onControlPlanes: true, port: sharedPort };
  const endpoints = ["endpoint", "loadBalancer.endpoint", "loadBalancer.virtualIp"].flatMap(
    (path) => networkIn(overrides.get(path, hostOrAddress) ?? ""),
  );
  const port = commonest(hosts.map(({ login }) => login.port));
  const subnets = freeSubnets(
    [...hosts.flatMap(({ facts }) => facts.networks), ...endpoints],
    hosts.length,
    {
      podSubnet: overrides.get("network.podSubnet", cidr),
      serviceSubnet: overrides.get("network.serviceSubnet", cidr),
    },
  );
  const proposed = {
    kubernetes: {
      version: overrides.get("kubernetes.version", z.string()),
      kubeletServingCertificates: true,
    },
    ssh: { user: commonest(hosts.map(({ login }) => login.user)), ...(port !== 22 && { port }) },
    loadBalancer: { kind: "haproxy", ...(balancers.length > 0 ? { hosts: balancers } : place) },
    ...(members.length > 0 && { etcd: { topology: "external", hosts: members } }),
    controlPlanes: entriesOf("control-plane"),
    workers: entriesOf("worker"),
    network: {
      ...subnets,
      cni: { plugin: unfitForCilium(hosts).length > 0 ? "flannel" : "cilium" },
    },
  };
  const { keyFile, bastion } = access;
  const ssh = {
    privateKeyFile: keyFile ?? null,
    agent: keyFile === undefined ? true : null,
    bastion: bastion ?? null,
  };
  return withShortLogins(merge(overrides.applyTo(proposed), { ssh }));
}

/** Hosts often differ in the port only; then none is more common than 22. */
function commonest<T extends string | number>(values: readonly T[]): T | 22 | undefined {
  const count = (value: T): number => values.filter((other) => other === value).length;
  const [first] = [...new Set(values)].sort((one, other) => count(other) - count(one));
  return typeof first === "number" && values.length > 1 && count(first) === 1 ? 22 : first;
}

/** Removes from each host's `ssh` what it has by default. That is only known after the user's changes. */
function withShortLogins(settings: Tree): Tree {
  const defaults = {
    user: valueAt(settings, "ssh.user"),
    port: valueAt(settings, "ssh.port") ?? 22,
  };
  const short = (entry: unknown): unknown => {
    if (!isTree(entry) || !isTree(entry["ssh"])) return entry;
    const implied: Tree = { ...defaults, host: entry["address"] };
    const own = Object.entries(entry["ssh"]).filter(([key, value]) => value !== implied[key]);
    return { ...entry, ssh: Object.fromEntries(own) };
  };
  const shortened = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(short);
    return isTree(value) && "hosts" in value
      ? { ...value, hosts: shortened(value["hosts"]) }
      : value;
  };
  return Object.fromEntries(
    Object.entries(settings).map(([key, value]) => [key, shortened(value)]),
  );
}
