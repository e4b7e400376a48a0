import { argumentsOf } from "../../common/extraArgs";
import type { Problem } from "../../common/problem";
import { asTree, valueAt } from "../../common/tree";
import { readKubernetes } from "../../schema/fragments/fragments";
import { nameProblem, type NameList } from "../../schema/fragments/knownNames";
import type { Settings } from "./rule";

/** kubeadm's components with arguments. Each has the key of its list of known names (knownNames.ts), and its path below `kubernetes`. */
const components: readonly (readonly [NameList, path: string])[] = [
  ["apiServer", "cluster.apiServer"],
  ["controllerManager", "cluster.controllerManager"],
  ["scheduler", "cluster.scheduler"],
  ["etcd", "cluster.etcd.local"],
];

/** Checks that each component knows its arguments and feature gates. kubeadm passes any name on, and the component would not start. */
export function argumentNameProblems({ kubernetes }: Settings<"kubernetes">): Problem[] {
  // `readKubernetes` drops the malformed arguments, which another rule reports.
  const { settings } = readKubernetes(kubernetes);
  const context = { version: kubernetes.version, allowed: kubernetes.allowUnknownKeys ?? [] };
  const unknownNameProblems = (list: NameList, parent: string, name: string): Problem[] => {
    const problem = nameProblem(list, name, `kubernetes.${parent}.${name}`, context);
    return problem === undefined ? [] : [problem];
  };
  const checkArguments = (list: NameList, parent: string, componentSettings: unknown): Problem[] =>
    argumentsOf(componentSettings).flatMap(([name, value]) => {
      // etcd has gates of its own, which are not checked.
      const gates = name === "feature-gates" && list !== "etcd" ? gatesIn(String(value)) : [];
      return [
        ...unknownNameProblems(list, parent, String(name)),
        ...gates.flatMap((gate) =>
          unknownNameProblems("featureGates", `${parent}.feature-gates`, gate),
        ),
      ];
    });
  const checkFeatureGates = (path: string): Problem[] =>
    Object.entries(asTree(valueAt(settings, path))).flatMap(([gate, isOn]) =>
      // `readKubernetes` leaves `undefined` for a gate with a wrong value, which another rule reports.
      isOn === undefined ? [] : unknownNameProblems("featureGates", path, gate),
    );
  return [
    ...components.flatMap(([list, path]) =>
      checkArguments(list, `${path}.extraArgs`, valueAt(settings, path)),
    ),
    ...checkArguments("kubelet", "kubeletArguments", { extraArgs: settings.kubeletArguments }),
    ...checkFeatureGates("kubelet.featureGates"),
    ...checkFeatureGates("kubeProxy.featureGates"),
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
