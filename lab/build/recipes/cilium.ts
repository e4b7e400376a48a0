import path from "node:path";

import { goBuild } from "../go";
import { moduleSources } from "../goModule";
import type { Recipe } from "../recipe";

/** As in programs/cilium/go.mod. */
export const ciliumVersion = "1.20.6";

/** The release from which an upgrade starts. programs/cilium-<version> has its sources, with the newer libraries, which saves compiling them. */
export const formerCiliumVersion = "1.20.5";

const upstream = "github.com/cilium/cilium";

/** Path in an image → package. */
const programs = {
  "agent/usr/bin/cilium-agent": "daemon",
  "agent/usr/bin/cilium-dbg": "cilium-dbg",
  "agent/usr/bin/cilium-health": "cilium-health",
  "agent/usr/bin/cilium-health-responder": "cilium-health/responder",
  "agent/usr/bin/cilium-mount": "tools/mount",
  "agent/usr/bin/cilium-sysctlfix": "tools/sysctlfix",
  "agent/opt/cni/bin/cilium-cni": "plugins/cilium-cni",
  "operator/usr/bin/cilium-operator-generic": "operator",
};

const scripts = [
  "images/cilium/init-container.sh",
  "plugins/cilium-cni/install-plugin.sh",
  "plugins/cilium-cni/cni-uninstall.sh",
];

/** `agent/` and `operator/`: Cilium's own files, laid out as in its two images. Envoy and Hubble's client are missing. */
export function cilium(version: string): Recipe {
  const folder = version === ciliumVersion ? "programs/cilium" : `programs/cilium-${version}`;
  return {
    name: `cilium-${version}`,
    inputs: ["build/recipes/cilium.ts", "build/go.ts", folder],
    usual: 600,
    async build(context) {
      // Cilium reads a version, a revision and a date from this. The quotes are for `go build`, which splits its flags at spaces.
      const variables = {
        [`'${upstream}/pkg/version.ciliumVersion`]: `${version} lab 2026-01-01T00:00:00+00:00'`,
      };
      const tags = ["osusergo", "ipam_provider_operator"];
      for (const [output, name] of Object.entries(programs)) {
        await goBuild(context, {
          module: folder,
          package: `${upstream}/${name}`,
          output,
          variables,
          tags,
        });
      }
      const sources = await moduleSources(path.join(context.lab, folder), upstream);
      const from = (file: string): string => path.join(sources, file);
      await context.run("install", ["-m", "0755", ...scripts.map(from), "agent"]);
      await context.run("install", ["-d", "agent/var/lib/cilium"]);
      await context.run("cp", ["-r", "--no-preserve=mode", from("bpf"), "agent/var/lib/cilium"]);
      await context.run("rm", ["-r", "agent/var/lib/cilium/bpf/tests"]);
      await context.run("ln", ["-s", "cilium-dbg", "agent/usr/bin/cilium"]);
    },
  };
}
