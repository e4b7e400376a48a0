import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";

import { install, makeDeb } from "../debPackage";
import type { BuildContext, Recipe } from "../recipe";
import { versions, type KubernetesRelease } from "../versions";
import { criTools } from "./criTools";
import { hostPrograms } from "./kubernetes";
import { cniPlugins } from "./programs";
import { releasePrograms } from "./releasePrograms";

/** The revision that upstream gives the first build of a version. */
const revision = "1.1";

interface Package {
  readonly name: string;
  /** Without the revision. */
  readonly version: string;
  readonly description: string;
  readonly depends?: readonly string[];
  readonly recommends?: string;
  /** Fills the package's root folder; DEBIAN/ is there. */
  readonly files: (root: string) => void;
}

const recipes = new Map<string, Recipe>();

/**
 * A release as Debian packages, laid out as those of pkgs.k8s.io: kubelet, kubeadm and kubectl, versions such as 1.37.2-1.1. The
 * programs of a compiled release are links into a package of their release, `kubernetes-programs-<version>`, with the one binary. Such
 * packages lie side by side, so that kubeadm can be of a newer release than the kubelet, as an upgrade needs it.
 */
export function kubernetesPackages(release: KubernetesRelease): Recipe {
  const { version, crictl = false } = release;
  const recipe: Recipe = recipes.get(version) ?? {
    name: `kubernetes-packages-${version}`,
    inputs: ["build/recipes/kubernetesPackages.ts", "build/debPackage.ts", "packages"],
    parameters: { version },
    needs: [releasePrograms(release), ...(crictl ? [criTools] : [])],
    usual: 5,
    async build(context) {
      for (const one of releasePackages(context, release)) await makePackage(context, one);
    },
  };
  recipes.set(version, recipe);
  return recipe;
}

/** The package kubernetes-cni: the CNI plugins in /opt/cni/bin. */
export const cniPackage: Recipe = {
  name: `kubernetes-cni-package-${versions.cniPlugins}`,
  inputs: ["build/recipes/kubernetesPackages.ts", "build/debPackage.ts"],
  parameters: { version: versions.cniPlugins },
  needs: [cniPlugins],
  build: (context) =>
    makePackage(context, {
      name: "kubernetes-cni",
      version: versions.cniPlugins,
      description: "Binaries required to provision kubernetes container networking",
      files: (root) =>
        cpSync(context.of(cniPlugins), path.join(root, "opt/cni/bin"), { recursive: true }),
    }),
};

/** Where hosts have the one binary of a compiled release. */
function homeOf(version: string): string {
  return `usr/libexec/kubernetes-${version}`;
}

function programsPackage(bin: string, version: string): Package {
  return {
    name: `kubernetes-programs-${version}`,
    version,
    description: `Every program of Kubernetes ${version} in one binary`,
    files(root) {
      const home = path.join(root, homeOf(version));
      install(path.join(bin, "kubernetes"), path.join(home, "kubernetes"), 0o755);
      for (const program of hostPrograms) symlinkSync("kubernetes", path.join(home, program));
    },
  };
}

function criToolsPackage(context: BuildContext): Package {
  return {
    name: "cri-tools",
    version: versions.criTools,
    description: "Command-line utility for interacting with a container runtime",
    files(root) {
      install(path.join(context.of(criTools), "crictl"), path.join(root, "usr/bin/crictl"), 0o755);
      // Without this file crictl prints a warning, whose words `kubeadm reset` takes for the IDs of pods.
      mkdirSync(path.join(root, "etc"));
      const endpoint = "runtime-endpoint: unix:///run/containerd/containerd.sock\n";
      writeFileSync(path.join(root, "etc/crictl.yaml"), endpoint);
    },
  };
}

function releasePackages(context: BuildContext, release: KubernetesRelease): Package[] {
  const { version, prebuilt = false, crictl = false } = release;
  const bin = path.join(context.of(releasePrograms(release)), "bin");
  const shared = prebuilt ? [] : [programsPackage(bin, version)];
  const tools = crictl ? [criToolsPackage(context)] : [];
  const names = (packages: readonly Package[]): string[] => packages.map(({ name }) => name);
  const sources = path.join(context.lab, "packages");
  const addProgram = (root: string, program: string): void => {
    const to = path.join(root, "usr/bin", program);
    mkdirSync(path.dirname(to), { recursive: true });
    if (prebuilt) install(path.join(bin, program), to, 0o755);
    else symlinkSync(`/${homeOf(version)}/${program}`, to);
  };
  return [
    ...shared,
    ...tools,
    {
      name: "kubectl",
      version,
      description: "Command-line utility for interacting with a Kubernetes cluster",
      depends: names(shared),
      files: (root) => addProgram(root, "kubectl"),
    },
    {
      name: "kubeadm",
      version,
      description: "Command-line utility for administering a Kubernetes cluster",
      depends: names([...shared, ...tools]),
      files(root) {
        addProgram(root, "kubeadm");
        const dropIn = "usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf";
        install(path.join(sources, "kubeadm/10-kubeadm.conf"), path.join(root, dropIn), 0o644);
      },
    },
    {
      name: "kubelet",
      version,
      description: "Node agent for Kubernetes clusters",
      depends: [
        ...names(shared),
        "init-system-helpers",
        "kubernetes-cni (>= 1.2.0)",
        "mount",
        "util-linux",
      ],
      recommends: "iptables (>= 1.8.4)",
      files(root) {
        addProgram(root, "kubelet");
        const from = (name: string): string => path.join(sources, "kubelet", name);
        const unit = "usr/lib/systemd/system/kubelet.service";
        install(from("kubelet.service"), path.join(root, unit), 0o644);
        install(from("default"), path.join(root, "etc/default/kubelet"), 0o644);
        writeFileSync(path.join(root, "DEBIAN/conffiles"), "/etc/default/kubelet\n");
        for (const script of ["postinst", "prerm", "postrm"]) {
          install(from(script), path.join(root, "DEBIAN", script), 0o755);
        }
        // Upstream's packages have these too: a package cannot hold an empty folder.
        for (const folder of ["var/lib/kubelet", "etc/kubernetes/manifests"]) {
          mkdirSync(path.join(root, folder), { recursive: true });
          writeFileSync(path.join(root, folder, ".kubelet-keep"), "");
        }
      },
    },
  ];
}

function makePackage(context: BuildContext, one: Package): Promise<void> {
  const fields = {
    Homepage: "https://kubernetes.io",
    Depends: one.depends?.join(", "),
    Recommends: one.recommends,
  };
  return makeDeb(context, { ...one, version: `${one.version}-${revision}`, fields });
}
