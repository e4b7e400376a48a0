import { withGo } from "../goToolchain";
import type { Recipe } from "../recipe";
import type { KubernetesRelease } from "../versions";
import { kubernetes } from "./kubernetes";
import { prebuiltKubernetes } from "./prebuiltKubernetes";

const withOwnGo = new Map<string, Recipe>();

/** The recipe of a release's programs, compiled or downloaded. Both kinds have `bin/kubeadm`, `bin/kube-proxy` and so on. */
export function releasePrograms({ version, prebuilt, go }: KubernetesRelease): Recipe {
  if (prebuilt === true) return prebuiltKubernetes(version);
  if (go === undefined) return kubernetes(version);
  const recipe = withOwnGo.get(version) ?? withGo(go, kubernetes(version));
  withOwnGo.set(version, recipe);
  return recipe;
}
