// tests/validation/removedBalancer.test.ts runs this step on the holder of the virtual IP, with the real keepalived.
import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  machine.stub("systemctl");
});
afterEach(() => machine.remove());

function leaveHostOf(cluster: string): Outcome {
  machine.write("/var/lib/kubeadm-ha/marker", `cluster=${cluster}\nname=lb1\nrole=load-balancer\n`);
  const values = { CLUSTER_ID: "c1", VIRTUAL_IP: "192.0.2.9", PORT: "6443", TAKEOVER_SECONDS: "1" };
  const input = assignments({ HOST_NAME: "lb1", ...values }) + programOf("leave-load-balancer");
  return machine.run(["bash", "-s"], input);
}

it("stops a standby for good, also if the virtual IP does not answer", () => {
  expect(leaveHostOf("c1")).toEqual(succeeded);
  expect(machine.calls()).toEqual(["systemctl stop keepalived", "systemctl disable keepalived"]);
});

it.each(["c12", "released-c1"])("spares a host of the cluster %s", (cluster) => {
  expect(leaveHostOf(cluster)).toEqual(succeeded);
  expect(machine.calls()).toEqual([]);
});
