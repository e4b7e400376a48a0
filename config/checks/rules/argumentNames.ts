import { argumentsOf } from "../../common/extraArgs";
import type { Problem } from "../../common/problem";
import { asTree, valueAt } from "../../common/tree";
import { readKubernetes } from "../../schema/fragments/fragments";
import { nameProblem, type NameList } from "../../schema/fragments/knownNames";
import type { Settings } from "./rule";

/** kubeadm's components with arguments of their own. */
const components: readonly (readonly [NameList, path: string])[] = [
  ["apiServer", "cluster.apiServer"],
  ["controllerManager", "cluster.controllerManager"],
  ["scheduler", "cluster.scheduler"],
  ["etcd", "cluster.etcd.local"],
];

/** The components know their arguments and feature gates. kubeadm passes on any, and the component would then not start. */
export function argumentNameProblems({ kubernetes }: Settings<"kubernetes">): Problem[] {
  // It has only the arguments that have the right form.
  const { settings } = readKubernetes(kubernetes);
  const context = { version: kubernetes.version, allowed: kubernetes.allowUnknownKeys ?? [] };
  const check = (list: NameList, parent: string, name: string): Problem[] => {
    const problem = nameProblem(list, name, `kubernetes.${parent}.${name}`, context);
    return problem === undefined ? [] : [problem];
  };
  const checkArguments = (list: NameList, parent: string, component: unknown): Problem[] =>
    argumentsOf(component).flatMap(([name, value]) => [
      ...check(list, parent, String(name)),
      // etcd has gates of its own.
      ...(name === "feature-gates" && list !== "etcd" ? gatesIn(String(value)) : []).flatMap(
        (gate) => check("featureGates", `${parent}.${name as string}`, gate),
      ),
    ]);
  return [
    ...components.flatMap(([list, path]) =>
      checkArguments(list, `${path}.extraArgs`, valueAt(settings, path)),
    ),
    ...checkArguments("kubelet", "kubeletArguments", { extraArgs: settings.kubeletArguments }),
    ...["kubelet.featureGates", "kubeProxy.featureGates"].flatMap((path) => {
      const gates = valueAt(settings, path);
      return Object.entries(asTree(gates)).flatMap(([gate, isOn]) =>
        // A wrong value is reported already.
        isOn === undefined ? [] : check("featureGates", path, gate),
      );
    }),
  ];
}

/** The names in a value such as `A=true,kube:B=false`. */
function gatesIn(value: string): readonly string[] {
  return value
    .split(",")
    .map((pair) =>
      pair
        .replace(/=.*/s, "")
        .replace(/^\s*(kube)?:/, "")
        .trim(),
    )
    .filter((name) => name !== "");
}
