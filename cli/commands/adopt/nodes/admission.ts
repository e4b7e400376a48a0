import type { Finding } from "../description";
import { note, obstacle, unchecked } from "../findings";
import type { FoundHost } from "../foundCluster";

const subject = "whether the API accepts kubeadm-ha's test pods";

/** Asks the API, in a dry run, for the test pods of the proofs. */
export async function admissionFindings(host: FoundHost, image: string): Promise<Finding[]> {
  let printed: string;
  try {
    printed = await host.inspect("try-test-pods", { IMAGE: image });
  } catch (error) {
    return [unchecked(subject, error)];
  }
  const [result = "", ...words] = printed.trim().split(/\s+/);
  const said = words.join(" ");
  if (result === "") return [];
  if (result === "refused") {
    return [
      note(
        `admission refuses kubeadm-ha's test pods, so no run will check that pods start and have a network: ${said}`,
        "let that policy leave out what has the label app.kubernetes.io/name=kubeadm-ha-verify in kube-system",
      ),
    ];
  }
  if (!said.includes("failed calling webhook")) return [unchecked(subject, said.slice(0, 300))];
  return [
    obstacle(
      `a webhook that must admit kubeadm-ha's test pods does not answer: ${said.slice(0, 600)}`,
      "find it with `kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations`; repair it, or exempt the namespace kube-system in its namespaceSelector with `kubectl edit`",
    ),
  ];
}
