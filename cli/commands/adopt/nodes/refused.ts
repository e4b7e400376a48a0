// Runs the settings that `kubeadm-ha adopt` has found on a node through the validation of stack files. A setting that the validation
// refuses is dropped and reported as a loss. A "leaf" is one setting: its keys and its value.
import { argumentNameProblems } from "../../../../config/checks/rules/argumentNames";
import { decidedSettingProblems } from "../../../../config/checks/rules/decidedSettings";
import {
  containerdProblems,
  kubernetesFragmentProblems,
} from "../../../../config/checks/rules/fragments";
import type { Problem } from "../../../../config/common/problem";
import { withoutIndexes } from "../../../../config/schema/fragments/readFragment";
import { containerd, kubernetes } from "../../../../config/schema/kubernetes";
import { loss } from "../findings";
import { isAt, leafPathOf, treeOf, type Leaf, type ProgramSettings } from "./leaves";

/** The settings that take another program's configuration, each with the words by which a message introduces one of its keys. */
const programs = {
  "kubernetes.kubelet": "the kubelet's setting",
  "kubernetes.kubeletArguments": "the kubelet's argument",
  "kubernetes.kubeProxy": "kube-proxy's setting",
  "containerd.settings": "containerd's setting",
};

/** Settings that a stack file can have. */
export interface Accepted extends ProgramSettings {
  /** The paths that `allowUnknownKeys` needs for them. */
  readonly unknown: readonly string[];
}

/** Returns the leaves that `setting` accepts, and a loss for each of the others. */
export function dropRefusedSettings(
  setting: keyof typeof programs,
  { leaves, remarks }: ProgramSettings,
  version: string,
): Accepted {
  const problemsWith = (allowed: readonly string[]): Problem[] =>
    validationProblems(setting, leaves, version, allowed);
  // The validation runs twice. The first run finds the keys that `allowUnknownKeys` can allow, and the second what is still refused.
  const unknown = problemsWith([])
    .filter(isKnownToProgram)
    .map(({ path }) => withoutIndexes(path));
  // A path such as "kubernetes.kubelet.clusterDNS[0]" becomes "clusterDNS", and a message loses the fix after its semicolon.
  const problems = problemsWith(unknown).map(({ path, message }) => ({
    path: path.slice(setting.length + 1).replace(/\[.*/, ""),
    reason: message.replace(/;.*/s, ""),
  }));
  const losses = problems.map(({ path, reason }) =>
    loss(
      `${programs[setting]} ${path} ends, because ${setting} does not take it (${reason})`,
      "correct or remove it where it is set",
    ),
  );
  // A problem may be about a leaf, about a section above the leaf, or about something inside its value.
  const isRefused = (leaf: Leaf): boolean =>
    problems.some(({ path }) => isAt(leaf, path) || path.startsWith(`${leafPathOf(leaf)}.`));
  return {
    leaves: leaves.filter((leaf) => !isRefused(leaf)),
    remarks: [...remarks, ...losses],
    unknown,
  };
}

/**
 * Whether a problem only says that our lists lack a name which the program knows. That holds for an argument or a feature gate
 * ("unknown-name"), because a program of Kubernetes would not be running with an unknown one. It also holds for containerd's keys, which
 * containerd has listed itself. It does not hold for a key in a file of Kubernetes: the program ignores an unknown one, and kubeadm
 * refuses it.
 */
function isKnownToProgram({ path, code }: Problem): boolean {
  if (!/^[\w.[\]/-]+$/.test(path)) return false;
  return code === (path.startsWith("containerd.") ? "unknown-key" : "unknown-name");
}

function validationProblems(
  setting: string,
  leaves: readonly Leaf[],
  version: string,
  allowUnknownKeys: readonly string[],
): Problem[] {
  const [section, key = ""] = setting.split(".");
  const given = { [key]: treeOf(leaves), allowUnknownKeys };
  if (section === "containerd") return containerdProblems({ containerd: containerd.parse(given) });
  const settings = { kubernetes: kubernetes.parse({ version, ...given }) };
  return [decidedSettingProblems, kubernetesFragmentProblems, argumentNameProblems].flatMap(
    (find) => find(settings),
  );
}
