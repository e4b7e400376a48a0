import { posix } from "node:path";

import { valueAt } from "../../../../config/common/tree";
import { manifestsDirectory } from "../../../../config/facts/staticPods";
import type { Report } from "../findings";
import type { FoundHost } from "../foundCluster";
import { podIn, staticPodIn, type Component, type StaticPod } from "./staticPod";

/** A static pod with the text of its manifest. */
export interface Manifest extends StaticPod {
  readonly text: string;
}

/**
 * Reads the manifests of kubeadm's static pods on a control plane node, for `kubeadm-ha adopt`.
 *
 * @returns `undefined`, after reporting an obstacle, if a manifest is missing or not in kubeadm's form.
 */
export async function runningManifests(
  host: FoundHost,
  components: readonly Component[],
  report: Report,
): Promise<readonly Manifest[] | undefined> {
  const files = await host.readFiles([`${manifestsDirectory}/*`]);
  const manifestPathOf = (component: Component): string =>
    `${manifestsDirectory}/${component}.yaml`;
  // This loop looks for a second manifest of one of kubeadm's pods, such as a forgotten kube-apiserver.yaml.bak.
  for (const [path, text] of files) {
    // The kubelet ignores a name with a dot in front, and reads all others, whatever their ending.
    if (posix.basename(path).startsWith(".") || components.map(manifestPathOf).includes(path))
      continue;
    const name = valueAt(podIn(text), "metadata.name");
    if (components.some((component) => component === name)) {
      const what = `${path} also defines the pod ${String(name)}, so the kubelet may run it instead of kubeadm's`;
      report(
        "obstacle",
        what,
        `keep the one that runs as ${String(name)}.yaml, and move the other out of ${manifestsDirectory}`,
      );
    }
  }
  const manifests = components.flatMap((component) => {
    const text = files.get(manifestPathOf(component));
    const staticPod = text === undefined ? undefined : staticPodIn(component, text);
    if (text !== undefined && staticPod !== undefined) return [{ ...staticPod, text }];
    const fault =
      text === undefined
        ? "is missing"
        : `has no container ${component} that runs ${component} directly, with only flags`;
    const phase =
      component === "etcd" ? "etcd local" : `control-plane ${component.replace("kube-", "")}`;
    report(
      "obstacle",
      `${manifestPathOf(component)} ${fault}`,
      `give it the form that \`kubeadm init phase ${phase}\` writes`,
    );
    return [];
  });
  return manifests.length === components.length ? manifests : undefined;
}
