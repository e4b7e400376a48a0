import { clusterStatus } from "../../../lab/pulumi";
import { eventually } from "../support/eventually";
import { expectNoDrift } from "../support/hosts/drift";
import { kubernetes } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const nodes = ["cp1", "w1"];
const approver = "kubeadm-ha-approve-kubelets";

const switchedOff = kubernetes({ kubeletServingCertificates: false });

beforeAll(async () => {
  // The journal must show no earlier approval.
  await pair.removeHosts();
  await pair.ensureCluster(switchedOff);
});

/** The serial number of the certificate that a kubelet shows. @throws unless it is of the cluster's CA, and for the node's address. */
function verifiedSerial(node: string): Promise<string> {
  const address = pair.addressOf(node);
  const verified = `-CAfile /etc/kubernetes/pki/ca.crt -verify_ip ${address} -verify_return_error`;
  return pair.outputOf(
    "cp1",
    `openssl s_client -connect ${address}:10250 ${verified} </dev/null | openssl x509 -noout -serial`,
  );
}

async function apiServerVerifies(): Promise<boolean> {
  const running = await pair.outputOf("cp1", "ps -ww -o args= -C kube-apiserver");
  return running.includes("--kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt");
}

async function logsOn(node: string): Promise<string> {
  const pod = await pair.kubectl(
    `-n kube-system get pods -l k8s-app=kube-proxy --field-selector spec.nodeName=${node} -o name`,
  );
  return pair.kubectl(`-n kube-system logs ${pod}`);
}

it("switched on in a running cluster, kubelets get certificates of its CA before the API server demands them", async () => {
  await expect(verifiedSerial("w1")).rejects.toThrow(/self-signed|unable to get local issuer/);
  pair.writeStackFile();
  await pair.pulumiUp();

  for (const node of nodes) {
    expect(await verifiedSerial(node)).toMatch(/^serial=/);
    expect(await logsOn(node)).not.toBe("");
  }
  expect(await apiServerVerifies()).toBe(true);
  const journal = await pair.outputOf("cp1", "journalctl -t kubeadm-ha -o cat --no-pager");
  expect(journal.match(/(?<=approved \S+ of ).*|restarting with new settings.*/g)).toEqual([
    "system:node:cp1",
    "system:node:w1",
    "restarting with new settings: kube-apiserver",
  ]);
  await expectNoDrift(pair, ["lb", ...nodes]);
  await eventually(60, async () => {
    expect(await clusterStatus(pair.lab)).toMatchObject({ code: 0 });
  });
});

it("a kubelet's request for a name of the API is not approved, and says why", async () => {
  await pair.outputOf(
    "w1",
    `request=$(openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /dev/null \\
      -subj /O=system:nodes/CN=system:node:w1 -addext subjectAltName=DNS:w1,DNS:kubernetes | base64 -w0)
    kubectl --kubeconfig /etc/kubernetes/kubelet.conf --cache-dir= create -f - <<EOF
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: { name: foreign }
spec: { request: $request, signerName: kubernetes.io/kubelet-serving, usages: [digital signature, server auth] }
EOF`,
  );
  await eventually(60, async () => {
    expect(await pair.kubectl("describe csr foreign")).toMatch(
      /not-approved=it asks for DNS:w1, DNS:kubernetes, and the stack has only w1 and [^]*Status:\s+Pending/,
    );
  });
});

it("a kubelet gets a new certificate without Pulumi, and the timer brings back an approver that has ended", async () => {
  const former = await verifiedSerial("w1");
  await pair.outputOf("cp1", `systemctl stop ${approver}.service`);
  await pair.outputOf("w1", "rm /var/lib/kubelet/pki/kubelet-server-*; systemctl restart kubelet");

  await eventually(180, async () => {
    expect(await verifiedSerial("w1")).not.toBe(former);
    expect(await logsOn("w1")).not.toBe("");
  });
  expect(await pair.kubectl("get csr foreign --no-headers")).toMatch(/Pending$/);
  await pair.kubectl("delete csr foreign");
});

it("switched off, logs still work, and the approver is gone", async () => {
  pair.writeStackFile(switchedOff);
  await pair.pulumiUp();

  expect(await apiServerVerifies()).toBe(false);
  for (const node of nodes) {
    await expect(verifiedSerial(node)).rejects.toThrow(/self-signed|unable to get local issuer/);
    expect(await logsOn(node)).not.toBe("");
  }
  expect(await pair.outputOf("cp1", "systemctl list-units --all 'kubeadm-ha-*'")).not.toContain(
    approver,
  );
  await expectNoDrift(pair, ["lb", ...nodes]);
});
