import type { StepParameters } from "../../../components/steps/steps";
import type { Role } from "../../../config/facts/topology";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  // No service is active; `is-active` is only a question.
  machine.stub("systemctl", "[[ $1 != is-active ]]");
  for (const name of ["systemd-run", "nft"]) machine.stub(name);
});
afterEach(() => machine.remove());

const begin = (
  parameters: Pick<StepParameters["begin-drill"], "ACTION" | "TARGET"> & { PEERS?: string },
  role: Role = "control-plane",
): Outcome =>
  machine.step("begin-drill", { HOST_NAME: "cp1", DURATION: "30", PEERS: "", ...parameters }, role);
const changes = (): string[] => machine.calls().filter((call) => !call.includes("is-active"));
const endingWith = (command: string): string =>
  `systemd-run --quiet --collect --unit=kubeadm-ha-end-drill --on-active=30 --timer-property=AccuracySec=100ms bash -c ${command}`;

describe("a fault", () => {
  it("of a service begins when systemd has the command that ends it", () => {
    expect(begin({ ACTION: "stop", TARGET: "haproxy" }, "load-balancer")).toEqual(succeeded);
    expect(changes()).toEqual([endingWith("systemctl start haproxy"), "systemctl stop haproxy"]);
  });

  it.each(["stop", "isolate"] as const)("does not begin if systemd cannot end it: %s", (ACTION) => {
    machine.stub("systemd-run", "echo 'Unit was already loaded' >&2; exit 1");
    const { code, stderr } = begin({ ACTION, TARGET: "keepalived", PEERS: "192.168.1.22" });
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/^Unit was already loaded\ncp1: begin-drill: .*so none was caused/),
    ]);
    expect(changes().filter((call) => !call.startsWith("systemd-run"))).toEqual([]);
  });

  it("of the network drops what comes from other hosts and goes to them, and takes the virtual IP away", () => {
    machine.stub("nft", "cat >/rules");
    const PEERS = "192.168.1.22,192.168.1.9";
    expect(begin({ ACTION: "isolate", TARGET: "keepalived", PEERS })).toEqual(succeeded);
    const table = "table ip kubeadm-ha-drill";
    expect(changes()).toEqual([
      endingWith(`nft 'add ${table}; delete ${table}'; systemctl start keepalived`),
      "nft -f -",
      "systemctl stop keepalived",
    ]);
    expect(machine.read("/rules")).toContain(`ip saddr { ${PEERS} } drop`);
    expect(machine.read("/rules")).toContain(`ip daddr { ${PEERS} } drop`);
    expect(machine.read("/rules")).toContain("hook forward priority filter; policy accept;");
  });

  it("that takes a worker away also drops the packets of its pods", () => {
    machine.stub("nft", "cat >/rules");
    expect(begin({ ACTION: "remove", TARGET: "", PEERS: "192.168.1.22" }, "worker")).toEqual(
      succeeded,
    );
    expect(changes()).toEqual([expect.stringMatching(/^systemd-run .*delete table/), "nft -f -"]);
    expect(machine.read("/rules")).toContain("ip saddr { 192.168.1.22 } drop");
    expect(machine.read("/rules")).toContain("hook forward priority filter; policy drop;");
  });

  it("of a static pod kills its container, which the kubelet starts again", () => {
    machine.stub(
      "ctr",
      `case $* in
        *containers*kube-apiserver) echo abc ;;
        *"tasks ls") printf 'TASK PID STATUS\\nabc 1 RUNNING\\ndef 2 RUNNING\\n' ;;
      esac`,
    );
    expect(begin({ ACTION: "kill", TARGET: "kube-apiserver" })).toEqual(succeeded);
    expect(changes().at(-1)).toBe("ctr -n k8s.io tasks kill --signal SIGKILL abc");
    const { code, stderr } = begin({ ACTION: "kill", TARGET: "etcd" });
    expect([code, stderr]).toEqual([1, expect.stringContaining("etcd does not run")]);
  });

  it("of an external etcd kills the service, which systemd starts again", () => {
    machine.stub("systemctl");
    expect(begin({ ACTION: "kill", TARGET: "etcd" }, "etcd")).toEqual(succeeded);
    expect(changes()).toEqual(["systemctl kill --signal=KILL etcd"]);
  });
});
