// Runs the settings that `kubeadm-ha adopt` has found on a node through the validation of stack files. A setting that the validation
// refuses is dropped. The report lists it as a loss.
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

/** The settings of one program that a stack file can have. */
export interface Accepted extends ProgramSettings {
  /** The paths that the stack file must list in `allowUnknownKeys`, because kubeadm-ha's tables of known names lack them. */
  readonly unknown: readonly string[];
}

/**
 * Returns the leaves that a stack file accepts, and adds a loss to the remarks for each problem with the others.
 *
 * @param setting the place in the stack file where the leaves are to go, such as "kubernetes.kubelet".
 */
export function dropRefusedSettings(
  setting: keyof typeof programs,
  { leaves, remarks }: ProgramSettings,
  version: string,
): Accepted {
  const problemsWith = (allowed: readonly string[]): Problem[] =>
    validationProblems(setting, leaves, version, allowed);
  // The validation runs twice. The first pass finds the keys for `allowUnknownKeys`. The second finds what is refused even then.
  const unknown = problemsWith([])
    .filter(isKnownToProgram)
    .map(({ path }) => withoutIndexes(path));
  // A path such as "kubernetes.kubelet.clusterDNS[0]" becomes "clusterDNS". A message has the form "REASON; FIX", and keeps only REASON.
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
 * Whether a problem only means that our tables lack a name which the program itself knows.
 *
 * - An unknown argument or feature gate ("unknown-name") is real, because a program of Kubernetes would not start with a wrong one.
 * - An unknown key of containerd is real, because it comes from containerd's own dump of its settings.
 * - An unknown key in a configuration file of Kubernetes may be a mistake. The program ignores such a key, but kubeadm refuses it.
 */
function isKnownToProgram({ path, code }: Problem): boolean {
  // A path with unusual characters, such as a space, is never offered for `allowUnknownKeys`.
  if (!/^[\w.[\]/-]+$/.test(path)) return false;
  return code === (path.startsWith("containerd.") ? "unknown-key" : "unknown-name");
}

/** Builds a small stack file section that has only these leaves at `setting`, and returns what the validation says about it. */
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
