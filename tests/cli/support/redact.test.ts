import { generateKeyPairSync } from "node:crypto";

import { redactor } from "../../../cli/shared/secrets/redact";
import { Secrets, secretsIn } from "../../e2e/support/secrets/secretScan";

const redact = redactor([]);
const base64 = (text: string | Buffer) => Buffer.from(text).toString("base64");

const keys = {
  ECDSA: generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey,
  Ed25519: generateKeyPairSync("ed25519").privateKey,
  RSA: generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey,
};

describe.each(Object.entries(keys))("a key of the kind %s", (_, key) => {
  const pem = key.export({ type: "pkcs8", format: "pem" }).toString();
  const der = key.export({ type: "pkcs8", format: "der" });
  const secrets = new Secrets().addKeysIn(pem, "the key").all;
  const inJournal = (text: string) => text.replace(/^/gm, "2027-01-02T03:04:05+0000 app[7]: ");

  it.each(
    Object.entries({
      PEM: pem,
      "PEM in a journal": inJournal(pem),
      "PEM without its first line": inJournal(pem.replace(/^.*\n/, "")),
      "PEM without its last line": pem.replace(/-----END.*/, ""),
      JSON: JSON.stringify({ message: pem }),
      "a URL": encodeURIComponent(pem) + base64(der),
      "a kubeconfig's line": `data ${base64(pem)}`,
      JWK: JSON.stringify(key.export({ format: "jwk" })),
      hexadecimal: der.toString("hex"),
      "openssl's text": der.toString("hex").replace(/../g, "$&:").replace(/.{45}/g, "$&\n    "),
    }),
  )("is removed from %s", (_, text) => {
    expect(secretsIn(text, secrets)).toEqual(["the key"]);
    const left = redact(`before\n${text}\nafter`);
    expect(secretsIn(left, secrets)).toEqual([]);
    expect(left).toMatch(/^before\n[^]*\nafter$/);
  });

  it("is removed from base64 in lines", () => {
    const lines = base64(pem).match(/.{76}/g) ?? [];
    expect(redact(lines.join("\n"))).toBe(lines.map(() => "[redacted]").join("\n"));
  });

  it("is removed as Go prints bytes", () => {
    expect(redact(`key: [${[...der].join(" ")}]`)).toBe("key: [[redacted]]");
  });
});

it.each([
  ["https_proxy=http://bob:p@ss/w@proxy:3128/", "https_proxy=http://[redacted]@proxy:3128/"],
  ['HTTP_PROXY="bob:hunter2@proxy:3128"', 'HTTP_PROXY="[redacted]@proxy:3128"'],
  ["rest:https://u:hunter2@host/x failed", "rest:https://[redacted]@host/x failed"],
  ["GET /b?X-Amz-Signature=abc&x=1", "GET /b?X-Amz-Signature=[redacted]&x=1"],
  ["    auth_pass hunter2", "    auth_pass [redacted]"],
  ["RESTIC_PASSWORD='two words'", "RESTIC_PASSWORD='[redacted]'"],
  ["env AWS_SECRET_ACCESS_KEY=abc restic", "env AWS_SECRET_ACCESS_KEY=[redacted] restic"],
  ["  password: two words\n  user: bob", "  password: [redacted]\n  user: bob"],
  ["  secret: |\n    one\n    two\n  name: a", "  secret: [redacted]\n  name: a"],
  ['  auth = "Ym9iOmh1bnRlcjI="', '  auth = "[redacted]"'],
  ['{"token":"a\\"b","n":1}', '{"token":"[redacted]","n":1}'],
  ['msg="got {\\"password\\":\\"a b\\"}"', 'msg="got {\\"password\\":\\"[redacted]\\"}"'],
  ["    client-key-data: c2hvcnQ=", "    client-key-data: [redacted]"],
  ["kubeadm join --token abc --v 5", "kubeadm join --token [redacted] --v 5"],
  [`join --certificate-key ${"0f".repeat(32)}`, "join --certificate-key [redacted]"],
  [`Using certificate key:\n${"0f".repeat(32)}`, "Using certificate key:\n0f0f0f0f0f0f…"],
  ["using abcdef.0123456789abcdef", "using [redacted]"],
  ["Authorization: Bearer abc123def", "Authorization: Bearer [redacted]"],
  ["sent eyJhbGciOiJ9.eyJzdWIiOiJ9.c2ln", "sent [redacted]"],
  ["a\n0w\uFFFD\uFFFDx\uFFFD\nb", "a\n[binary data]\nb"],
])("%j becomes %j", (text, left) => {
  expect(redact(text)).toBe(left);
});

it.each([
  "    - --enable-bootstrap-token-auth=true",
  "    - --service-account-key-file=/etc/kubernetes/pki/sa.pub",
  "    - --kubelet-client-key=/etc/kubernetes/pki/apiserver-kubelet-client.key",
  "    - --authorization-mode=Node,RBAC",
  "      tokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token",
  "-A KUBE-SERVICES -j KUBE-SVC-NPX46M4PTMTKRN6Y",
  "link/ether 02:42:ac:11:00:02 inet6 fe80::42:acff:fe11:2/64",
  'Get "https://192.168.1.10:6443/api/v1/nodes?fieldSelector=metadata.name%3Dcp1": connection refused',
  "pod 0b5f1c1e-7a52-4f0e-9a0c-3d1f6f1f2a11 is NodeHasSufficientMemory",
  "StreamingCollectionEncodingToProtobuf /var/lib/kubelet/pods/volumes/kubernetes",
  "Reached target Basic System.",
  "sudo: a password is required",
])("keeps %j", (text) => {
  expect(redact(text)).toBe(text);
});

it("keeps enough of a container's id to find it elsewhere", () => {
  expect(redact(`id=${"0123456789abcdef".repeat(4)} exited`)).toBe("id=0123456789ab… exited");
});

it("removes known secrets, which look like any text, in the usual encodings", () => {
  const secret = 'open "sesame"';
  const forms = [secret, JSON.stringify(secret), encodeURIComponent(secret), base64(secret)];
  expect(redactor(["open", secret])(forms.join(" "))).toBe(
    '[redacted] "[redacted]" [redacted] [redacted]==',
  );
});
