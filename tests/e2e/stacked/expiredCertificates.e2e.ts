import { eventually } from "../support/eventually";
import { repair } from "../support/faults/repair";
import { reboot } from "../support/faults/machines";
import { controlPlanes, stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const { healthy, nodeReady } = stackedCluster(stacked);

beforeAll(async () => {
  await stacked.ensureCluster();
  await healthy();
});

const kubeletCertificate = "/var/lib/kubelet/pki/kubelet-client-current.pem";

/** Gives a node's kubelet a certificate that is valid for 20 s. */
async function expireKubelet(name: string): Promise<void> {
  const issue = `kubeadm kubeconfig user --client-name system:node:${name} --org system:nodes --validity-period 20s`;
  const parts = `.users[0].user | (."client-certificate-data", ."client-key-data") | @base64d`;
  const pem = await stacked.outputOf(
    "cp1",
    `${issue} 2>/dev/null >/tmp/kubeconfig && kubectl --kubeconfig /tmp/kubeconfig config view --raw -o json | jq -r '${parts}'; rm /tmp/kubeconfig`,
  );
  await stacked.outputOf(name, `cat >${kubeletCertificate}`, pem);
}

/** Gives a control plane certificates that are valid for 20 s, and lets its timer miss a run. */
async function expireControlPlane(name: string): Promise<void> {
  const version = await stacked.outputOf(name, "kubeadm version -o short");
  const settings = { apiVersion: "kubeadm.k8s.io/v1beta4", kind: "ClusterConfiguration" };
  const config = { ...settings, kubernetesVersion: version, certificateValidityPeriod: "20s" };
  await stacked.outputOf(
    name,
    `cat >/tmp/kubeadm.yaml; kubeadm certs renew all --config /tmp/kubeadm.yaml; rm /tmp/kubeadm.yaml
    touch -d '40 days ago' /var/lib/systemd/timers/stamp-kubeadm-ha-renew-certificates.timer`,
    JSON.stringify(config),
  );
}

it("a cluster that was off for months starts by itself, and lets a worker join again", async () => {
  for (const name of [...controlPlanes, "w1"]) await expireKubelet(name);
  await Promise.all(controlPlanes.map(expireControlPlane));
  await eventually(60, () =>
    stacked.outputOf(
      "cp3",
      "! openssl x509 -noout -checkend 0 -in /etc/kubernetes/pki/apiserver.crt",
    ),
  );
  await reboot(stacked, ["lb", ...controlPlanes, "w1"]);
  const begin = Date.now();
  for (const name of controlPlanes) await nodeReady(name, { seconds: 300 });
  console.log(`Ready after ${((Date.now() - begin) / 1000).toFixed(1)} s`);
  await eventually(120, async () => {
    const status = await stacked.kubectl("get node w1 --no-headers");
    if (!status.includes("NotReady")) throw new Error(`w1 must not be Ready: ${status}`);
  });
  expect(await repair(stacked, ["w1", "--yes"])).toMatchObject({
    state: "repaired",
    findings: [{ part: "kubelet", code: "credential" }],
  });
  await healthy();
});
