// What every new cluster has without being asked.
import { eventually } from "../eventually";
import { snapshotOn } from "../restore/backup";
import type { Suite } from "../suite/suite";
import { expectNoSecretsFor, tokensOn } from "../trust/tokens";
import { addStranger, expectClosedToStranger } from "./firewall";
import { expectOwnJoinCredential } from "./joinCredential";

/** Expects that cp1's API server demands certificates of the cluster's CA from these nodes' kubelets, and that they reserve memory. */
export async function expectSafeKubelets(suite: Suite, nodes: readonly string[]): Promise<void> {
  expect(await suite.outputOf("cp1", "ps -ww -o args= -C kube-apiserver")).toContain(
    "--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt",
  );
  for (const node of nodes) {
    const path = `/api/v1/nodes/${node}/proxy/configz`;
    const printed = await suite.kubectl(
      `--server https://${suite.addressOf("cp1")}:6443 get --raw ${path}`,
    );
    expect(JSON.parse(printed).kubeletconfig.systemReserved).toEqual({ memory: "384Mi" });
  }
}

/** Expects that a new snapshot has a ConfigMap's value, and not a Secret's. */
async function expectNoSecretInSnapshots(suite: Suite): Promise<void> {
  await suite.kubectl("create configmap in-snapshot --from-literal=value=kept-in-the-open");
  await suite.kubectl("create secret generic in-snapshot --from-literal=value=kept-out-of-sight");
  await snapshotOn(suite, "cp1");
  const found = await suite.outputOf(
    "cp1",
    "grep -ahoE 'kept-(in-the-open|out-of-sight)' /var/lib/kubeadm-ha/snapshots/*.db | sort -u",
  );
  expect(found).toBe("kept-in-the-open");
  await suite.kubectl("delete configmap,secret in-snapshot");
}

/**
 * Expects the safe defaults in a cluster with `ingress`, the control plane node cp1 and the worker w1.
 *
 * @param state as for {@link expectOwnJoinCredential}.
 */
export async function expectSafeDefaults(suite: Suite, state?: string): Promise<void> {
  await expectSafeKubelets(suite, ["cp1", "w1"]);
  await expectNoSecretInSnapshots(suite);
  await eventually(120, async () =>
    expect(await tokensOn(suite, ["cp1"])).toContain("kube-system/traefik"),
  );
  await expectNoSecretsFor(suite, ["w1"]);
  await expectOwnJoinCredential(suite, state);
  await addStranger(suite);
  await expectClosedToStranger(suite);
  await suite.removeSurplus();
}
