import { staticPodSecretProblems } from "../../../../config/checks/rules/staticPods";
import { validPartOf } from "../../../../config/checks/validPart";
import { staticPodImagesOf, staticPodsOf, podTextFor } from "../../../../config/facts/staticPods";
import { specOf } from "../../../support/spec";
import { agent, stackFile } from "../../../support/stackFile";
import { keepalived, manifestOf, withPods } from "../../../support/staticPods";
import { problemsOf } from "../../problemLines";

const withFile = (file: object) => ({ ...keepalived(), files: [{ text: "", ...file }] });
const withManifest = (manifest: string) => ({ ...keepalived(), manifest });

it("accepts pods with placeholders, and a file that two of them mount", () => {
  const second = { ...keepalived(), name: "other.yml", manifest: manifestOf("other") };
  expect(problemsOf(withPods([keepalived(), second]))).toEqual([]);
});

it.each([
  [{ ...keepalived(), name: "etcd" }, "name: is the name of one of the cluster's own"],
  [
    { ...keepalived(), virtualIp: "192.168.1.21" },
    "virtualIp: is already the address of controlPlanes[0]",
  ],
  [withFile({ path: "/etc/kubernetes/pki/ca.key" }), "files[0].path: must be below"],
  [withFile({ path: "/var/lib/etcd/a" }), "files[0].path: must be below"],
  [withFile({ path: "/etc/a/../hosts" }), "files[0].path: must be an absolute path"],
  [withFile({ path: "/etc/a b" }), "files[0].path: must be an absolute path"],
  [withFile({ path: "/etc/a", mode: 420 }), "files[0].mode: must be in quotes"],
  [keepalived("{{host.adress}}"), "files[0].text: {{host.adress}} is not known"],
  [keepalived("{{each.name}} {{peer.name}}"), "files[0].text: {{peer.name}} is not known"],
  [withManifest("a: [b"), "manifest: is not one valid YAML document"],
  [
    withManifest("apiVersion: apps/v1\nkind: DaemonSet\n"),
    "manifest: must have apiVersion: v1 and kind: Pod",
  ],
  [withManifest(manifestOf("Upper")), "manifest: must have a metadata.name"],
  [withManifest(manifestOf("etcd")), "manifest: etcd is one of the cluster's own"],
  [withManifest(manifestOf("a", "b c")), "manifest: must have spec.containers"],
  [
    withManifest(
      manifestOf("a", "a", "  volumes: [{ hostPath: { path: /etc/kubernetes/super-admin.conf } }]"),
    ),
    "manifest: mounts super-admin.conf",
  ],
])("refuses the mistake %#", (pod, problem) => {
  expect(problemsOf(withPods([pod]))).toEqual([
    expect.stringContaining(`staticPods[0].${problem}`),
  ]);
});

it("refuses a second pod with the same name, the same Pod, or another text for a path", () => {
  const paths = problemsOf(withPods([keepalived(), keepalived("b")])).map(
    (line) => line.split(":")[0],
  );
  expect(paths.sort()).toEqual(
    ["files[0].path", "manifest", "name"].map((key) => `staticPods[1].${key}`),
  );
});

it("names the host that lacks a value, and a value that nothing uses", () => {
  const file: any = withPods([keepalived("{{values.state}}")]);
  file.controlPlanes[0].staticPodValues = { state: "MASTER" };
  file.controlPlanes[1].staticPodValues = { state: "BACKUP", stat: 1 };
  expect(problemsOf(file).sort()).toEqual([
    expect.stringMatching(/^controlPlanes\[1\].staticPodValues.stat: no text in staticPods has/),
    expect.stringContaining("has no value for cp3; set controlPlanes[2].staticPodValues.state"),
  ]);
});

it("names a secret that is missing", () => {
  const settings = validPartOf(withPods([keepalived("{{secret.a}} {{secret.b}}")]));
  expect(staticPodSecretProblems(settings, ["a"])).toEqual([
    {
      path: "staticPods[0].files[0].text",
      message: expect.stringContaining("set-secret secretFiles b"),
    },
  ]);
});

it("fills values first, lists the control planes by name, and leaves other braces alone", () => {
  const all = ["cp10", "cp2", "cp1"].map((name, i) => ({ name, address: `10.0.0.${i}` }));
  const host = { name: "cp2", address: "10.0.0.1", staticPodValues: { a: "$& {{host.name}}" } };
  const text =
    "{{values.a}} {{ values.b }} {{ .Go }} ${x}\n- {{each.name}}\n+ {{peer.address}} {{host.address}}\n";
  expect(podTextFor(text, { a: "no", b: "b" }, host, all)).toBe(
    "$& cp2 b {{ .Go }} ${x}\n- cp1\n- cp2\n- cp10\n+ 10.0.0.2 10.0.0.1\n+ 10.0.0.0 10.0.0.1\n",
  );
});

it.each([
  ["haproxy", "docker.io/library/haproxy:latest"],
  ["osixia/keepalived:2.0.20", "docker.io/osixia/keepalived:2.0.20"],
  ["registry.example.com:5000/a/b:v1@sha256:ab", "registry.example.com:5000/a/b@sha256:ab"],
])("gives the image %s the name that containerd has for it", (image, full) => {
  const spec = specOf(withPods([withManifest(manifestOf("a", image))]));
  expect(staticPodImagesOf(staticPodsOf(spec, { name: "cp1" }))).toEqual([full]);
});

it("refuses a file that would overwrite the configuration of our own load balancer", () => {
  const { staticPods } = withPods([
    { ...withFile({ path: "/etc/haproxy/haproxy.cfg" }), virtualIp: undefined },
  ]);
  const loadBalancer = {
    kind: "haproxy",
    onControlPlanes: true,
    virtualIp: "192.168.1.9",
    port: 8443,
  } as const;
  expect(problemsOf(stackFile({}, { ...agent, loadBalancer, staticPods }))).toEqual([
    expect.stringContaining("files[0].path: is a file of loadBalancer.onControlPlanes"),
  ]);
});
