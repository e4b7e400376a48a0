// Validation rules for the fragments, such as `kubernetes.kubelet`.
import type { Problem } from "../../common/problem";
import { asTree, isTree, valueAt } from "../../common/tree";
import { readContainerd, readKubernetes } from "../../schema/fragments/fragments";
import type { Settings } from "./rule";

/** Checks that kubeadm, the kubelet and kube-proxy understand each of their settings, and that each setting can take effect. */
export function kubernetesFragmentProblems({ kubernetes }: Settings<"kubernetes">): Problem[] {
  const { settings, problems } = readKubernetes(kubernetes);
  const path = "kubelet.memorySwap.swapBehavior";
  const swap = valueAt(settings, path) ?? "";
  if (swap === "" || swap === "NoSwap") return [...problems];
  const message = "has no effect: kubeadm-ha turns swap off on all nodes; remove this setting";
  return [...problems, { path: `kubernetes.${path}`, message }];
}

/** Checks that containerd understands each of its settings, and that they fit the generated settings over which they are merged. */
export function containerdProblems({ containerd }: Settings<"containerd">): Problem[] {
  const { settings: converted, problems } = readContainerd(containerd);
  const settingAt = (path: string): unknown => valueAt(converted.settings, path);
  const conflicts: [path: string, message: string][] = [];

  // kubeadm-ha generates `SystemdCgroup: true`. The value `null` would remove that key, and so is as wrong as `false`.
  const cgroup = "containerd.runtimes.runc.options.SystemdCgroup";
  if (settingAt(cgroup) === false || settingAt(cgroup) === null) {
    conflicts.push([
      cgroup,
      "can only be true, because the kubelet uses systemd; remove this setting",
    ]);
  }
  if (settingAt("systemd_cgroup") === true) {
    conflicts.push([
      "systemd_cgroup",
      "is for an old runtime, and runc uses systemd already; remove it",
    ]);
  }
  const hasMirrors = Object.keys(asTree(settingAt("registry.mirrors"))).length > 0;
  // containerd refuses `mirrors` together with `config_path`. kubeadm-ha generates `config_path`, so it is set unless the user removes it.
  const configPath = settingAt("registry.config_path");
  const removesConfigPath = configPath === null || configPath === "";
  if (hasMirrors && !removesConfigPath) {
    const message =
      "containerd refuses it together with registry.config_path; set registries or mirror.images instead";
    conflicts.push(["registry.mirrors", message]);
  }
  // Every runtime needs a `runtime_type`, and kubeadm-ha only generates one for `runc`.
  const runtimes = valueAt(containerd.settings, "containerd.runtimes");
  for (const [name, runtime] of Object.entries(asTree(runtimes))) {
    if (name !== "runc" && isTree(runtime) && !runtime["runtime_type"]) {
      conflicts.push([`containerd.runtimes.${name}.runtime_type`, "is missing"]);
    }
  }
  return [
    ...problems,
    ...conflicts.map(([path, message]) => ({ path: `containerd.settings.${path}`, message })),
  ];
}
