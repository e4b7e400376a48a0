// Checks that Cilium, metrics-server, the hardened profile and the fast failover do their work, on cp1, cp2, cp3 and w1.
import { fastTimers } from "../../../../config/facts/failover";
import { auditLog, runPrivileged, storedSecret } from "../cluster/hardening";
import { askServer } from "../cluster/podNetwork";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";

/** A pod that Pod Security accepts. */
const pod = (name: string, node: string): string => `---
apiVersion: v1
kind: Pod
metadata: {name: ${name}, labels: {role: ${name}}}
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: web
      image: registry.lab/lab/web:1
      args: [serve]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`;

/** Nothing of it is on cp2, which is lost for a while. */
const workload = `${pod("server", "cp1")}${pod("friend", "cp3")}${pod("stranger", "cp3")}---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: server}
spec:
  podSelector: {matchLabels: {role: server}}
  ingress: [{from: [{podSelector: {matchLabels: {role: friend}}}]}]
`;

/** Expects that a NetworkPolicy lets one pod through, and blocks another. The pods have no owner, so they must not stay for a drain. */
export async function expectPolicy(suite: Suite): Promise<void> {
  await eventually(90, () => suite.kubectl("apply -f -", { input: workload }));
  try {
    expect(await eventually(180, () => askServer(suite, "friend"))).toMatch(/^server /);
    await eventually(90, () =>
      expect(askServer(suite, "stranger")).rejects.toThrow(/deadline exceeded|timeout/i),
    );
  } finally {
    await eventually(90, () =>
      suite.kubectl("delete --ignore-not-found pods server friend stranger"),
    );
  }
}

/** Expects the metrics of these control planes and of w1, and the logs of their schedulers. */
export async function expectMetricsAndLogs(
  suite: Suite,
  controlPlanes: readonly string[],
): Promise<void> {
  await eventually(180, async () => {
    const top = await suite.kubectl("top nodes");
    for (const name of [...controlPlanes, "w1"])
      expect(top).toMatch(new RegExp(`^${name} +\\d+m `, "m"));
  });
  for (const name of controlPlanes) {
    const logs = `-n kube-system logs --tail=1 kube-scheduler-${name}`;
    expect(await eventually(30, () => suite.kubectl(logs))).not.toBe("");
  }
}

/** Expects that Pod Security refuses a privileged pod, and that a new Secret is encrypted in etcd and named in one audit log. */
export async function expectHardened(
  suite: Suite,
  controlPlanes: readonly string[],
): Promise<void> {
  await expect(runPrivileged(suite, "default", "agent")).rejects.toThrow(/violates PodSecurity/);
  const name = `secret-${Date.now().toString(36)}`;
  await suite.kubectl(`create secret generic ${name} --from-literal=password=open-sesame`);
  const stored = await storedSecret(suite, "cp1", "default", name);
  expect(stored).toMatch(/^k8s:enc:secretbox:/);
  expect(stored).not.toContain("open-sesame");
  const search = `grep '"verb":"create".*"resource":"secrets".*"name":"${name}"' ${auditLog} || true`;
  const found = await Promise.all(controlPlanes.map((host) => suite.outputOf(host, search)));
  expect(found.filter(Boolean)).toHaveLength(1);
}

/** Expects what `failover: fast` gives each node: a short Lease, and a CoreDNS of its own. */
export async function expectFastFailover(suite: Suite, nodes: readonly string[]): Promise<void> {
  await eventually(180, async () => {
    const leases = "-n kube-node-lease get leases -o jsonpath={..leaseDurationSeconds}";
    const dns = "-n kube-system get daemonset coredns-on-node -o jsonpath={.status.numberReady}";
    expect({ leases: await suite.kubectl(leases), readyDns: await suite.kubectl(dns) }).toEqual({
      leases: nodes.map(() => fastTimers.lease).join(" "),
      readyDns: String(nodes.length),
    });
  });
}
