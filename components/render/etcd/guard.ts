import { etcdPorts } from "../../../config/facts/ports";
import { endpointText, externalEtcdFiles } from "../../../config/facts/topology";
import type { ExternalEtcdSpec, HostAddress, Spec } from "../../../config/schema/spec";
import { guardProgram } from "../../programs/bundle";

/**
 * Builds the guard for a control plane node: a program that checks an external etcd's members, and keeps the API server from unhealthy
 * ones.
 */
export function etcdGuard(spec: Spec, etcd: ExternalEtcdSpec, node: HostAddress): string {
  const { caFile, certFile, keyFile } = externalEtcdFiles;
  return guardProgram("guard", etcd.hosts, {
    GUARD: "etcd",
    CLIENT_USER: "root",
    PORT: String(etcdPorts.clients),
    // This path needs a leader and a linearizable read. An alarm concerns all members, so it is no reason to prefer one.
    // `/livez` would pass without a leader, `/readyz` would fail for the alarm CORRUPT, and early releases of etcd 3.5 have neither.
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
