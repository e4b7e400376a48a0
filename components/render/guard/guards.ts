// The programs of the guards, which keep a client away from its sick servers (docs/develop/design.md#the-guards).
import { apiServerPort, etcdPorts } from "../../../config/facts/ports";
import { endpointText, externalEtcdFiles } from "../../../config/facts/topology";
import type { ExternalEtcdSpec, HostAddress, Spec } from "../../../config/schema/spec";
import { guardProgram } from "../../programs/bundle";
import { hostLines } from "../../text/records";
import { apiHealthCheck, haproxyCaFile } from "../loadBalancer/haproxy";

/** Builds the guard that keeps a control plane node's API server away from the sick members of an external etcd. */
export function etcdGuard(spec: Spec, etcd: ExternalEtcdSpec, node: HostAddress): string {
  const { caFile, certFile, keyFile } = externalEtcdFiles;
  return guardProgram({
    GUARD: "etcd",
    CLIENT_USER: "root",
    SERVERS: sortedLines(etcd.hosts),
    PORT: String(etcdPorts.clients),
    // This path needs a leader and a linearizable read. An alarm concerns all members, so it is no reason to prefer one.
    HEALTH_PATH: "/health?exclude=NOSPACE&exclude=CORRUPT",
    TLS_OPTIONS: `--cacert ${caFile} --cert ${certFile} --key ${keyFile}`,
    // A longer election timeout shows that the user expects slower answers.
    TIMEOUT: String(Math.ceil(etcd.electionTimeoutMs / 1000)),
    FALL: "2",
    HOLD_FILE: "/run/kubeadm-ha/held-etcd-member",
    OWN_NAME: node.name,
    OWN_ADDRESS: node.address,
    ENDPOINT: endpointText(spec),
    API_CA: "/etc/kubernetes/pki/ca.crt",
  });
}

/** Builds the guard that keeps nginx away from sick API servers. It asks what HAProxy would ask. */
export function apiGuard({ controlPlanes, etcd }: Spec): string {
  return guardProgram({
    GUARD: "api",
    CLIENT_USER: "www-data",
    SERVERS: sortedLines(controlPlanes),
    PORT: String(apiServerPort),
    HEALTH_PATH: apiHealthCheck(etcd.topology).path,
    TLS_OPTIONS: `--cacert ${haproxyCaFile}`,
    // HAProxy waits longer with stacked etcd, to sit out an election. A guard takes nothing out while all servers wait.
    TIMEOUT: "1",
    FALL: "3",
  });
}

/** Another order in the stack file must not restart a guard. */
function sortedLines(hosts: readonly HostAddress[]): string {
  return hostLines(hosts.toSorted((first, second) => first.name.localeCompare(second.name, "en")));
}
