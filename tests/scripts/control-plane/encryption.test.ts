import { createHash } from "node:crypto";

import { load } from "js-yaml";

import {
  encryptionArguments,
  encryptionConfiguration,
} from "../../../components/render/kubernetes/encryption";
import { encryptionFile } from "../../../config/sources/controlPlaneFiles";
import { caCertificate } from "../../support/files";
import { RunningControlPlane } from "../../support/runningControlPlane";
import { addressOf } from "../../support/runningNode";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: RunningControlPlane;
beforeEach(() => (host = new RunningControlPlane()));
afterEach(() => host.remove());

const wanted = `/var/lib/kubeadm-ha/files/${encryptionFile}`;
const used = `/etc/kubernetes/files/${encryptionFile}`;
const keyOf = (text: string): string => createHash("sha256").update(text).digest("base64");
const extraArgs = Object.entries(encryptionArguments).map(([name, value]) => ({ name, value }));

function install(key: string | undefined): Outcome {
  const files =
    key === undefined ? {} : { [encryptionFile]: encryptionConfiguration([keyOf(key)]) };
  return host.step("certificates-control-plane", {
    ...{ HOST_NAME: "cp1", BACKUP_SETTINGS: "", FILES: JSON.stringify(files) },
    ...{ CA_CERTIFICATE: caCertificate(), CA_KEY: "key" },
    ...{ FRONT_PROXY_CA_CERTIFICATE: "certificate", FRONT_PROXY_CA_KEY: "key" },
    ...{ ETCD_CA_CERTIFICATE: "certificate", ETCD_CA_KEY: "key" },
    ...{ ETCD_CLIENT_CERTIFICATE: caCertificate(), ETCD_CLIENT_KEY: "key" },
    ...{ SERVICE_ACCOUNT_KEY: "key", SERVICE_ACCOUNT_PUBLIC_KEY: "key" },
    ADMIN_KUBECONFIG: "kubeconfig",
  });
}

const encrypt = (): Outcome =>
  host.step("encrypt", { HOST_NAME: "cp1", ADDRESS: addressOf("cp1"), ETCD_TOPOLOGY: "stacked" });

function providersIn(file: string): string[] {
  const { resources } = load(host.read(file) ?? "") as { resources: { providers: object[] }[] };
  return resources.flatMap(({ providers }) => providers.flatMap((one) => Object.keys(one)));
}

describe("a running API server", () => {
  beforeEach(() => {
    expect(install("first")).toEqual(succeeded);
    expect(host.update({ cluster: { apiServer: { extraArgs } } })).toEqual(succeeded);
    host.forget();
  });

  it("first only reads with the key, and writes with it after one more restart", () => {
    expect(providersIn(used)).toEqual(["identity", "secretbox", "identity"]);
    expect(encrypt()).toEqual(succeeded);
    expect(host.read(used)).toBe(encryptionConfiguration([keyOf("first")]));
    expect(host.mode(used)).toBe("600");
    expect(host.started()).toEqual(["kube-apiserver"]);
  });

  it("goes on writing with it, without a restart, when all steps run again", () => {
    encrypt();
    host.forget();
    expect(install("first")).toEqual(succeeded);
    expect(host.update({ cluster: { apiServer: { extraArgs } } })).toEqual(succeeded);
    expect(encrypt()).toEqual(succeeded);
    expect(providersIn(used)).toEqual(["secretbox", "identity"]);
    expect(host.started()).toEqual([]);
  });

  it("leaves its file in place when its keys come again, and loses a file that is no longer wanted", () => {
    // A link keeps the file's inode from being used again.
    expect(host.bash(`ln ${wanted} /var/lib/kubeadm-ha/link`).code).toBe(0);
    const before = host.inode(wanted);
    host.write("/var/lib/kubeadm-ha/files/former.yaml", "text");
    expect(install("first")).toEqual(succeeded);
    expect(host.inode(wanted)).toBe(before);
    expect(host.list("/var/lib/kubeadm-ha/files")).toEqual([encryptionFile]);
  });

  it.each(["second", undefined])("keeps its key if an older state has the key %s", (key) => {
    const before = host.read(wanted);
    const { code, stderr } = install(key);
    expect(code).toBe(1);
    expect(stderr).toContain("the stack lacks the key with which this cluster encrypts");
    expect(stderr).not.toContain(keyOf("first"));
    expect(host.read(wanted)).toBe(before);
  });
});

it("a host that has yet to join writes with the key from the beginning", () => {
  host.run(["rm", "/etc/kubernetes/kubelet.conf"], "");
  expect(install("first")).toEqual(succeeded);
  expect(providersIn(wanted)).toEqual(["secretbox", "identity"]);
  expect(encrypt()).toEqual(succeeded);
  expect(host.started()).toEqual([]);
});

describe("older Secrets", () => {
  function encryptSecrets(answer: string): Outcome {
    host.stub(
      "kubectl",
      `if [[ $* == *" get secrets "* ]]; then printf '%s\\n' 'default   a   Opaque   1   2d' 'shop   b.c   kubernetes.io/tls   2   1h'
      else cat >/tmp/patched; ${answer}; fi`,
    );
    return host.step("encrypt-secrets", { HOST_NAME: "cp1" });
  }

  it("are each stored again, unless one was deleted meanwhile", () => {
    const gone = `echo 'Error from server (NotFound): secrets "a" not found' >&2; exit 1`;
    expect(encryptSecrets(gone)).toEqual(succeeded);
    const patched = (host.read("/tmp/patched") ?? "").trim().split("\n");
    expect(patched.map((line) => JSON.parse(line).metadata)).toEqual([
      { namespace: "default", name: "a" },
      { namespace: "shop", name: "b.c" },
    ]);
  });

  it("fail the run if one cannot be written", () => {
    const { code, stderr } = encryptSecrets(`echo 'Error: webhook "p" denied b.c' >&2; exit 1`);
    expect(code).toBe(1);
    expect(stderr).toContain('not encrypted yet:\n    Error: webhook "p" denied b.c');
  });
});
