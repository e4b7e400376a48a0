// Real packets meet the rendered rules. A host and its clients each have a network namespace, without a way to any other network.
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { firewallRules } from "../../components/render/hosts/firewallRules";
import { specOf } from "../support/spec";
import { dualStack, stackFile } from "../support/stackFile";

const clients = {
  stranger: "eth0 192.168.1.200",
  stranger6: "eth0 2001:db8::200",
  member: "eth0 192.168.1.22",
  member6: "eth0 2001:db8::22",
  office: "eth0 192.168.1.130",
  office6: "eth0 2001:db8::130",
  pod: "cni0 10.244.0.7",
  forgedPod: "eth0 10.244.0.8",
};

/** By client, the ports at which its first packet arrives on a host of this role. */
function reached(role, settings, ports, names, sshPort = 22) {
  const file = dualStack(stackFile({ etcd: role === "etcd" ? 3 : 0 }, settings));
  const members = ["hosts_ip { 192.168.1.22 }", "hosts_ip6 { 2001:db8::22 }"]
    .map((elements) => `add element inet kubeadm-ha-firewall ${elements}\n`)
    .join("");
  const script = join(__dirname, "../support/sendPackets.sh");
  const printed = execFileSync(
    "unshare",
    ["--net", "bash", script, ports, ...names.map((name) => clients[name])],
    { input: firewallRules(role, specOf(file), sshPort) + members, encoding: "utf8" },
  );
  return Object.fromEntries(printed.split("\n", names.length).map((line, i) => [names[i], line]));
}

it("a control plane node closes its inner ports to all but the hosts and the pods, in both families", () => {
  const open = "22/tcp 80/tcp 6443/tcp 30080/tcp 30080/udp";
  const all = `${open} 2379/tcp 2380/tcp 2381/tcp 10250/tcp 10256/tcp 10257/tcp 10259/tcp 10080/tcp 8472/udp`;
  const names = ["stranger", "stranger6", "forgedPod", "member", "member6", "pod"];
  expect(reached("control-plane", { firewall: {}, ingress: {} }, all, names)).toEqual({
    stranger: open,
    stranger6: open,
    forgedPod: open,
    member: all,
    member6: all,
    pod: all,
  });
});

it("a host port that is translated to a pod's address is closed too", () => {
  // sendPackets.sh translates the ports 10443 and 30443, as the pod network and kube-proxy would.
  const settings = { firewall: { nodePortsFrom: [] }, ingress: {} };
  expect(reached("worker", settings, "10443/tcp 30443/tcp", ["stranger", "member"])).toEqual({
    stranger: "",
    member: "10443/tcp 30443/tcp",
  });
});

it("an etcd host closes etcd, and leaves SSH alone", () => {
  const ports = "22/tcp 2379/tcp 2380/tcp";
  expect(reached("etcd", { firewall: {} }, ports, ["stranger", "member"])).toEqual({
    stranger: "22/tcp",
    member: ports,
  });
});

it("trusted networks reach everything, also if they overlap", () => {
  const firewall = { trustedNetworks: ["192.168.1.128/26", "192.168.1.130", "2001:db8::100/120"] };
  const ports = "10250/tcp 8472/udp";
  expect(reached("worker", { firewall }, ports, ["office", "office6", "stranger"])).toEqual({
    office: ports,
    office6: ports,
    stranger: "",
  });
});

it("a limit for the API leaves the ingress open, and admits to nothing else", () => {
  const settings = { firewall: { apiFrom: ["192.168.1.128/26"] }, ingress: {} };
  const ports = "443/tcp 6443/tcp 8405/tcp";
  expect(reached("load-balancer", settings, ports, ["office", "stranger", "stranger6"])).toEqual({
    office: "443/tcp 6443/tcp",
    stranger: "443/tcp",
    stranger6: "443/tcp",
  });
});

it("a limit for the node ports follows the API server's range, and spares SSH and the API", () => {
  const settings = {
    firewall: { nodePortsFrom: ["192.168.1.130"] },
    kubernetes: {
      version: "1.37.2",
      cluster: { apiServer: { extraArgs: { "service-node-port-range": "20-30000" } } },
    },
  };
  const open = "22/tcp 2222/tcp 6443/tcp 30001/tcp";
  const ports = `${open} 80/tcp 30000/udp 2379/tcp`;
  expect(reached("control-plane", settings, ports, ["stranger", "office"], 2222)).toEqual({
    stranger: open,
    office: `${open} 80/tcp 30000/udp`,
  });
});

it("the scrapers of monitoring reach the metrics, and not etcd", () => {
  const settings = { firewall: { apiFrom: [] }, monitoring: { scrapers: ["192.168.1.130"] } };
  const metrics = "2381/tcp 6443/tcp 9110/tcp 10250/tcp 10257/tcp";
  expect(reached("control-plane", settings, `${metrics} 2379/tcp`, ["office", "stranger"])).toEqual(
    {
      office: metrics,
      stranger: "",
    },
  );
});

it("Cilium's ports are closed, and without a tunnel pods are admitted by their addresses", () => {
  const network = { cni: { plugin: "cilium", routing: "native", encryption: "wireguard" } };
  const ports = "4240/tcp 51871/udp 10250/tcp";
  expect(reached("worker", { firewall: {}, network }, ports, ["stranger", "forgedPod"])).toEqual({
    stranger: "",
    forgedPod: ports,
  });
});
