import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { downloadsOf } from "../../../cli/shared/downloads/downloads";
import { imagesIn } from "../../../cli/shared/downloads/imagesIn";
import { supportedMinors } from "../../../config/constants/versions";
import { areImagesKnown, kubeadmImages } from "../../../config/facts/kubeadmImages";
import { allReleases } from "../../../lab/build/versions";
import { plan, standardInput } from "../../support/product";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

const spec = specOf(stackFile());
const mirror = { images: "https://mirror.example.com:5000", files: "http://mirror/files" };
const folder = mkdtempSync(path.join(tmpdir(), "images-"));
afterAll(() => rmSync(folder, { recursive: true }));

it.each(allReleases)("has the lab's tags of $version", ({ version, tags, etcd }) => {
  expect(kubeadmImages(version, {}, { withEtcd: true }).slice(-3)).toEqual([
    `registry.k8s.io/coredns/coredns:${tags.coredns}`,
    `registry.k8s.io/pause:${tags.pause}`,
    `registry.k8s.io/etcd:${Object.keys(etcd)[0]}`,
  ]);
});

it("knows the earlier minor versions, and warns of a later patch release", () => {
  // The highest may only be known from its release candidate.
  for (let minor = supportedMinors.lowest; minor < supportedMinors.highest; minor++)
    expect([minor, areImagesKnown(`1.${minor}.0`)]).toEqual([minor, true]);
  expect(areImagesKnown(`1.${supportedMinors.highest + 1}.0`)).toBe(false);
  expect(downloadsOf(spec).warnings).toEqual([]);
  const later = { ...spec, kubernetes: { ...spec.kubernetes, version: "1.36.99" } };
  expect(downloadsOf(later).warnings).toEqual([
    expect.stringContaining("--kubernetes-version v1.36.99"),
  ]);
});

it("guesses no tag of etcd, CoreDNS and pause for an unknown minor version", () => {
  const version = `1.${supportedMinors.highest + 1}.0`;
  const { images, warnings } = downloadsOf({
    ...spec,
    kubernetes: { ...spec.kubernetes, version },
  });
  const sources = images.map(({ source }) => source);
  expect(sources).toContain(`registry.k8s.io/kube-apiserver:v${version}`);
  expect(sources.filter((image) => /etcd|coredns|pause/.test(image))).toEqual([]);
  expect(warnings).toEqual([expect.stringContaining(`--kubernetes-version v${version}`)]);
});

it("an external etcd needs archives instead of an image, and its roles' packages", () => {
  const external = specOf(stackFile({ etcd: 3, kind: "nginx" }));
  const { images, archives, packages } = downloadsOf({ ...external, mirror });
  expect(images.filter(({ source }) => source.includes("etcd"))).toEqual([]);
  expect(archives[0]).toEqual({
    source:
      "https://github.com/etcd-io/etcd/releases/download/v3.7.5/etcd-v3.7.5-linux-amd64.tar.gz",
    mirror: "http://mirror/files/etcd/v3.7.5/etcd-v3.7.5-linux-amd64.tar.gz",
  });
  expect(packages).toContainEqual({ name: "kubelet", version: spec.kubernetes.version });
  const names = packages.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(["containerd", "nginx", "libnginx-mod-stream"]));
  expect(names).not.toContain("haproxy");
  expect(downloadsOf(spec).archives).toEqual([]);
});

it("lists every package that a preparation installs", async () => {
  const file = stackFile({ balancers: 2, virtualIp: true, etcd: 3 }, agent);
  const { commands } = await plan(file);
  const prepares = [...commands.values()].filter(({ name }) => name.endsWith("-prepare"));
  const installed = prepares.flatMap((one) =>
    standardInput(one).parameters["PACKAGES"]?.split(" "),
  );
  const listed = downloadsOf(specOf(file)).packages.map(({ name }) => name);
  expect(new Set(listed)).toEqual(
    new Set([...installed, "containerd", "kubeadm", "kubectl", "kubelet"]),
  );
}, 60_000);

function withManifest(text: string) {
  const file = path.join(folder, "network.yaml");
  writeFileSync(file, text);
  return downloadsOf({
    ...spec,
    mirror,
    network: { ...spec.network, cni: { plugin: "manifest", file } },
  });
}

it("finds the images of the user's pod network, with the names that containerd asks the mirror for", () => {
  const { images } = withManifest(`kind: DaemonSet
spec: { template: { spec: {
  initContainers: [{ image: "busybox:1" }, { image: "localhost:5000/a/b:1" }],
  containers: [{ image: "calico/node:v3" }, { image: "quay.io/cilium/cilium:v1" }, { image: "busybox:1" }] } } }
---
kind: CustomResourceDefinition
spec: { properties: { containers: { type: array } } }
---
`);
  expect(images.slice(-5).map((one) => one.mirror)).toEqual(
    ["etcd:3.7.0-0", "library/busybox:1", "a/b:1", "calico/node:v3", "cilium/cilium:v1"].map(
      (name) => `mirror.example.com:5000/${name}`,
    ),
  );
  expect(() => withManifest("a: [")).toThrow("(network.cni.file) is not valid YAML");
});

it("has the images of metrics-server and of the add-ons", () => {
  const manifest =
    "{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { containers: [{ image: 'shop:1' }] } }";
  const addons = [{ name: "shop", manifest }];
  const { images, warnings } = downloadsOf({ ...spec, metricsServer: true, addons });
  expect(images.slice(-2).map(({ source }) => source)).toEqual([
    "registry.k8s.io/metrics-server/metrics-server:v0.8.1",
    "shop:1",
  ]);
  expect(warnings).toEqual([expect.stringContaining("an add-on creates pods")]);
});

it("has the images that custom resources and image volumes name, and no other field `image`", () => {
  const objects = [
    ["monitoring.coreos.com/v1", { image: "quay.io/a/b:1", thanos: { image: "thanos:2" } }],
    ["postgresql.cnpg.io/v1", { imageName: "localhost:5000/pg:17", initImage: "a/init" }],
    ["a.test/v1", { image: { registry: "r.test", repository: "c", tag: "3" } }],
    ["b.test/v1", { image: "ubuntu", logoImage: "https://a.test/a.png", imagePullPolicy: "a/b" }],
    ["apps/v1", { image: "no/image:1", volumes: [{ image: { reference: "data:4" } }] }],
  ].map(([apiVersion, spec]) => ({ apiVersion, kind: "A", metadata: { name: "a" }, spec }));
  const manifest = objects.map((one) => JSON.stringify(one)).join("\n---\n");
  const { images } = downloadsOf({ ...spec, addons: [{ name: "shop", manifest }] });
  expect(images.slice(downloadsOf(spec).images.length).map(({ source }) => source)).toEqual([
    ...["quay.io/a/b:1", "thanos:2", "localhost:5000/pg:17", "a/init", "r.test/c:3", "data:4"],
  ]);
});

const digest = `sha256:${"a".repeat(64)}`;

it.each([
  [{ tag: 16 }, ["a/pg:16"]],
  [{ tag: "16.4", digest }, [`a/pg:16.4@${digest}`]],
  [{ tag: "", digest }, [`a/pg@${digest}`]],
  [{ tag: `16@${digest}`, digest }, [`a/pg:16@${digest}`]],
  [{ tag: 16, digest: "" }, ["a/pg:16"]],
  [{ tag: 16, digest, useDigest: false }, ["a/pg:16"]],
  [{ tag: null }, []],
])("joins the parts of an image with %j", (parts, images) => {
  const image = { repository: "a/pg", ...parts };
  expect(imagesIn({ apiVersion: "a.test/v1", kind: "A", spec: { image } })).toEqual(images);
});
