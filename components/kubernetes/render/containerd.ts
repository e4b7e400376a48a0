import { stringify } from "smol-toml";

import { defaultMirrorApis, splitUrl } from "../../../config/facts/registries";
import { merge, type Tree } from "../../text/merge";

/** Placeholder for the sandbox (pause) image. The host replaces it: only the installed kubeadm knows which image it needs. */
export const sandboxImagePlaceholder = "@SANDBOX_IMAGE@";

/** The directory with one `hosts.toml` for each registry. */
export const registryConfigPath = "/etc/containerd/certs.d";

/** The host's own additions, which no run changes. `components/scripts/host/containerd-drop-ins.sh` checks them. */
const dropIns = "/etc/containerd/conf.d/*.toml";

/**
 * containerd's configuration: the systemd cgroup driver, which the kubelet uses too, and kubeadm's sandbox image. containerd 1.6 to
 * 2.x can read configuration version 2.
 *
 * @param settings the user's `containerd.settings`, merged into the CRI plugin's section.
 */
export function containerdConfig(settings: Tree): string {
  const cri = merge(
    {
      sandbox_image: sandboxImagePlaceholder,
      cni: { bin_dir: "/opt/cni/bin", conf_dir: "/etc/cni/net.d" },
      containerd: {
        runtimes: {
          runc: { runtime_type: "io.containerd.runc.v2", options: { SystemdCgroup: true } },
        },
      },
      registry: { config_path: registryConfigPath },
    },
    settings,
  );
  return `# Written by kubeadm-ha.\n${stringify({ version: 2, imports: [dropIns], plugins: { "io.containerd.grpc.v1.cri": cri } })}`;
}

/** `hosts.toml` for pulling the images of all registries from a mirror, which has them under their original paths. */
export function registryMirror(url: string): string {
  const capabilities = ["pull", "resolve"];
  // containerd adds `/v2` to a path that does not end with it.
  const isPlain = splitUrl(url)[1] === "" || url.endsWith("/v2");
  const tables = isPlain
    ? [[url, { capabilities }] as const]
    : defaultMirrorApis(url).map((api) => [api, { capabilities, override_path: true }] as const);
  return `# Written by kubeadm-ha.\n${stringify({ host: Object.fromEntries(tables) })}`;
}
