import yaml from "js-yaml";

import { pulumi } from "../../../lab/pulumi";
import { storedSecret } from "../support/cluster/hardening";
import { runsWith } from "../support/cluster/staticPods";
import { eventually } from "../support/eventually";
import { pulumiFiles } from "../support/suite/pulumiFiles";
import { kubernetes } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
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

/** Sets the configuration of the encryption, as the documentation describes.  */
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
  await encryptWith(secretbox("key1"), identity);
  await pair.pulumiUp();
  await pair.kubectl("create secret generic password --from-literal=password=open-sesame");
});

// Without its key the cluster could not read its data.
afterAll(() => pair.removeHosts());

describe("encryption at rest, with a secret file", () => {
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
