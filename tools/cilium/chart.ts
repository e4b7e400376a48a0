import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { merge } from "../../components/text/merge";
import type { Tree } from "../../config/common/tree";
import { loadYamlDocuments } from "../../config/common/yaml";
import { ciliumVersion } from "../../config/constants/cilium";
import { supportedMinors } from "../../config/constants/versions";

const goModule = `github.com/cilium/cilium@v${ciliumVersion}`;
const chartFolder = "install/kubernetes/cilium";

/** The chart's values that are the same in every cluster. components/network/cilium.ts applies the others. */
const commonValues: Tree = {
  // Placeholders. The Service `kubernetes` only works once kube-proxy or Cilium has started.
  k8sServiceHost: "endpoint.invalid",
  k8sServicePort: 6443,
  // Cilium's own pool would ignore network.podSubnet.
  ipam: { mode: "kubernetes" },
  // Beside kube-proxy, Cilium ignores a pod's hostPort without this plugin. With a chained plugin, it only updates the MTU of running
  // pods if it is told to.
  cni: { chainingMode: "portmap", enableRouteMTUForCNIChaining: true },
  hubble: { enabled: false },
  l7Proxy: false,
  envoy: { enabled: false },
  // One node at a time in a small cluster, and ten rounds at most in a large one.
  updateStrategy: { rollingUpdate: { maxUnavailable: "10%" } },
  image: { useDigest: false },
  // The operator would serve its metrics to everybody who reaches its node.
  operator: { image: { useDigest: false }, prometheus: { enabled: false } },
};

/** Cilium's chart, which comes with its Go module, and a helm from conda-forge in a temporary folder. */
export class Chart {
  private readonly folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-helm-"));
  private readonly helm = path.join(this.folder, "helm");
  private readonly chart: string;

  constructor() {
    try {
      const downloaded = this.run("go", ["mod", "download", "-json", goModule]);
      this.chart = path.join((JSON.parse(downloaded) as { Dir: string }).Dir, chartFolder);
      const source = ["--override-channels", "--channel", "conda-forge", "kubernetes-helm"];
      this.run("micromamba", ["create", "--yes", "--quiet", "--prefix", this.helm, ...source]);
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** The chart's objects with these values over the common ones. They fit every supported Kubernetes, so its upgrade restarts no agent. */
  objects(values: Tree = {}): readonly unknown[] {
    const target = [
      "--namespace",
      "kube-system",
      "--kube-version",
      `1.${supportedMinors.lowest}.0`,
    ];
    const text = this.run(
      path.join(this.helm, "bin", "helm"),
      ["template", "cilium", this.chart, ...target, "--values", "-"],
      JSON.stringify(merge(commonValues, values)),
    );
    const objects = loadYamlDocuments(text).filter((object) => object !== null);
    // The templates leave some keys without a value.
    return JSON.parse(
      JSON.stringify(objects, (_, value: unknown) => value ?? undefined),
    ) as unknown[];
  }

  /** The contents of components/network/ciliumChart.json. */
  rendered(): object {
    return {
      generatedBy: `\`npm run cilium:update\`, with helm, from ${chartFolder} of ${goModule} and the values in tools/cilium/chart.ts. Do not edit.`,
      copyright: "Authors of Cilium",
      license: "Apache-2.0",
      objects: this.objects(),
    };
  }

  /** Removes helm. */
  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  private run(program: string, args: readonly string[], input = ""): string {
    return execFileSync(program, args, { cwd: this.folder, input, encoding: "utf8" });
  }
}
