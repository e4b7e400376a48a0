import { loadBalancerCheck } from "../../../components/render/loadBalancer/loadBalancerCheck";
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

const surroundings = {
  virtualIp: "192.0.2.9",
  port: 8443,
  own: "192.0.2.1",
  peers: ["192.0.2.2"],
  apiServers: ["192.0.2.12", "192.0.2.11"],
};

/** Runs the check in the sandbox's own network, in which nginx's health port and these addresses answer. */
function check(
  listening: readonly string[],
  addresses = ["192.0.2.1", "192.0.2.9"],
  command = "/check",
): number {
  machine.write("/check", loadBalancerCheck({ kind: "nginx" }, surroundings), 0o755);
  const all = [...addresses, ...surroundings.peers, ...surroundings.apiServers];
  const servers = listening.map(
    (address) =>
      `openssl s_server -quiet -www -cert /tmp/crt -key /tmp/key -accept ${address} </dev/null &>/dev/null &
      until : >/dev/tcp/${address.replace(":", "/")}; do /usr/bin/sleep 0.05; done 2>/dev/null`,
  );
  const nginx = `use IO::Socket::INET; alarm 20;
    my $s = IO::Socket::INET->new(Listen => 5, LocalAddr => "127.0.0.1:8405", ReuseAddr => 1) or die;
    print "\\n"; close STDOUT; while (my $c = $s->accept) { syswrite $c, "ok\\n" }`;
  const script = `trap 'kill $(jobs -p) $nginx' EXIT
    for address in ${all.join(" ")}; do ip address add $address dev lo; done
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=any -keyout /tmp/key -out /tmp/crt 2>/dev/null
    ${servers.join("\n")}
    read -r < <(exec perl -e '${nginx}' </dev/null 2>/dev/null)
    nginx=$!
    ${command}`;
  return machine.run(["env", "PATH=/usr/bin:/usr/sbin", "bash", "-c", script], "").code;
}

const peer = "192.0.2.2:8443";

it("passes if one API server accepts a connection", () => {
  expect(check([peer, "192.0.2.12:6443"])).toBe(0);
});

it("fails without any API server, if one answers through another load balancer", () => {
  expect(check([peer])).toBe(1);
});

it("passes if no load balancer has an API server, as before the cluster is created", () => {
  expect(check([])).toBe(0);
});

it("passes on a standby without any API server, which has nothing to give up", () => {
  expect(check([peer], ["192.0.2.1"])).toBe(0);
});

it.each([
  ["failure", [peer], 1],
  ["success", [peer, "192.0.2.12:6443"], 0],
])("repeats its last %s while another check still runs", (_, listening, code) => {
  // Without its address, a check that ran would fail. Without its virtual IP, it would pass.
  const lost = code === 0 ? "192.0.2.1" : "192.0.2.9";
  const file = "/run/kubeadm-ha-link/balancer";
  const commands = `mkdir -p /run/kubeadm-ha-link; /check balancer; flock ${file} true
    ip address delete ${lost}/32 dev lo; flock ${file} /check balancer`;
  expect(check(listening, undefined, commands)).toBe(code);
});

it("runs although it cannot keep its result", () => {
  expect(check([peer], undefined, "/check balancer")).toBe(1);
});

it("fails on a host that has lost its own address", () => {
  expect(check([peer, "192.0.2.12:6443"], [])).toBe(1);
});

it.each([
  ["fails if the host loses its own address", "192.0.2.1", 1],
  ["passes if the host loses another address", "192.0.2.11", 0],
])("%s during the check", (_, lost, code) => {
  // The address goes after the check has found its own address, and while `ip monitor` listens.
  machine.write(
    "/wrapper/ip",
    `#!/bin/bash
    [[ $* == *"from 192.0.2.1" && ! -e /tmp/asked ]] || exec /usr/sbin/ip "$@"
    touch /tmp/asked
    /usr/sbin/ip "$@"
    until grep -qE '^\\S+ +0 +\\S+ +00000050 ' /proc/net/netlink; do sleep 0.05; done
    /usr/sbin/ip address delete ${lost}/32 dev lo`,
    0o755,
  );
  expect(check([], ["192.0.2.1"], "PATH=/wrapper:$PATH /check")).toBe(code);
});
