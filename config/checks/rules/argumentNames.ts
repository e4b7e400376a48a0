import { argumentsOf } from "../../common/extraArgs";
import type { Problem } from "../../common/problem";
import { asTree, valueAt } from "../../common/tree";
import { readKubernetes } from "../../schema/fragments/fragments";
import { nameProblem, type NameList } from "../../schema/fragments/knownNames";
import type { Settings } from "./rule";

/** The control plane's components. Each row names the component's list of known arguments (knownNames.ts), and its path in `kubernetes`. */
const components: readonly (readonly [NameList, path: string])[] = [
  ["apiServer", "cluster.apiServer"],
  ["controllerManager", "cluster.controllerManager"],
  ["scheduler", "cluster.scheduler"],
  ["etcd", "cluster.etcd.local"],
];

/**
 * Checks that each component knows the arguments and feature gates that the stack file gives it. kubeadm passes any name on, and a
 * component does not start with a name that it does not know.
 */
export function argumentNameProblems({ kubernetes }: Settings<"kubernetes">): Problem[] {
  // `readKubernetes` drops the malformed arguments, which another rule reports.
  const { settings } = readKubernetes(kubernetes);
  const context = { version: kubernetes.version, allowed: kubernetes.allowUnknownKeys ?? [] };
  // `list` says in which list of known names to look `name` up. `parent` is the path, in `kubernetes`, of the setting that has the name.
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

/** Returns the gates' names in a value of `--feature-gates`. For `A=true,kube:B=false`, they are A and B. */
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
