import { goBuild } from "../go";
import type { Recipe } from "../recipe";
import { versions } from "../versions";

/** `crictl`, through which kubeadm 1.30 talks to the container runtime. */
export const criTools: Recipe = {
  name: `cri-tools-${versions.criTools}`,
  inputs: ["build/recipes/criTools.ts", "build/go.ts", "programs/crictl"],
  usual: 60,
  build: (context) =>
    goBuild(context, {
      module: "programs/crictl",
      package: "sigs.k8s.io/cri-tools/cmd/crictl",
      output: "crictl",
      variables: { "sigs.k8s.io/cri-tools/pkg/version.Version": `v${versions.criTools}` },
    }),
};
