// Tests served-ports.sh with the real nft, in the sandbox's own network. Each call of the sandbox begins without rules, as after a reboot.
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  for (const name of ["systemctl", "conntrack"]) machine.stub(name);
  for (const port of [80, 443]) machine.listen("192.0.2.1", port);
  machine.listen("192.0.2.3", 443);
});
afterEach(() => machine.remove());

/** Runs bash text, and adds this node's ports that then accept connections to its output. */
function openAfter(text: string): string {
  const { stdout, stderr } = machine.bash(`HOST_NAME=w1 STEP=test
    SERVED_PORTS=$'192.0.2.1 80 192.0.2.3\\n192.0.2.1 443 192.0.2.2 192.0.2.3'
    ${text}
    for port in 80 443; do ! tcp_open 192.0.2.1 $port || echo $port; done`);
  expect(stderr).toBe("");
  return stdout.trim().replaceAll("\n", " ");
}

it("closes only the ports that another node serves, also twice and after a reboot", () => {
  expect(openAfter("close_served_ports; close_served_ports")).toBe("80");
  const dropIn = machine.read("/etc/systemd/system/kubelet.service.d/kubeadm-ha-ports.conf");
  expect(openAfter(dropIn?.split("ExecStartPre=-")[1] ?? "")).toBe("80");
});

it.each([
  ["at the end of the turn", "return_node() { :; }; return_this_node"],
  ["after a failure", "patch_turn() { :; }; uncordon_unless_half_changed"],
  [
    "if a repeated step finds no other node",
    "SERVED_PORTS='192.0.2.1 443 192.0.2.2'; close_served_ports",
  ],
])("opens them %s, and leaves no unfinished work", (_, text) => {
  expect(openAfter(`close_served_ports; ${text}; unfinished_work`)).toBe("80 443");
});

it("opens them if the last other node has closed its own meanwhile", () => {
  machine.stub("systemctl", "ip address del 192.0.2.3/32 dev lo");
  expect(openAfter("close_served_ports")).toBe("80 443");
});

it("waits for open connections, but not for ever", () => {
  expect(openAfter("close_served_ports; echo ${SECONDS}s")).toBe("0s 80");
  machine.stub("conntrack", "echo tcp 6 ESTABLISHED");
  expect(openAfter("close_served_ports; echo ${SECONDS}s")).toBe("30s 80");
});
