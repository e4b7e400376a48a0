// `kubeadm-ha bundle check`. The command compares the files with manifest.json, and the manifest with what the stack file needs.
import { gt } from "semver";

import { kubernetesPackages } from "../../../components/render/hosts/packages";
import { objectionText } from "../../../config/common/failure";
import { print, warn } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { cacheCharts, chartsToBundle } from "./charts";
import { purposeOf } from "./contents";
import { fixForDamage, damageIn, damageLines } from "./files";
import { readManifest, type Manifest } from "./manifest";
import { bundleNeedsOf } from "./needs";
import { platform } from "./pulumiMachine";
import { readBundleSettings, type BundleSettings, type SourceOptions } from "./source";

/**
 * Prints each damaged or missing piece of a bundle.
 *
 * @param options say where the settings are: in a stack of this project, or in the file of `--settings`.
 * @returns whether the bundle is undamaged and has all that the settings need.
 * @throws Failure
 */
export async function checkBundle(directory: string, options: SourceOptions): Promise<boolean> {
  const manifest = readManifest(directory);
  const damage = await withProgress("checking the files", damageIn(directory, manifest));
  const printIfAny = (heading: string, lines: readonly string[], fix: string): void => {
    const problem = [`${heading}:`, ...lines].join("\n  ");
    if (lines.length > 0) print(objectionText({ problem, fix }));
  };
  printIfAny(`${directory} is damaged`, damageLines(damage, manifest), fixForDamage);
  if (damage.size === 0) print(`${directory} is whole. It is for ${purposeOf(manifest)}.`);
  if (manifest.pulumi.platform !== platform) {
    warn(
      `Pulumi's plugins in the bundle are for ${manifest.pulumi.platform}, and do not run on this machine (${platform})`,
    );
  }

  const source = await readBundleSettings(options);
  if (source === undefined) {
    print("Not checked: whether it fits a stack. Run this in a project, or with --settings.");
    return damage.size === 0;
  }
  // A damaged chart cannot be rendered, so it counts as missing.
  const charts = manifest.charts.filter(({ file }) => !damage.has(file));
  // `lackingIn` renders the charts to find their images. Without internet access, the charts must be in this machine's cache for that.
  cacheCharts(directory, charts);
  const lacking = lackingIn({ ...manifest, charts }, source);
  printIfAny(
    `${source.name} needs what the bundle lacks`,
    lacking,
    "run `kubeadm-ha bundle create` with these settings, on the machine with internet access",
  );
  if (lacking.length === 0) print(`It has all that ${source.name} needs on such hosts.`);
  return damage.size === 0 && lacking.length === 0;
}

/** Lists what the settings need and the manifest lacks. The bundle's later versions of Kubernetes are checked too, for an upgrade. */
function lackingIn(manifest: Manifest, source: BundleSettings): string[] {
  const { version } = source.spec.kubernetes;
  const versions = [version, ...manifest.kubernetes.filter((bundled) => gt(bundled, version))];
  const lackingCharts = chartsToBundle(source.spec).filter(
    ({ digest }) => !manifest.charts.some((bundled) => bundled.digest === digest),
  );
  // Rendering finds the charts' images. If one chart is missing, no chart is rendered.
  const canRenderCharts = lackingCharts.length === 0;
  const needs = bundleNeedsOf(source, versions, manifest.architectures, canRenderCharts);
  const bundledVersionsOf = (name: string): string[] =>
    manifest.apt.packages
      .filter((bundled) => bundled.name === name)
      .map((bundled) => bundled.version);
  // These packages must be there in an exact release. `needs.kubelets` has the older releases at which worker pools keep their kubelets.
  const pinnedPackages = [
    ...versions.flatMap((release) => kubernetesPackages.map((name) => ({ name, release }))),
    ...needs.kubelets.map((release) => ({ name: "kubelet", release })),
  ];
  // A package's version is the release and a revision, such as 1.37.2-1.1.
  const lackingReleases = pinnedPackages.filter(
    ({ name, release }) => !bundledVersionsOf(name).some((full) => full.startsWith(`${release}-`)),
  );
  return [
    ...lackingReleases.map(({ name, release }) => `the package ${name} ${release}`),
    ...needs.packages
      .filter((name) => bundledVersionsOf(name).length === 0)
      .map((name) => `the package ${name}`),
    ...needs.images
      .filter((image) => !manifest.images.some((bundled) => bundled.source === image))
      .map((image) => `the image ${image}`),
    ...needs.archives
      .filter((url) => !manifest.archives.some(({ origin }) => origin === url))
      .map((url) => `the archive ${url}`),
    ...lackingCharts.map(
      (chart) => `the chart ${chart.name} ${chart.version}, so no chart's images were checked`,
    ),
  ];
}
