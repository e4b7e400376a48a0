import { checkAndRecoverEncryptionKeys } from "../../../../cli/commands/adopt/controlPlanes/encryption";
import { StackFiles } from "../../../../cli/commands/adopt/controlPlanes/files";
import { filesInFlag, filesInText } from "../../../../cli/commands/adopt/controlPlanes/namedFiles";
import { isPublicFile, reportSecrets } from "../../../../cli/commands/adopt/controlPlanes/secrets";
import { Findings } from "../../../../cli/commands/adopt/findings";
import {
  encryptionConfiguration,
  encryptionKeyOf,
} from "../../../../components/render/kubernetes/encryption";
import { certificate } from "../../../support/certificate";

it.each([
  ["audit-policy-file", "/a.yaml", ["/a.yaml"]],
  ["config", "/a.yaml", ["/a.yaml"]],
  ["tls-sni-cert-key", "/a.crt,/a.key:*.example.com,example.com", ["/a.crt", "/a.key"]],
  ["audit-log-path", "/var/log/audit.log", []],
  ["log-file", "/var/log/api.log", []],
  ["runtime-config", "api/all=true", []],
])("--%s=%s names the files %j", (name, value, paths) => {
  expect(filesInFlag(name, value).map(({ path }) => path)).toEqual(paths);
});

it.each([
  ['{ "users": [{ "user": { "client-key": "a.key" } }] }', ["a.key"]],
  ["kind: AuthenticationConfiguration\nanonymous: { conditions: [{ path: /livez }] }\n", []],
  ["[Global]\nca-file = /a.crt\n", []],
  ["token,name,1\n", []],
])("the text %j names the files %j", (text, paths) => {
  expect(filesInText(text).map(({ path }) => path)).toEqual(paths);
});

it("takes a file for secret unless it is known not to be", () => {
  const open = [
    certificate(1),
    'kind: Policy\nrules: [{ resources: [{ resources: ["secrets"] }] }]\n',
  ];
  const others = [
    "abc,admin,1\n",
    "kind: Config\n",
    "kind: EncryptionConfiguration\n",
    "kind: KubeSchedulerConfiguration\nextenders: [{ urlPrefix: 'https://me:hunter2@a' }]\n",
    "kind: AdmissionConfiguration\nplugins:\n- configuration:\n    password: hunter2\n",
    `${certificate(1)}and more`,
  ];
  expect([...open, ...others].filter(isPublicFile)).toEqual(open);
});

it("gives each text a name that a stack file accepts", () => {
  const files = new StackFiles();
  const added = [
    ["/a/.my keys", "1"],
    ["/b/my-keys", "2"],
    ["/c/my-keys", "1"],
  ].map(([path = "", text = ""]) => files.add(path, text));
  expect(added.map((path) => path.replace("/etc/kubernetes/files/", ""))).toEqual([
    "my-keys",
    "2-my-keys",
    "my-keys",
  ]);
});

it("finds secrets in a sidecar, and none in its image's digest", () => {
  const findings = new Findings();
  const value = {
    image: `example.com/a@sha256:${"0f".repeat(32)}`,
    args: ["--password", "hunter2"],
    env: {
      API_TOKEN: { name: "API_TOKEN", value: "hunter2" },
      LEVEL: { name: "LEVEL", value: "debug" },
    },
  };
  reportSecrets(
    [],
    [{ component: "etcd", path: ["spec", "containers", "a"], value }],
    findings.about(),
  );
  expect(findings.all.map(({ problem }) => problem.split(" ")[0])).toEqual([
    "spec.containers.a.args",
    "spec.containers.a.env.API_TOKEN.value",
  ]);
});

it.each([
  ["that no API server uses", "", []],
  ["with a further key", "        secret: other\n", ["/etc/kubernetes/files/encryption.yaml"]],
])("refuses a generated encryption file %s", (_, more, values) => {
  const findings = new Findings();
  const text = encryptionConfiguration([encryptionKeyOf("a")]) + more;
  const folder = new Map([["/etc/kubernetes/files/kubeadm-ha-encryption.yaml", text]]);
  const flags = new Map([["encryption-provider-config", values]]);
  expect(
    checkAndRecoverEncryptionKeys(
      [{ component: "kube-apiserver", flags, pod: {} }],
      [folder],
      findings.about(),
    ),
  ).toEqual({});
  expect(findings.all).toMatchObject([
    { kind: "obstacle", problem: expect.stringContaining("its name is reserved") },
  ]);
});
