import type { Description, Finding } from "../../cli/commands/adopt/description";
import { withControlPlaneFilesVolume } from "../../components/render/kubernetes/controlPlaneFiles";
import {
  encryptionArguments,
  encryptionConfiguration,
  encryptionKeyOf,
} from "../../components/render/kubernetes/encryption";
import { kubeletVerification } from "../../components/render/kubernetes/kubeadmCluster";
import { currentReleases, otherReleases } from "../../lab/build/versions";
import { buildReleasesFirst } from "../support/builtPrograms";
import { HandBuiltPlanes } from "../support/handBuiltPlanes";

const releases = [...otherReleases.filter(({ prebuilt }) => prebuilt), ...currentReleases];
const programsOf = buildReleasesFirst(releases);
const versions = releases.map(({ version }) => version);
const [oldest, newest] = ["1.30.3", "1.37.2"];
const three = ["cp1", "cp2", "cp3"];
const api = "kube-apiserver";

let planes: HandBuiltPlanes;
afterEach(() => planes.machine.remove());

function build(version: string, cluster?: object, names?: string[]): void {
  planes = new HandBuiltPlanes(programsOf(version), version, cluster, names);
}

function said({ findings }: Description, ...kinds: Finding["kind"][]): string[] {
  return findings
    .filter(({ kind }) => kinds.includes(kind))
    .map(({ hosts, problem }) => `[${hosts.join()}] ${problem}`);
}

const kubernetesOf = ({ settings }: Description): any => settings["kubernetes"];

it.each(versions)(
  "an untouched cluster of %s needs no settings but its kind of keys, and keeps its files",
  async (version) => {
    build(version);
    const everything = () =>
      planes.machine.run(["find", "/etc", "/run", "/root", "/tmp", "/var", "-type", "f,d"], "")
        .stdout;
    const before = everything();
    const description = await planes.describe();
    expect(everything()).toBe(before);
    expect(description.settings).toEqual(
      version === oldest ? {} : { kubernetes: { cluster: { encryptionAlgorithm: "RSA-2048" } } },
    );
    expect(description.entries).toEqual({});
    expect(said(description, "obstacle", "loss", "restart")).toEqual([
      "[cp1] kube-apiserver: it gets --shutdown-watch-termination-grace-period, with which it ends in seconds; with one control plane, the API is down meanwhile",
      "[cp1] etcd: it gets --initial-cluster-state=existing, so that it never starts a second cluster",
    ]);
  },
);

describe.each([oldest, newest])("with kubeadm %s", (version) => {
  it("shares what all control planes have, and gives the rest to their entries", async () => {
    build(version, {}, three);
    planes.flags(api, [
      "--event-ttl=2h",
      "--enable-admission-plugins=NodeRestriction",
      "--enable-admission-plugins=AlwaysPullImages",
    ]);
    planes.flags(api, ["--v=4"], ["cp2"]);
    planes.flags("kube-scheduler", ["--bind-address=0.0.0.0", "--brand-new"]);
    planes.flags(
      "etcd",
      [
        "--initial-cluster=cp1=https://192.168.1.11:2380,cp2=https://192.168.1.12:2380",
        "--initial-cluster-state=existing",
      ],
      ["cp2"],
    );
    planes.edit(
      "etcd",
      (container) => (container.resources.limits = { memory: "2048Mi", cpu: 0.5 }),
    );
    planes.edit("etcd", (_, pod) => (pod.metadata.annotations["example.com/disk"] = "ssd"), [
      "cp3",
    ]);
    const description = await planes.describe();
    const { cluster, patches, allowUnknownKeys } = kubernetesOf(description);
    expect(cluster.apiServer).toEqual({
      extraArgs: {
        "event-ttl": "2h",
        "enable-admission-plugins": "NodeRestriction,AlwaysPullImages",
      },
    });
    expect(cluster.scheduler).toEqual({
      extraArgs: { "bind-address": "0.0.0.0", "brand-new": "true" },
    });
    expect(allowUnknownKeys).toEqual(["kubernetes.cluster.scheduler.extraArgs.brand-new"]);
    expect(patches).toEqual({
      etcd: {
        spec: {
          containers: [{ name: "etcd", resources: { limits: { memory: "2048Mi", cpu: 0.5 } } }],
        },
      },
    });
    expect(description.entries).toEqual({
      cp2: { cluster: { apiServer: { extraArgs: { v: "4" } } } },
      cp3: { patches: { etcd: { metadata: { annotations: { "example.com/disk": "ssd" } } } } },
    });
    expect(said(description, "obstacle", "loss")).toEqual([]);
  });

  it("keeps a sidecar, variables, and what was removed", async () => {
    build(version);
    const sidecar = {
      name: "shipper",
      image: "example.com/shipper:1",
      volumeMounts: [{ name: "spool", mountPath: "/spool" }],
    };
    planes.edit(api, (container, pod) => {
      container.env = [
        { name: "HTTPS_PROXY", value: "http://proxy:3128" },
        { name: "EMPTY", value: "" },
      ];
      delete container.livenessProbe;
      container.startupProbe.initialDelaySeconds = 0;
      pod.spec.containers.push(sidecar);
      pod.spec.volumes.push({ name: "spool", emptyDir: {} });
    });
    const description = await planes.describe();
    const { cluster, patches } = kubernetesOf(description);
    expect(patches[api].spec).toMatchObject({
      containers: [{ name: api, livenessProbe: null }, sidecar],
      volumes: [{ name: "spool", emptyDir: {} }],
    });
    const variables =
      version === oldest ? patches[api].spec.containers[0].env : cluster.apiServer.extraEnvs;
    expect(variables).toContainEqual({ name: "HTTPS_PROXY", value: "http://proxy:3128" });
    expect(said(description, "obstacle", "loss")).toEqual([]);
  });

  it("moves the files that flags and other files name", async () => {
    build(version);
    const policy = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: Metadata }]\n";
    const key = encryptionKeyOf("generated");
    const encryption = encryptionConfiguration([key]);
    planes.write("/etc/kubernetes/audit.yaml", policy);
    planes.write("/etc/kubernetes/files/kubeadm-ha-encryption.yaml", encryption);
    planes.write(
      "/srv/admission/config.yaml",
      "kind: AdmissionConfiguration\nplugins:\n- name: Hook\n  path: hook.yaml # ours\n",
    );
    planes.write("/srv/admission/hook.yaml", "kubeConfigFile: /admission/hook.conf\n");
    planes.write("/srv/admission/hook.conf", "kind: Config\nusers: [{ user: { token: abc } }]\n");
    planes.mount(api, "policy", "/etc/kubernetes/audit.yaml", "File");
    planes.mount(api, "logs", "/var/log/audit", "Directory");
    planes.mount(api, "admission", "/srv/admission", "Directory", "/admission");
    planes.mount(api, "kubeadm-ha-files", "/etc/kubernetes/files", "Directory");
    planes.flags(api, [
      ...[
        "--audit-policy-file=/etc/kubernetes/audit.yaml",
        "--audit-log-path=/var/log/audit/api.log",
      ],
      "--admission-control-config-file=/admission/config.yaml",
      "--encryption-provider-config=/etc/kubernetes/files/kubeadm-ha-encryption.yaml",
    ]);
    const description = await planes.describe();
    const { cluster, files, patches } = kubernetesOf(description);
    expect(cluster.apiServer).toEqual({
      extraArgs: {
        "audit-policy-file": "/etc/kubernetes/files/audit.yaml",
        "audit-log-path": "/var/log/audit/api.log",
        "admission-control-config-file": "/etc/kubernetes/files/config.yaml",
      },
      extraVolumes: [
        {
          name: "logs",
          hostPath: "/var/log/audit",
          mountPath: "/var/log/audit",
          pathType: "DirectoryOrCreate",
        },
      ],
    });
    expect(files).toEqual({
      "audit.yaml": policy,
      "config.yaml":
        'kind: AdmissionConfiguration\nplugins:\n- name: Hook\n  path: "/etc/kubernetes/files/hook.yaml" # ours\n',
    });
    expect(description.secrets).toEqual({
      pki: { "encryption.key": key },
      secretFiles: {
        "hook.yaml": 'kubeConfigFile: "/etc/kubernetes/files/hook.conf"\n',
        "hook.conf": "kind: Config\nusers: [{ user: { token: abc } }]\n",
      },
    });
    expect(patches).toBeUndefined();
    expect(said(description, "obstacle", "loss")).toEqual([]);
  });

  it("keeps a stack's verification of kubelets and its key for Secrets, and restarts no API server", async () => {
    const key = encryptionKeyOf("generated");
    const args = {
      "shutdown-watch-termination-grace-period": "3s",
      ...kubeletVerification,
      ...encryptionArguments,
    };
    const asList = Object.entries(args).map(([name, value]) => ({ name, value }));
    const apiServer = { extraArgs: version === oldest ? args : asList };
    build(version, withControlPlaneFilesVolume({ apiServer }));
    planes.write(encryptionArguments["encryption-provider-config"], encryptionConfiguration([key]));
    const description = await planes.describe();
    expect(kubernetesOf(description).kubeletServingCertificates).toBe(true);
    expect(kubernetesOf(description).cluster?.apiServer).toBeUndefined();
    expect(description.secrets).toEqual({ pki: { "encryption.key": key } });
    // Only the etcd is as plain kubeadm leaves it.
    expect(said(description, "obstacle", "loss", "restart")).toEqual([
      expect.stringMatching(/^\[cp1\] kube-apiserver: its etcd restarts;/),
      expect.stringMatching(/^\[cp1\] etcd: /),
    ]);
  });

  it("names what it cannot keep, and never a secret's value", async () => {
    build(version);
    planes.flags(api, [
      "--anonymous-auth=false",
      "--service-account-issuer=https://b",
      "--service-account-issuer=https://a",
    ]);
    planes.edit(api, (container) => {
      container.command = container.command.filter(
        (one: string) => !one.startsWith("--requestheader-allowed-names"),
      );
      container.env = [{ name: "HTTPS_PROXY", value: "http://me:hunter2@proxy:3128" }];
      container.resourcez = { cpu: 1 };
    });
    planes.write("/etc/kubernetes/files/mine.txt", "mine");
    const description = await planes.describe();
    expect(said(description, "loss")).toEqual([
      expect.stringContaining("loses --anonymous-auth=false"),
      expect.stringMatching(/HTTPS_PROXY.* looks like a secret/),
      expect.stringContaining("/etc/kubernetes/files/mine.txt is deleted"),
      ...(version === oldest
        ? ["[cp1] kube-apiserver keeps only the last value of --service-account-issuer"]
        : []),
      expect.stringContaining("gets --requestheader-allowed-names back"),
      expect.stringContaining("does not keep spec.containers.kube-apiserver.resourcez.cpu"),
    ]);
    expect(JSON.stringify(description.findings)).not.toContain("hunter2");
  });
});

it("names the order of repeated flags that kubeadm sorts", async () => {
  build("1.33.4");
  planes.flags(api, ["--service-account-issuer=https://b", "--service-account-issuer=https://a"]);
  expect(said(await planes.describe(), "loss")).toEqual([
    "[cp1] kube-apiserver gets the values of --service-account-issuer in another order",
  ]);
});

it("follows the manifests and the certificates, and not the record", async () => {
  const record = {
    imageRepository: "registry.example.com/k8s",
    encryptionAlgorithm: "ECDSA-P256",
    certificateValidityPeriod: "2400h",
    networking: {},
    apiServer: { certSANs: ["old.example.com", "2001:db8::1"] },
    etcd: { local: { imageTag: "3.7.3-0", peerCertSANs: ["peer.example.com"] } },
  };
  build(newest, record);
  planes.kubeadm("certs all");
  planes.record["apiServer"] = {
    certSANs: ["new.example.com"],
    extraArgs: [{ name: "profiling", value: "false" }],
  };
  const description = await planes.describe();
  expect(kubernetesOf(description)).toEqual({
    cluster: {
      imageRepository: record.imageRepository,
      apiServer: { certSANs: ["old.example.com", "2001:db8::1"] },
      controllerManager: { extraArgs: { "allocate-node-cidrs": "false" } },
      etcd: record.etcd,
    },
    certificates: { validityHours: 2400, earlyRenewalHours: 800 },
  });
  expect(said(description, "note", "loss")).toEqual([
    expect.stringContaining("gives kube-apiserver --profiling, which no manifest has"),
    expect.stringContaining("has new.example.com in apiServer.certSANs, which no certificate has"),
    expect.stringContaining("etcd keeps the tag 3.7.3-0"),
    "[cp1] the API server gets a new certificate of the same CA, valid for 100 days, which also has 127.0.0.1",
  ]);
});

it("names the certificates that the first run renews, and the restarts for them", async () => {
  build(newest, { encryptionAlgorithm: "ECDSA-P256", certificateValidityPeriod: "4800h" });
  planes.kubeadm("certs all", "kubeconfig scheduler");
  // They seem to have been issued for a year, 165 days ago.
  delete planes.record["certificateValidityPeriod"];
  const description = await planes.describe();
  expect(said(description, "note")).toContainEqual(
    expect.stringMatching(/are renewed.*: apiserver-kubelet-client\.crt, .*scheduler\.conf$/),
  );
  expect(said(description, "restart")).toContain(
    "[cp1] kube-scheduler: its certificate is renewed",
  );
});

it("leaves an external etcd's flags and files to the setting etcd", async () => {
  const files = {
    caFile: "/etc/etcd/ca.pem",
    certFile: "/etc/etcd/api.pem",
    keyFile: "/etc/etcd/api-key.pem",
  };
  build(newest, {
    etcd: {
      external: { endpoints: ["https://192.168.1.32:2379", "https://192.168.1.31:2379"], ...files },
    },
  });
  const description = await planes.describe();
  expect(kubernetesOf(description)).toEqual({ cluster: { encryptionAlgorithm: "RSA-2048" } });
  expect(said(description, "obstacle", "loss", "restart")).toEqual([
    expect.stringMatching(/kube-apiserver: .*--etcd-servers follows.*--etcd-keyfile follows/),
  ]);
});

it("keeps files that differ between hosts apart, and leaves a binary one and a socket where they are", async () => {
  build(newest, {}, three);
  planes.mount(api, "kms", "/run/kms", "Directory");
  planes.write("/etc/kubernetes/pki/keys.yaml", "kms: { endpoint: unix:///run/kms/kms.sock }\n");
  planes.write("/etc/kubernetes/pki/oidc.der", "0\uFFFD\0");
  planes.write("/etc/kubernetes/pki/audit.yaml", "kind: Policy\n");
  planes.write("/etc/kubernetes/pki/audit.yaml", "kind: Policy\nrules: []\n", ["cp3"]);
  const flags = {
    "encryption-provider-config": "keys.yaml",
    "oidc-ca-file": "oidc.der",
    "audit-policy-file": "audit.yaml",
  };
  planes.flags(
    api,
    Object.entries(flags).map(([name, file]) => `--${name}=/etc/kubernetes/pki/${file}`),
  );
  const description = await planes.describe();
  expect(kubernetesOf(description).cluster.apiServer).toMatchObject({
    extraArgs: { "oidc-ca-file": "/etc/kubernetes/pki/oidc.der" },
    extraVolumes: [{ name: "kms", pathType: "DirectoryOrCreate" }],
  });
  expect(description.entries?.["cp3"]).toEqual({
    cluster: {
      apiServer: { extraArgs: { "audit-policy-file": "/etc/kubernetes/files/2-audit.yaml" } },
    },
  });
  expect(said(description, "note")).toEqual(
    expect.arrayContaining([
      expect.stringContaining(
        "[cp1,cp2,cp3] you still manage /etc/kubernetes/pki/oidc.der of kube-apiserver, because it is not text",
      ),
      expect.stringContaining("[cp1,cp2,cp3] kube-apiserver keeps its volume /run/kms"),
      expect.stringContaining("audit.yaml differs between the control planes"),
    ]),
  );

  planes.write("/etc/kubernetes/pki/keys.yaml", "other keys\n", ["cp2"]);
  expect(said(await planes.describe(), "obstacle")).toEqual([
    expect.stringContaining(
      "do not all have the same readable file as --encryption-provider-config",
    ),
  ]);
});

it("names all obstacles at once", async () => {
  build(newest);
  planes.flags(api, ["--secure-port=8443", "--oidc-ca-file=/etc/kubernetes/pki/gone.pem"]);
  planes.edit(
    "kube-scheduler",
    (container) => (container.image = "registry.k8s.io/kube-scheduler:v1.37.1"),
  );
  planes.edit("etcd", (_, pod) => (pod.spec.volumes[1].hostPath.path = "/var/lib/etcd-restored"));
  planes.write("/etc/kubernetes/manifests/etcd.yaml.bak", "kind: Pod\nmetadata: { name: etcd }\n");
  const description = await planes.describe();
  expect(said(description, "obstacle")).toEqual([
    expect.stringContaining("etcd.yaml.bak also defines the pod etcd"),
    expect.stringContaining("has --secure-port=8443, and kubeadm-ha needs --secure-port=6443"),
    expect.stringContaining("needs the file /etc/kubernetes/pki/gone.pem, which is missing"),
    expect.stringContaining("but /var/lib/etcd-restored"),
    expect.stringContaining("kube-scheduler runs registry.k8s.io/kube-scheduler:v1.37.1"),
  ]);
});

it("makes an obstacle of a manifest that cannot be read, and of a kubeadm that fails", async () => {
  build(newest, {}, three);
  planes.edit(api, (container) => (container.command = ["sh", "-c", "exec kube-apiserver"]), [
    "cp2",
  ]);
  planes.machine.stub("kubeadm", "echo 'error: out of order' >&2; exit 1");
  expect(said(await planes.describe(), "obstacle")).toEqual([
    expect.stringMatching(/^\[cp2\] .*kube-apiserver.yaml has no container/),
    "[cp1,cp3] kubeadm cannot render the manifests: error: out of order",
  ]);
  expect(planes.machine.list("/run")).toEqual(["systemd"]);
});
