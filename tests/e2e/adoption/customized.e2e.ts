import { randomBytes } from "node:crypto";

import { versions } from "../../../lab/build/versions";
import { readStack } from "../../../lab/stack";
import { issue } from "../../support/companyPki";
import { Adoption } from "../support/adoption/adoption";
import { awaitApiServers, buildByHand, runOn } from "../support/adoption/byHand";
import { downloadEtcd, file, unit } from "../support/adoption/etcdByHand";
import { eventually } from "../support/eventually";
import { deploy } from "../support/restore/workload";
import { suite } from "../support/suite/suites";
import { expectKubeadmContent } from "../support/upgrade";

const cluster = suite("special");
const adoption = new Adoption(cluster);
const { stack } = adoption;

const password = "open-sesame";
const encryptionKey = randomBytes(32).toString("base64");
const etcdctl = "etcdctl --endpoints http://127.0.0.1:12379";
const endpoint = (): string => `https://${cluster.addressOf("cp1")}:2379`;
const list = (values: Record<string, string>): object[] =>
  Object.entries(values).map(([name, value]) => ({ name, value }));
const volume = (name: string, path: string): object => ({
  name,
  hostPath: path,
  mountPath: path,
  pathType: "DirectoryOrCreate",
});

/** An etcd on the control plane, and the files of an API server that audits and encrypts. */
async function prepareControlPlane(): Promise<void> {
  const by = issue("/CN=company etcd");
  const extensions = `subjectAltName=IP:${cluster.addressOf("cp1")}\nextendedKeyUsage=serverAuth,clientAuth`;
  const { certificate, key } = issue("/CN=etcd", { by, extensions });
  const start = `ExecStart=/usr/local/bin/etcd --data-dir /var/lib/etcd --listen-client-urls ${endpoint()},http://127.0.0.1:12379 \\
  --advertise-client-urls ${endpoint()} --cert-file /etc/etcd/etcd.crt --key-file /etc/etcd/etcd.key \\
  --client-cert-auth --trusted-ca-file /etc/etcd/ca.crt`;
  const encryption = {
    ...{ apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration" },
    resources: [
      {
        resources: ["secrets"],
        providers: [{ aescbc: { keys: [{ name: "mine", secret: encryptionKey }] } }],
      },
    ],
  };
  const rules = [{ level: "Metadata", resources: [{ group: "", resources: ["secrets"] }] }];
  const policy = { apiVersion: "audit.k8s.io/v1", kind: "Policy", rules };
  const script = [
    downloadEtcd(versions.etcd),
    file("/etc/etcd/ca.crt", by.certificate),
    file("/etc/etcd/etcd.crt", certificate),
    file("/etc/etcd/etcd.key", key),
    file("/etc/systemd/system/etcd.service", unit(start)),
    file("/srv/api/encryption.json", JSON.stringify(encryption)),
    file("/srv/api/audit.json", JSON.stringify(policy)),
    "systemctl enable --now etcd",
  ];
  await runOn(cluster, "cp1", script.join("\n"));
}

/** The API server's requests become a patch. No setting expresses the variable of kube-proxy. */
async function editByHand(): Promise<void> {
  const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
  const edit = `sed 's/cpu: 250m/cpu: 321m/' ${manifest} >/root/edited && mv /root/edited ${manifest}`;
  await cluster.kubectl("-n kube-system set env daemonset/kube-proxy GOGC=50");
  await cluster.outputOf("cp1", edit);
  await eventually(180, async () => {
    await awaitApiServers(cluster);
    expect(await cpuOfApiServer()).toBe("321m");
    await cluster.kubectl("wait --for=condition=Ready --timeout=5s -A pods,nodes --all");
  });
}

const cpuOfApiServer = (): Promise<string> =>
  cluster.kubectl(
    "-n kube-system get pod kube-apiserver-cp1 -o 'jsonpath={.spec.containers[0].resources.requests.cpu}'",
  );

/** What a restart of etcd or of a workload would change. */
const running = (): Promise<string[]> =>
  Promise.all([
    cluster.outputOf("cp1", "systemctl show -p InvocationID etcd"),
    cluster.kubectl("get pods -l app=web -o 'jsonpath={..containerID}'"),
  ]);

const createSecret = (name: string): Promise<string> =>
  cluster.kubectl(`create secret generic ${name} --from-literal=password=${password}`);

let before: string[];

beforeAll(async () => {
  cluster.writeStackFile(({ config }) => {
    config["kubeadm-ha:controlPlanes"].splice(1);
    config["kubeadm-ha:workers"].splice(1);
  });
  await cluster.freshHosts();
  const access = { caFile: "/etc/etcd/ca.crt", certFile: "/etc/etcd/etcd.crt" };
  const configuration = {
    etcd: { external: { endpoints: [endpoint()], ...access, keyFile: "/etc/etcd/etcd.key" } },
    apiServer: {
      extraArgs: list({
        "encryption-provider-config": "/srv/api/encryption.json",
        "audit-policy-file": "/srv/api/audit.json",
        "audit-log-path": "/var/log/api/audit.log",
      }),
      extraVolumes: [volume("settings", "/srv/api"), volume("log", "/var/log/api")],
    },
  };
  await Promise.all([
    buildByHand(cluster, { cluster: configuration, beforeInit: prepareControlPlane }),
    adoption.project.install(),
  ]);
  await Promise.all([deploy(cluster, "web"), createSecret("before")]);
  await editByHand();
  before = await running();
});

afterAll(() => adoption.remove());

describe("kubeadm-ha adopt", () => {
  it("stops at a loss, and says why etcd stays the user's", async () => {
    const { code, stdout, stderr } = await adoption.adopt();
    console.log(`${stdout}${stderr}`);
    expect([code, stderr]).toEqual([1, expect.stringContaining("--accept-losses")]);
    expect(stdout).toMatch(/you still manage etcd[^]*Losses[^]*DaemonSet kube-proxy/);
    expect(() => adoption.stackFile()).toThrow();
  });

  it("keeps an accepted loss as a comment, another way to a host, and no key as text", async () => {
    const port = readStack(cluster.lab).hosts.find(({ name }) => name === "w1")?.port;
    const flags = ["--accept-losses", "--ssh", `w1=admin@127.0.0.1:${port}`];
    const { code, stdout, stderr } = await adoption.adopt(...flags);
    expect([code, code === 0 ? "" : `${stdout}${stderr}`]).toEqual([0, ""]);
    const text = adoption.stackFile();
    console.log(text.replace(/(secure: ).*/g, "$1…"));
    expect(text).toMatch(/#.*DaemonSet kube-proxy/);
    expect(stdout).toMatch(/safe defaults.*\n.*firewall.*\n.*ServingCertificates.*\n.*Reserved/);
    for (const part of ["topology: existing", "cpu: 321m", `port: ${port}`])
      expect(text).toContain(part);
    for (const part of ["PRIVATE KEY", encryptionKey]) expect(text).not.toContain(part);
  });
});

describe("the takeover", () => {
  it("restarts neither etcd nor a workload, and saves a snapshot", async () => {
    await stack.pulumiUp();
    expect(await running()).toEqual(before);
    const snapshot = "/var/lib/kubeadm-ha/before-adoption/etcd.db";
    await cluster.outputOf("cp1", `etcdutl snapshot status ${snapshot}`);
  });

  it("turns no safe default on", async () => {
    const added =
      "ls /etc/kubeadm-ha-firewall.nft; grep -E 'serverTLSBootstrap|systemReserved' /var/lib/kubelet/config.yaml";
    for (const host of ["cp1", "w1"]) expect((await cluster.onHost(host, added)).stdout).toBe("");
    const apiServer = await cluster.outputOf("cp1", "ps -o args= -C kube-apiserver");
    expect(apiServer).not.toContain("--kubelet-certificate-authority");
  });

  it("keeps the patch, the encryption and the audit log, without the former files", async () => {
    await cluster.outputOf("cp1", "rm /srv/api/* && pkill -KILL -x kube-apiserver");
    await eventually(120, () => createSecret("after"));
    expect(await cpuOfApiServer()).toBe("321m");
    const old = "get secret before -o 'go-template={{ .data.password | base64decode }}'";
    expect(await cluster.kubectl(old)).toBe(password);
    const stored = `${etcdctl} get --print-value-only /registry/secrets/default/after | head -c 24`;
    expect(await cluster.outputOf("cp1", stored)).toContain("k8s:enc:aescbc:v1:mine:");
    await cluster.outputOf("cp1", `grep -q '"name":"after"' /var/log/api/audit.log`);
  });

  it("leaves nothing to do", async () => {
    await stack.pulumiPreview(["--expect-no-changes"]);
    await eventually(90, () => adoption.expectContent());
  });
});

it("a worker that leaves the stack file is removed and cleaned", async () => {
  await adoption.config("rm", "--path", "adopt");
  await adoption.config("rm", "--path", "workers[0]");
  await stack.pulumiUp();
  expect(await cluster.kubectl("get nodes -o name")).toBe("node/cp1");
  const left =
    "find /etc/kubernetes /etc/cni/net.d /var/lib/kubeadm-ha -type f 2>/dev/null; pgrep -x kubelet";
  expect((await cluster.onHost("w1", left)).stdout).toBe("");
});

it("after a release, the cluster runs and kubeadm is content", async () => {
  const { code, stdout, stderr } = await adoption.kubeadmHa("release", "--yes");
  expect([code, code === 0 ? "" : `${stdout}${stderr}`]).toEqual([0, ""]);
  await expectKubeadmContent(cluster, readStack(cluster.lab).kubernetes ?? "");
  expect((await running())[0]).toBe(before[0]);
});
