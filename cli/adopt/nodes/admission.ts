import type { Tree } from "../../../components/text/merge";
import type { Finding } from "../description";
import { obstacle, unchecked } from "../findings";
import type { FoundHost } from "../foundCluster";

/** The words of webhooks, admission policies, quotas, Pod Security and LimitRanges. Any other error may pass by itself. */
const refusal =
  /denied (the )?request|failed calling webhook|(exceeded|failed|insufficient) quota|violates PodSecurity|(minimum|maximum) \S+ usage per/;

const subject = "whether the API accepts kubeadm-ha's test pods";

/** Asks the API, in a dry run, for the test pods of the proofs (`probe_pod` and `probe_daemon` in components/scripts/kubernetes/). */
export async function admissionFindings(host: FoundHost, image: string): Promise<Finding[]> {
  for (const [path, object] of testObjects(image)) {
    let printed: string;
    try {
      printed = await host.inspect("try-object", {
        API_PATH: path,
        OBJECT: JSON.stringify(object),
      });
    } catch (error) {
      return [unchecked(subject, error)];
    }
    const said = printed.replace(/\s+/g, " ").trim();
    if (said === "") continue;
    if (!refusal.test(said)) return [unchecked(subject, said.slice(0, 300))];
    return [
      obstacle(
        [],
        `the API refuses the test pods with which kubeadm-ha proves each change: ${said.slice(0, 600)}`,
        "exempt the namespace kube-system from that rule",
      ),
    ];
  }
  return [];
}

function testObjects(image: string): (readonly [path: string, object: Tree])[] {
  const labels = { app: "kubeadm-ha-verify", run: "0" };
  const metadata = { generateName: `${labels.app}-`, labels };
  const spec = {
    terminationGracePeriodSeconds: 0,
    enableServiceLinks: false,
    automountServiceAccountToken: false,
    tolerations: [{ operator: "Exists" }],
    containers: [{ name: "pause", image, imagePullPolicy: "IfNotPresent" }],
  };
  const daemons = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
  return [
    ["/api/v1/namespaces/kube-system/pods", { apiVersion: "v1", kind: "Pod", metadata, spec }],
    [
      "/apis/apps/v1/namespaces/kube-system/daemonsets",
      { apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec: daemons },
    ],
  ];
}
