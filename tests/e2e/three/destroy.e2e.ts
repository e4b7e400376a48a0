import { machines, three, threeMachines } from "../support/suite/threeMachines";

beforeAll(() => three.ensureAnyCluster(threeMachines));

it("pulumi destroy cleans machines that have several roles", async () => {
  await three.pulumiDestroy();
  for (const name of machines) {
    const left = "ls -d /var/lib/kubeadm-ha /etc/haproxy /etc/kubernetes 2>/dev/null || true";
    expect([name, await three.outputOf(name, left)]).toEqual([name, ""]);
  }
});
