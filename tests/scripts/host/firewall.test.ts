// The step runs the real nft. Each run has a new network, so a stub keeps what the kernel had at the end of the run.
import { firewallRules } from "../../../components/render/hosts/firewallRules";
import { HostToTearDown } from "../../support/hostToTearDown";
import { Sandbox, succeeded } from "../../support/sandbox";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const rules = "/etc/kubeadm-ha-firewall.nft";
const files = [
  rules,
  "/etc/kubeadm-ha-firewall.leaving.nft",
  "/etc/systemd/system/kubeadm-ha-firewall.service",
  "/etc/systemd/system/nftables.service.d/kubeadm-ha-firewall.conf",
];
const RULES = firewallRules("worker", specOf(stackFile({}, { firewall: {} })), 22);

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  machine.stub("systemctl");
  machine.stub("nft", '/usr/sbin/nft "$@" && /usr/sbin/nft list ruleset >/tmp/loaded');
});
afterEach(() => machine.remove());

const configure = (HOSTS, more = {}) =>
  machine.step("configure-firewall", { HOST_NAME: "w1", RULES, HOSTS, ...more }, "worker");
const admitted = () =>
  [...(machine.read("/tmp/loaded") ?? "").matchAll(/(10\.0\.0\.\d|fd00::\d)( timeout \w+)?/g)]
    .map(([element]) => element)
    .sort();
function admittedAfterBoot() {
  expect(machine.run(["nft", "-f", rules], "")).toEqual(succeeded);
  return admitted();
}

it("admits the hosts in both families, now and after a boot", () => {
  expect(configure("10.0.0.1 10.0.0.2 fd00::1")).toEqual(succeeded);
  expect(admitted()).toEqual(["10.0.0.1", "10.0.0.2", "fd00::1"]);
  expect(admittedAfterBoot()).toEqual(["10.0.0.1", "10.0.0.2", "fd00::1"]);
  expect(machine.read(files[2])).toContain("Before=network-pre.target");
  expect(machine.read(files[3])).toContain(`ExecReload=-/usr/sbin/nft -f ${rules}\n`);
});

it("needs no address if all hosts are in trusted networks", () => {
  expect(configure("")).toEqual(succeeded);
  expect(machine.read("/tmp/loaded")).toContain("udp dport 8472 drop");
});

it("admits a host that leaves through failed runs and boots, and for a short time after the run's end", () => {
  configure("10.0.0.1 10.0.0.2 10.0.0.3");
  configure("10.0.0.1 10.0.0.2");
  expect(configure("10.0.0.1 10.0.0.4")).toEqual(succeeded);
  const all = ["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4"];
  expect(admitted()).toEqual(all);
  expect(admittedAfterBoot()).toEqual(all);
  expect(configure("10.0.0.1 10.0.0.4", { DISMISS: "yes" })).toEqual(succeeded);
  expect(admitted()).toEqual([
    "10.0.0.1",
    "10.0.0.2 timeout 2m",
    "10.0.0.3 timeout 2m",
    "10.0.0.4",
  ]);
  expect(admittedAfterBoot()).toEqual(["10.0.0.1", "10.0.0.4"]);
});

it("keeps a host whose removal is taken back", () => {
  configure("10.0.0.1 10.0.0.2");
  configure("10.0.0.1");
  configure("10.0.0.1 10.0.0.2");
  configure("10.0.0.1 10.0.0.2", { DISMISS: "yes" });
  expect(admitted()).toEqual(["10.0.0.1", "10.0.0.2"]);
});

it("keeps the previous rules if nftables rejects the new ones", () => {
  configure("10.0.0.1");
  const before = machine.read(rules);
  const { code, stderr } = configure("10.0.0.1", { RULES: "table nonsense\n{" });
  expect(code).toBe(1);
  expect(stderr).toContain("w1: configure-firewall: nftables rejects the firewall's rules");
  expect(machine.read(rules)).toBe(before);
});

it.each([
  ["loaded", "", false],
  ["flushed with all other rules", "nft flush ruleset", true],
  ["flushed from their table", "nft flush table inet kubeadm-ha-firewall", true],
])("status knows if the rules are %s", (_, command, isMissing) => {
  configure("10.0.0.1");
  const { stdout } = machine.bash(
    `LOG=/dev/null; nft -f ${rules}\n${command}\nif firewall_is_missing; then echo missing; fi`,
  );
  expect(stdout).toBe(isMissing ? "missing\n" : "");
});

it("a teardown removes the firewall", () => {
  const host = new HostToTearDown();
  try {
    host.makeControlPlane();
    for (const file of files) host.write(file, "");
    expect(host.teardown()).toEqual(succeeded);
    expect(files.filter((file) => host.has(file))).toEqual([]);
    expect(host.calls("nft")).toContain("nft delete table inet kubeadm-ha-firewall");
  } finally {
    host.remove();
  }
});
