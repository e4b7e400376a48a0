import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

/** Waits until CoreDNS has been rolled out: `reconcile-members` moves one of its pods after joins, and does not wait. */
export async function expectCorednsReady(suite: Suite): Promise<void> {
  const coredns = "--namespace kube-system rollout status deployment/coredns --timeout=120s";
  await suite.kubectl(coredns);
  // The old pods may still be terminating.
  await eventually(60, async () => {
    const pods = "get pods --namespace kube-system --selector k8s-app=kube-dns";
    const ending = "-o jsonpath='{.items[*].metadata.deletionTimestamp}'";
    expect(await suite.kubectl(`${pods} ${ending}`)).toBe("");
  });
}

/** The last release may leave both pods on one of two nodes, and the next `reconcile-members` would move one. */
export async function spreadCoredns(suite: Suite): Promise<void> {
  await expectCorednsReady(suite);
  const pods = "--namespace kube-system get pods --selector k8s-app=kube-dns";
  const nodes = await suite.kubectl(`${pods} -o jsonpath='{.items[*].spec.nodeName}'`);
  if (new Set(nodes.split(" ")).size > 1) return;
  const [first] = (await suite.kubectl(`${pods} -o name`)).split("\n");
  await suite.kubectl(`--namespace kube-system delete ${first}`);
  await expectCorednsReady(suite);
}
