import { eventually } from "../eventually";
import { Suite } from "../suite/suite";

const manifest = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      tolerations: [{operator: Exists}]
      containers:
        - name: web
          image: registry.lab/lab/web:1
          args: [serve]
          ports: [{containerPort: 8080}]
          readinessProbe: {httpGet: {port: 8080, path: /}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
`;

/** Starts a pod on every node. Each must reach the pod on the next node, and a Service by its name. */
export async function expectPodNetwork(suite: Suite, nodeCount: number): Promise<void> {
  await suite.kubectl("apply -f -", { input: manifest });
  await suite.kubectl("rollout status daemonset/web --timeout=100s");
  const list = await suite.kubectl(
    `get pods -l app=web -o jsonpath='{range .items[*]}{.metadata.name} {.status.podIP}{"\\n"}{end}'`,
  );
  const pods = list.split("\n").map((line) => line.split(" "));
  expect(pods).toHaveLength(nodeCount);
  for (const [i, [from]] of pods.entries()) {
    // Retried, because kube-proxy may still be configuring the Service.
    const answering = async (url: string): Promise<string | undefined> =>
      (await eventually(30, () => suite.kubectl(`exec ${from} -- /web get ${url}`))).split(" ")[0];
    const [next, address] = pods[(i + 1) % pods.length] ?? [];
    expect(await answering(`http://${address}:8080/`)).toBe(next);
    expect(pods.map(([name]) => name)).toContain(await answering("http://web/"));
  }
  await suite.kubectl("delete daemonset,service web --wait=false");
}

/** What the pod `server` answers to another pod. Both run the lab's web server. */
export async function askServer(suite: Suite, from: string): Promise<string> {
  const address = await suite.kubectl("get pod server -o jsonpath={.status.podIP}");
  // Without an address, the pod would ask itself.
  if (address === "") throw new Error("the pod server has no address yet");
  return suite.kubectl(`exec ${from} -- /web get http://${address}:8080/`);
}
