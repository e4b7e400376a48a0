import { createPublicKey, verify } from "node:crypto";

import yaml from "js-yaml";

import { attempt } from "../../../lab/process";
import { productCommand, pulumi } from "../../../lab/pulumi";
import { ecdsaKey, issue, openssl, rsaKey, type Issued } from "../../support/companyPki";
import { serverStates } from "../support/cluster/haproxy";
import { storedSecret } from "../support/cluster/hardening";
import { runsWith } from "../support/cluster/staticPods";
import { eventually } from "../support/eventually";
import { Secrets, secretsIn, secretsInEach } from "../support/secrets/secretScan";
import { pulumiFiles } from "../support/suite/pulumiFiles";
import { fail } from "../support/suite/pulumiRun";
import { kubernetes } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const hosts = ["lb", "cp1", "w1"];

const root = issue("/O=Example/CN=Example Root");
const ca = issue("/O=Example/CN=Example Kubernetes", { key: rsaKey(), by: root });
const serviceAccountKey = ecdsaKey();
const otherKey = ecdsaKey();
const secrets = new Secrets()
  .addKeysIn(ca.key, "ca")
  .addKeysIn(serviceAccountKey, "sa")
  .addKeysIn(otherKey, "other").all;
const printed: [string, string][] = [];

async function give(file: string, input: string): Promise<void> {
  const args = ["config", "set", "--secret", "--path", `pki["${file}"]`];
  const { code, tail } = await pulumi(pair.lab, args, { input });
  if (code !== 0) throw new Error(tail);
}

/** The status with which the API server answers an administrator of this CA, who also shows the CA's certificate. */
async function statusForClientOf(by: Issued): Promise<string> {
  const extensions = "extendedKeyUsage=clientAuth";
  const client = issue("/O=kubeadm:cluster-admins/CN=alice", { by, extensions });
  return pair.outputOf(
    "cp1",
    `cat > /run/alice.pem && curl -sS -o /dev/null -w '%{http_code}' --noproxy '*' --cacert /etc/kubernetes/pki/ca.crt \
      --cert /run/alice.pem https://${pair.addressOf("cp1")}:6443/api/v1/nodes`,
    client.certificate + by.certificate + openssl("pkey", client.key),
  );
}

const folder = "/etc/kubernetes/files";
const settings = kubernetes({
  cluster: {
    apiServer: {
      extraArgs: [{ name: "encryption-provider-config", value: `${folder}/encryption.yaml` }],
    },
  },
  kubeletArguments: { v: "3" },
});

const identity = { identity: {} };
const secretOf = (key: string): string => Buffer.from(key.padEnd(32, ".")).toString("base64");
/** Keys for encryption, the first one for writing. */
const secretbox = (...keys: readonly string[]): object => ({
  secretbox: { keys: keys.map((name) => ({ name, secret: secretOf(name) })) },
});

/** Sets the configuration of the encryption, as the documentation describes. */
async function encryptWith(...providers: readonly object[]): Promise<void> {
  const text = yaml.dump({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [{ resources: ["secrets", "configmaps"], providers }],
  });
  const key = 'secretFiles["encryption.yaml"]';
  const set = await pulumi(pair.lab, ["config", "set", "--secret", "--path", key, text]);
  if (set.code !== 0) throw new Error(set.tail);
}

/** Writes all objects again, so that they are encrypted with the current key. Those that change meanwhile are in conflict. */
async function writeAgain(): Promise<void> {
  const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
  await eventually(120, () =>
    pair.outputOf(
      "cp1",
      `set -o pipefail; ${kubectl} get secrets,configmaps --all-namespaces -o json | ${kubectl} replace -f - >/dev/null`,
    ),
  );
}

beforeAll(async () => {
  pair.writeStackFile(settings);
  await pair.freshHosts();
  await give("ca.crt", ca.certificate + root.certificate);
  await give("ca.key", ca.key);
  await give("sa.key", serviceAccountKey);
  await encryptWith(secretbox("key1"), identity);
});

afterAll(() => pair.removeHosts());

it("validate checks the keys", async () => {
  const { program, args, options } = await productCommand(pair.lab, "validate", []);
  const { code, stdout, stderr } = await attempt(program, args, { ...options, timeout: 120 });
  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(stdout).toContain("is valid");
  expect(stdout).not.toContain("the content of pki");
});

it("creates a cluster with an intermediate CA, whose API server HAProxy accepts", async () => {
  printed.push(["the creation", (await pair.pulumiUp(["--diff"])).output]);
  expect(await pair.stackOutput("health")).toMatchObject({ nodes: 2 });
  expect((await serverStates(pair, "lb")).get("cp1")).toBe("UP");
});

it("the API server's certificate verifies up to the company's root, which no node trusts", async () => {
  const verified = await pair.outputOf(
    "cp1",
    `cat > /run/root.crt && openssl s_client -connect ${pair.addressOf("cp1")}:6443 </dev/null 2>/dev/null | openssl x509 |
      openssl verify -CAfile /run/root.crt -untrusted /etc/kubernetes/pki/ca.crt -purpose sslserver -show_chain`,
    root.certificate,
  );
  expect(verified).toMatch(/OK[^]*depth=2: .*Example Root/);
  for (const node of ["cp1", "w1"]) {
    expect(await pair.outputOf(node, "cat /etc/kubernetes/pki/ca.crt")).toBe(ca.certificate.trim());
  }
});

it("accepts a client of the given CA, and none of the root or of its other CAs", async () => {
  expect(await statusForClientOf(ca)).toBe("200");
  expect(await statusForClientOf(root)).toBe("401");
  expect(await statusForClientOf(issue("/CN=Example Printers", { by: root }))).toBe("401");
});

it("signs tokens with the given key", async () => {
  const token = await pair.kubectl("create token default");
  const [header = "", claims = "", signature = ""] = token.split(".");
  expect(JSON.parse(Buffer.from(header, "base64url").toString())).toMatchObject({ alg: "ES256" });
  const key = { key: createPublicKey(serviceAccountKey), dsaEncoding: "ieee-p1363" } as const;
  const signed = Buffer.from(`${header}.${claims}`);
  expect(verify("sha256", signed, key, Buffer.from(signature, "base64url"))).toBe(true);
});

describe("encryption at rest, with a secret file", () => {
  beforeAll(() =>
    pair.kubectl("create secret generic password --from-literal=password=open-sesame"),
  );

  it("is on from the beginning, as is an argument of the kubelet", async () => {
    expect(await storedSecret(pair, "cp1", "default", "password")).toMatch(
      /^k8s:enc:secretbox:v1:key1:/,
    );
    expect(await pair.outputOf("cp1", `stat -c %a ${folder}/encryption.yaml`)).toBe("600");
    expect(await runsWith(pair, "cp1", "kubelet", "--v=3")).toBe(true);
  });

  it("gets a new key, and loses the old one", async () => {
    await encryptWith(secretbox("key2", "key1"), identity);
    await pair.pulumiUp();
    await writeAgain();
    expect(await storedSecret(pair, "cp1", "default", "password")).toMatch(
      /^k8s:enc:secretbox:v1:key2:/,
    );
    await encryptWith(secretbox("key2"), identity);
    await pair.pulumiUp();
    const password = "get secret password -o jsonpath='{.data.password}'";
    expect(await pair.kubectl(password)).toBe(Buffer.from("open-sesame").toString("base64"));
  });

  it("keeps its key secret", async () => {
    const key = secretOf("key2");
    const withKey = [...pulumiFiles(pair.lab)].filter(([, content]) => content.includes(key));
    expect(withKey.map(([file]) => file)).toEqual([]);
    const search = `grep -rlsF '${key}' /etc /var/log /var/lib/kubeadm-ha /run/log /tmp | sort`;
    expect((await pair.outputOf("cp1", search)).split("\n")).toEqual([
      `${folder}/encryption.yaml`,
      "/var/lib/kubeadm-ha/files/encryption.yaml",
    ]);
  });
});

it("refuses another key before any host is contacted, and keeps the state", async () => {
  const logins = await pair.sshLoginsOf(hosts);
  await give("sa.key", otherKey);
  for (const args of [["preview"], ["up", "--yes", "--skip-preview"]]) {
    const output = await fail(pair.lab, args);
    printed.push([`the refused ${args.join(" ")}`, output]);
    expect(output).toContain('pki["sa.key"]: is not the key that the cluster has');
  }
  expect(await pair.sshLoginsOf(hosts)).toEqual(logins);
});

it("the same keys in other forms, and the CA without its chain, are no change", async () => {
  await give("sa.key", openssl("pkey", serviceAccountKey));
  await give("ca.key", openssl("rsa -traditional", ca.key));
  await give("ca.crt", ca.certificate);
  printed.push(["no change", (await pair.pulumiPreview(["--expect-no-changes"])).output]);
});

it("the keys are in no output, and in no file of Pulumi", async () => {
  expect(secretsInEach([...printed, ...pulumiFiles(pair.lab)], secrets)).toEqual({});
  // Positive control: they are found in an export with secrets.
  const { stdout } = await pulumi(pair.lab, ["stack", "export", "--show-secrets"]);
  expect(secretsIn(stdout, secrets)).toEqual(["ca", "sa"]);
});
