// A pod that appends lines to a file in a volume, each with a number and the pod's name.
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

const script =
  "trap exit TERM; while :; do n=$((n + 1)); echo $n $HOSTNAME >>/data/lines; sleep 0.2; done";

const deployment = (claim: string): string => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: lines}
spec:
  selector: {matchLabels: {app: lines}}
  template:
    metadata: {labels: {app: lines}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      volumes: [{name: data, persistentVolumeClaim: {claimName: ${claim}}}]
      containers:
        - name: write
          image: docker.io/library/busybox:1.37.0
          command: ${JSON.stringify(["sh", "-c", script])}
          volumeMounts: [{name: data, mountPath: /data}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`;

const linesOf = async (suite: Suite): Promise<string[]> =>
  (await suite.kubectl("exec deployment/lines -- cat /data/lines")).split("\n");

/** Starts the pod with a claim of the namespace `default`. */
export async function startLineWriter(suite: Suite, claim: string): Promise<void> {
  await suite.kubectl("apply -f -", { input: deployment(claim) });
  await suite.kubectl("rollout status deployment/lines --timeout 100s");
}

/** Expects that a new pod writes after the work, and has all lines of the pod before it. Then the pod is removed. */
export async function expectLinesKept(suite: Suite, work: () => Promise<void>): Promise<void> {
  const before = await linesOf(suite);
  await work();
  await eventually(120, async () => {
    const after = await linesOf(suite);
    expect(after.length).toBeGreaterThan(before.length);
    expect(after.slice(0, before.length)).toEqual(before);
    expect(new Set(after.map((line) => line.split(" ")[1])).size).toBe(2);
  });
  await suite.kubectl("delete deployment lines --cascade=foreground");
}
