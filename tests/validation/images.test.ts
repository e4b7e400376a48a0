import { imagesConfiguration } from "../../components/render/kubernetes/kubeadm";
import { kubeadmImages } from "../../config/facts/kubeadmImages";
import { currentReleases, otherReleases } from "../../lab/build/versions";
import { buildReleasesFirst } from "../support/builtPrograms";
import { Sandbox } from "../support/sandbox";

const releases = [...otherReleases.filter(({ prebuilt }) => prebuilt), ...currentReleases];
const programsOf = buildReleasesFirst(releases);
let machine: Sandbox;

beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

const newest = currentReleases[0]!.version;

it.each([
  ...releases.map(({ version }) => [version, {}] as const),
  [newest, { imageRepository: "example.com/k8s" }],
  [newest, { imageRepository: "example.com/k8s", dns: { imageRepository: "registry.k8s.io" } }],
  [newest, { dns: { imageRepository: "example.com/dns", imageTag: "v1.15.0" } }],
  [newest, { etcd: { local: { imageRepository: "example.com/db", imageTag: "3.7.3-0" } } }],
  [newest, { dns: { disabled: true }, proxy: { disabled: true } }],
] as const)("kubeadm %s with %j needs the images that are listed", (version, cluster) => {
  machine.mount(programsOf(version), "/programs");
  machine.write("/kubeadm.yaml", imagesConfiguration(version, cluster));
  const list = ["/programs/kubeadm", "config", "images", "list", "--config", "/kubeadm.yaml"];
  expect(kubeadmImages(version, cluster, { withEtcd: true })).toEqual(
    machine.run(list, "").stdout.trim().split("\n"),
  );
});
