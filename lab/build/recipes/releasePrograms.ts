import type { Recipe } from "../recipe";
import type { KubernetesRelease } from "../versions";
import { kubernetes } from "./kubernetes";
import { prebuiltKubernetes } from "./prebuiltKubernetes";

/** The recipe of a release's programs, compiled or downloaded. Both kinds have `bin/kubeadm`, `bin/kube-proxy` and so on. */
export function releasePrograms({ version, prebuilt }: KubernetesRelease): Recipe {
  return prebuilt === true ? prebuiltKubernetes(version) : kubernetes(version);
}
