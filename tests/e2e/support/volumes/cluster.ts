// The cluster of the scenarios about volumes, and the PostgreSQL of examples/velero in it.
import { readFileSync } from "node:fs";
import path from "node:path";

import { postgresqlImage } from "../../../../lab/build/recipes/cloudNativePg";
import { checkout } from "../../../../lab/lab";
import type { Database } from "../applications/psql";
import { hardened } from "../cluster/hardening";
import { small } from "../suite/smallCluster";
import type { Edit } from "../suite/stackFile";

export const volumesDirectory = "/var/lib/local-storage";

/** A hardened cluster with the firewall and local storage. */
export const withVolumes: Edit = (stack) => {
  hardened(stack);
  stack.config["kubeadm-ha:firewall"] = { enabled: true };
  stack.config["kubeadm-ha:localStorage"] = { enabled: true };
};

/** The example's manifest with the lab's image of PostgreSQL, whose user has another id. */
export function postgresExample(): string {
  return readFileSync(path.join(checkout, "examples/velero/postgres.yaml"), "utf8")
    .replace("docker.io/library/postgres:17", `registry.lab/${postgresqlImage}`)
    .replaceAll(": 999", ": 26");
}

/** Opens the example's database to this machine, through the control plane node. */
export async function openPostgres(): Promise<Database> {
  const port = 30432;
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "postgres-nodes", namespace: "shop" },
    spec: {
      type: "NodePort",
      selector: { app: "postgres" },
      ports: [{ port: 5432, nodePort: port }],
    },
  };
  await small.kubectl("apply -f -", { input: JSON.stringify(service) });
  const password = await small.kubectl("-n shop get secret postgres -o jsonpath={.data.password}");
  const addresses = [small.addressOf("cp1")];
  return { addresses, port, name: "app", user: "postgres", password: atob(password) };
}

/** The node of the only pod with a label. */
export function nodeOf(app: string): Promise<string> {
  return small.kubectl(`-n shop get pods -l app=${app} -o jsonpath={..spec.nodeName}`);
}

/** The directories on a node, also the hidden ones, with `pvc` in place of each volume's name. */
export async function directoriesOn(node: string): Promise<string[]> {
  const names = await small.outputOf(node, `ls -A ${volumesDirectory} 2>/dev/null || true`);
  return names
    .replaceAll(/pvc-[0-9a-f-]{36}/g, "pvc")
    .split("\n")
    .filter(Boolean)
    .sort();
}
