import { imageRecipe, type ImageMaker } from "../imageRecipe";
import type { Recipe } from "../recipe";
import { etcdVersions, versions, type KubernetesRelease } from "../versions";
import { etcdPrograms, etcdRelease } from "./etcdRelease";
import { clusterPrograms } from "./kubernetes";
import { coredns, flannel, pause, web } from "./programs";
import { releasePrograms } from "./releasePrograms";

const inputs = ["build/recipes/images.ts"];

/** The version that the flannel project's own CNI plugin image has beside {@link versions.flannel}. */
const cniPluginTag = "v1.9.1-flannel3";

/** The version that earlier releases of ours name, whose clusters the scenarios update. */
const formerFlannel = "0.28.10";

/**
 * The data of an image registry with every image of the lab, under its upstream name without the registry's host:
 * `kube-apiserver:v1.37.2`, `flannel-io/flannel:v0.28.11` … It consists of hard links into a part for each release, so a further
 * release costs only its own time and space.
 */
export function images(releases: readonly KubernetesRelease[]): Recipe {
  const parts = [commonImages, ...releases.flatMap((one) => [ownImages(one), addonImages(one)])];
  return {
    name: "images",
    inputs,
    needs: parts,
    async build(context) {
      // A registry names its files by their contents, or by their tag: those that two parts have are equal.
      const flags = ["--archive", "--link", "--force", "--no-target-directory"];
      for (const part of parts) await context.run("cp", [...flags, context.of(part), context.out]);
    },
  };
}

/** The images that do not depend on the release of Kubernetes. */
const commonImages = imageRecipe(
  {
    name: "images-common",
    inputs,
    parameters: { flannel: versions.flannel },
    needs: [flannel, web],
  },
  async ({ add, base, layer, of }) => {
    const system = await base();
    const daemon = await layer({ "opt/bin/flanneld": of(flannel, "flanneld") });
    const names = [versions.flannel, formerFlannel].map((one) => `flannel-io/flannel:v${one}`);
    add({ layers: [system, daemon], entrypoint: ["/opt/bin/flanneld"] }, ...names);
    // Init containers copy the plugin onto the host with `cp`, which the base has.
    const plugin = await layer({ flannel: of(flannel, "flannel") });
    add({ layers: [system, plugin] }, `flannel-io/flannel-cni-plugin:${cniPluginTag}`);
    add({ layers: [await layer({ web: of(web, "web") })], entrypoint: ["/web"] }, "lab/web:1");
  },
);

/** The images of a release's own programs, and of its etcd. */
function ownImages(release: KubernetesRelease): Recipe {
  const recipe = {
    name: `images-${release.version}`,
    inputs,
    parameters: { etcd: JSON.stringify(release.etcd) },
    needs: [releasePrograms(release), ...etcdVersions([release]).map(etcdRelease)],
    usual: 10,
  };
  return imageRecipe(recipe, async (maker) => {
    await addKubernetes(maker, release);
    await addEtcd(maker, release);
  });
}

/** The lab's one CoreDNS and one pause, under the tags of a release. */
function addonImages({ version, tags }: KubernetesRelease): Recipe {
  const recipe = { name: `images-addons-${version}`, inputs, parameters: tags };
  return imageRecipe({ ...recipe, needs: [coredns, pause] }, async ({ add, layer, of }) => {
    const dns = await layer({ coredns: of(coredns, "coredns") });
    add({ layers: [dns], entrypoint: ["/coredns"] }, `coredns/coredns:${tags.coredns}`);
    const first = await layer({ pause: of(pause, "pause") });
    add({ layers: [first], entrypoint: ["/pause"] }, `pause:${tags.pause}`);
  });
}

async function addKubernetes(
  { add, base, layer, of }: ImageMaker,
  release: KubernetesRelease,
): Promise<void> {
  const system = await base();
  const file = (name: string): string => of(releasePrograms(release), `bin/${name}`);
  const tagged = (program: string): string => `${program}:v${release.version}`;
  if (release.prebuilt === true) {
    for (const program of clusterPrograms) {
      const own = await layer({ [`usr/local/bin/${program}`]: file(program) });
      add({ layers: [system, own] }, tagged(program));
    }
    return;
  }
  // The four images of a compiled release are one image, so that hosts fetch and unpack it once.
  const all = await layer({
    "usr/local/bin/kubernetes": file("kubernetes"),
    ...Object.fromEntries(clusterPrograms.map((name) => [`usr/local/bin/${name}`, "->kubernetes"])),
  });
  add({ layers: [system, all] }, ...clusterPrograms.map(tagged));
}

async function addEtcd({ add, layer, of }: ImageMaker, { etcd }: KubernetesRelease): Promise<void> {
  for (const [tag, version] of Object.entries(etcd)) {
    // The Kubernetes project's images of etcd 3.5 have no etcdutl, and the product must do without it there.
    const programs = etcdPrograms.filter((name) => name !== "etcdutl" || !tag.startsWith("3.5."));
    const contents = Object.fromEntries(
      programs.map((name) => [`usr/local/bin/${name}`, of(etcdRelease(version), name)]),
    );
    add({ layers: [await layer(contents)] }, `etcd:${tag}`);
  }
}
