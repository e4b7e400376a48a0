import { memberHealthPath } from "../../../config/facts/guards";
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
    // The guard resets the connections of this user's processes. The API server runs as root.
    CLIENT_USER: "root",
    PORT: String(etcdPorts.clients),
    HEALTH_PATH: memberHealthPath,
    TLS_OPTIONS: `--cacert ${caFile} --cert ${certFile} --key ${keyFile}`,
    // A check may take as many seconds as etcd's election timeout, which the user raises for slow machines or networks.
    TIMEOUT: String(Math.ceil(etcd.electionTimeoutMs / 1000)),
    // A member is taken out after this many failed checks in a row.
    FALL: "2",
    // A kubeadm-ha command can write a member's name into this file, so that the guard takes the member out for a while.
    HOLD_FILE: "/run/kubeadm-ha/held-etcd-member",
    // With the last four settings, the guard also takes this node's API server out if it has lost etcd while other API servers work.
    OWN_NAME: node.name,
    OWN_ADDRESS: node.address,
    ENDPOINT: endpointText(spec),
    API_CA: "/etc/kubernetes/pki/ca.crt",
  });
}
