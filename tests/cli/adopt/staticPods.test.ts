import { describeStaticPods } from "../../../cli/commands/adopt/staticPods/describe";
import { staticPodsOf, withSecrets } from "../../../config/facts/staticPods";
import { specOf } from "../../support/spec";
import { settingsFile, virtualIp, withPods } from "../../support/staticPods";

type Files = Record<string, string>;
const folder = "/etc/kubernetes/manifests";
const addressOf = (n: number) => `192.168.1.2${n}`;

const podWith = (name: string, mounts: string[], env: Files = {}) => `apiVersion: v1
kind: Pod
metadata:
  name: ${name}
spec:
  hostNetwork: true
  containers:
  - name: ${name}
    image: example.com/${name}@sha256:${"0a".repeat(32)}
    securityContext: { capabilities: { add: [NET_ADMIN] } }
    env:
${Object.entries(env)
  .map(([key, value]) => `    - name: ${key}\n      value: "${value}"\n`)
  .join("")}  volumes:
${mounts.map((path, i) => `  - name: v${i}\n    hostPath:\n      path: ${path}\n`).join("")}`;

/** Describes control planes with these files. A name that ends with .sh is executable, and one with `user` is not root's. */
async function described(filesOf: (n: number) => Files, numbers = [2, 1, 3], endpoint = virtualIp) {
  const controlPlanes = numbers.map((n) => {
    const files = Object.entries(filesOf(n));
    return {
      ...{ name: `cp${n}`, address: addressOf(n) },
      readFiles: async (patterns: string[]) =>
        new Map(
          files.filter(([path]) =>
            patterns.some((one) => new RegExp(`^${one.replace("*", ".*")}$`).test(path)),
          ),
        ),
      inspect: async (step: string, { FILE_PATH }: any) =>
        step === "resolve-names"
          ? `api.example.com ${virtualIp}\n`
          : files
              .filter(([path]) => `${path}/`.startsWith(`${FILE_PATH}/`))
              .map(
                ([path, text]) =>
                  `${path.endsWith(".sh") ? 755 : 644} ${path.includes("user") ? 99 : 0}:0 ${text.length} ${path}\n`,
              )
              .join(""),
    };
  });
  const configuration = { controlPlaneEndpoint: `${endpoint}:8443` };
  const description = await describeStaticPods({
    controlPlanes,
    workers: [],
    configuration,
  } as any);
  const pods = (description.settings["staticPods"] ?? []) as any[];
  const file = withPods(pods);
  const spec = specOf({
    ...file,
    controlPlanes: numbers.map((n) => ({
      ...file.controlPlanes[n - 1]!,
      ...description.entries?.[`cp${n}`],
    })),
  });
  const secrets = description.secrets?.["secretFiles"] ?? {};
  return {
    ...{ pods, secrets, entries: description.entries },
    said: (kind: string) =>
      description.findings.flatMap((one) =>
        one.kind === kind ? `${one.hosts}: ${one.problem}` : [],
      ),
    /** The files that the stack file gives a host. */
    filesFor: (n: number): Files =>
      Object.fromEntries(
        staticPodsOf(spec, { name: `cp${n}` })
          .flatMap(({ manifest, files }) => [manifest, ...files])
          .map(({ path, text }) => [path, withSecrets(text, secrets)]),
      ),
  };
}

const guide = (n: number): Files => ({
  [`${folder}/keepalived.yaml`]: podWith("keepalived", [
    "/etc/keepalived",
    "/etc/localtime",
    "/lib/modules",
  ]),
  [settingsFile]: `vrrp_instance api {
  state ${n === 1 ? "MASTER" : "BACKUP"}
  priority ${110 - n}
  auth_pass 42
  unicast_src_ip ${addressOf(n)}
  unicast_peer {
${[1, 2, 3]
  .filter((other) => other !== n)
  .map((other) => `    ${addressOf(other)}\n`)
  .join("")}  }
  virtual_ipaddress { ${virtualIp} }
}
`,
  "/etc/keepalived/check.sh": "#!/bin/sh\ncurl ${URL}\n",
  [`${folder}/haproxy.yml`]: podWith("haproxy", ["/etc/haproxy/haproxy.cfg"]),
  "/etc/haproxy/haproxy.cfg": [1, 2, 3]
    .map((i) => `  server cp${i} ${addressOf(i)}:6443 check\n`)
    .join(""),
});

it("describes keepalived and HAProxy so that every host keeps its files", async () => {
  const { pods, entries, secrets, said, filesFor } = await described(guide);
  for (const n of [1, 2, 3]) expect(filesFor(n)).toEqual(guide(n));
  expect(said("restart")).toEqual([]);
  expect(pods.map((pod) => [pod.name, pod.virtualIp, pod.values])).toEqual([
    ["keepalived", virtualIp, { state: "BACKUP" }],
    ["haproxy.yml", undefined, undefined],
  ]);
  expect(pods[0].files.map((file: any) => file.mode)).toEqual(["0755", "0644"]);
  expect(pods[0].files[1].text).toContain(
    "auth_pass {{secret.pod-keepalived.conf-1}}\n  unicast_src_ip {{host.address}}\n  unicast_peer {\n    {{peer.address}}\n  }",
  );
  expect(pods[1].files[0].text).toBe("  server {{each.name}} {{each.address}}:6443 check\n");
  expect(secrets).toEqual({ "pod-keepalived.conf-1": "42" });
  expect(entries?.["cp1"]).toEqual({ staticPodValues: { state: "MASTER", priority: "109" } });
  expect(said("note")).toContain(
    ": a new control plane needs staticPodValues in its entry: priority",
  );
});

it("describes kube-vip with each host's interface, its password, and admin.conf on all hosts", async () => {
  const kubeVip = (n: number, kubeconfig = n === 1 ? "super-admin" : "admin"): Files => ({
    [`${folder}/kube-vip.yaml`]: podWith("kube-vip", [`/etc/kubernetes/${kubeconfig}.conf`], {
      ...{
        vip_interface: n === 3 ? "ens5" : "eth0",
        address: virtualIp,
        bgp_peerpass: "open sesame",
      },
    }),
  });
  const { pods, entries, secrets, said, filesFor } = await described(
    kubeVip,
    undefined,
    "api.example.com",
  );
  for (const n of [1, 2, 3]) expect(filesFor(n)).toEqual(kubeVip(n, "admin"));
  expect(pods).toMatchObject([{ virtualIp, values: { vip_interface: "eth0" } }]);
  expect(entries).toEqual({ cp3: { staticPodValues: { vip_interface: "ens5" } } });
  expect(Object.values(secrets)).toEqual(["open sesame"]);
  expect(said("restart")).toEqual([
    expect.stringMatching(/^cp1: the static pod kube-vip, because/),
  ]);
});

it("lists servers under the Nodes' names, also for a single control plane", async () => {
  const files = (): Files => ({
    [`${folder}/haproxy.yaml`]: podWith("haproxy", ["/etc/haproxy"]),
    "/etc/haproxy/haproxy.cfg": `bind ${addressOf(1)}:8443\nserver master1 ${addressOf(1)}:6443\n`,
  });
  const { pods, said } = await described(files, [1]);
  expect(pods[0].files[0].text).toBe(
    "bind {{host.address}}:8443\nserver {{each.name}} {{each.address}}:6443\n",
  );
  expect(said("restart")).toHaveLength(1);
});

it("keeps further lines of one host and keys, and says which addresses will not follow", async () => {
  const files = (n: number): Files => ({
    [`${folder}/a.yaml`]: podWith("a", ["/etc/a"]),
    "/etc/a/a.conf": `first\n${n === 1 ? "nopreempt\nmore\n" : ""}peers ${addressOf(1)},${addressOf(2)},${addressOf(3)}\n`,
    "/etc/a/a.key": `-----BEGIN PRIVATE KEY-----\nkey${n}\n-----END PRIVATE KEY-----\n`,
  });
  const { pods, entries, said, filesFor } = await described(files);
  for (const n of [1, 2, 3]) expect(filesFor(n)).toEqual(files(n));
  expect(JSON.stringify([pods, entries])).not.toContain("PRIVATE");
  expect(said("note")).toContainEqual(
    expect.stringContaining("has the addresses of cp2, cp1, cp3 as plain text"),
  );
});

it("leaves to the user what a stack file cannot have, and says why", async () => {
  const { pods, said } = await described((n) => ({
    [`${folder}/etcd.yaml`]: podWith("etcd", []),
    [`${folder}/a.yaml`]: podWith("a", ["/etc/a"]),
    [`${folder}/b.yaml.bak`]: podWith("b", []),
    ...(n === 1 && { [`${folder}/c.yaml`]: podWith("c", []) }),
    ...{ "/etc/a/binary": "\0", "/etc/a/of-user": "a", "/etc/a/template": "{{host.name}}" },
  }));
  expect(pods.map(({ name, files }) => [name, files])).toEqual([["a", []]]);
  expect(
    said("note").flatMap(
      (note) =>
        /you still manage the \D*? (\/\S+), because (.*?):/.exec(note)?.slice(1).join(" ") ?? [],
    ),
  ).toEqual([
    "/etc/a/binary it is not text",
    "/etc/a/of-user it does not belong to root",
    "/etc/a/template it has text that looks like a placeholder",
    `${folder}/b.yaml.bak its name is not that of a file in YAML or JSON`,
    `${folder}/c.yaml not all control planes have it`,
  ]);
});
