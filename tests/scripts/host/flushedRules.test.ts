// The timer's commands run with the real nft and iptables. Each run has a new network, so a test loads, flushes and restores in one run.
import { firewallRules } from "../../../components/render/hosts/firewallRules";
import { metricsRules } from "../../../components/render/hosts/hostMetrics";
import { HostToTearDown } from "../../support/hostToTearDown";
import { Sandbox, succeeded } from "../../support/sandbox";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const unit = "/etc/systemd/system/kubeadm-ha-restore-rules";
const tasks = "/run/containerd/io.containerd.runtime.v2.task/k8s.io";

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  machine.stub("systemctl");
  machine.stub("iptables", 'exec /usr/sbin/iptables-nft "$@"');
  expect(machine.bash("schedule_restore_of_rules worker")).toEqual(succeeded);
});
afterEach(() => machine.remove());

/** Runs bash text, in which `tick` runs the service once, and returns the printed lines. */
function run(text: string): string[] {
  const commands = machine.read(`${unit}.service`)?.match(/(?<=^ExecStart=-).*/gm) ?? [];
  const script = `tick() {\n${commands.join("\n")}\n}\n${text}`;
  const { code, stdout, stderr } = machine.run(["bash", "-ec", script], "");
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  return stdout.split("\n").filter(Boolean);
}

describe("our tables", () => {
  const rules = {
    "/etc/kubeadm-ha-firewall.nft": firewallRules("worker", specOf(stackFile({})), 22),
    "/etc/kubeadm-ha-metrics.nft": metricsRules([9110], ["10.0.0.0/8"]),
    "/etc/keepalived/kubeadm-ha.nft":
      "table ip kubeadm-ha-vrrp {\n chain input {\n ip protocol 112 drop\n }\n}\n",
  };
  beforeEach(() => {
    for (const [file, text] of Object.entries(rules)) machine.write(file, text);
    machine.stub("nft");
    const prepare = `keep_loaded "$METRICS_RULES_FILE"; SERVED_PORTS='10.0.0.1 80' refuse_connections 80`;
    machine.write("/run/kubeadm-ha/lock", "");
    expect(machine.bash(prepare)).toEqual(succeeded);
    machine.delete("/stubs/nft");
  });
  const loading = (table: string): string =>
    `restore-rules: loading the flushed table ${table} again`;

  it("come back after a flush, and are left alone otherwise", () => {
    const printed = run(`tick >/dev/null; nft list ruleset >/tmp/before; tick
      nft flush ruleset; tick; nft list ruleset | cmp - /tmp/before
      nft flush table inet kubeadm-ha-firewall; tick; tick`);
    const tables = ["inet kubeadm-ha-firewall", "inet kubeadm-ha-metrics", "ip kubeadm-ha-vrrp"];
    expect(printed).toEqual(
      [...tables, "ip kubeadm-ha-ports", "inet kubeadm-ha-firewall"].map(loading),
    );
  });

  it("stay away while they are turned off, or being removed", () => {
    machine.stub("systemctl", "[[ $1 != is-active ]]");
    machine.delete(
      "/etc/systemd/system/nftables.service.d/kubeadm-ha-metrics.conf",
      "/etc/systemd/system/kubelet.service.d/kubeadm-ha-ports.conf",
    );
    expect(run("tick; nft list ruleset")).toEqual([]);
  });
});

describe("host ports", () => {
  const [running, ended] = ["a".repeat(64), "b".repeat(64)];
  const portmap = { type: "portmap", capabilities: { portMappings: true } };
  const portMappings = [{ HostPort: 80, ContainerPort: 8000, Protocol: "tcp", HostIP: "" }];
  const result = { cniVersion: "1.0.0", ips: [{ address: "10.244.1.2/24" }] };
  /** Writes what containerd keeps of a pod's call of a network. */
  function cache(name: string, id: string, link: string, plugins: readonly object[]): void {
    const config = btoa(JSON.stringify({ name, cniVersion: "1.0.0", plugins }));
    const call = { kind: "cniCacheV1", config, capabilityArgs: { portMappings }, result };
    machine.write(`/var/lib/cni/results/${name}-${id}-${link}`, JSON.stringify(call));
  }
  beforeEach(() => {
    machine.write("/etc/cni/net.d/05-cilium.conflist", JSON.stringify({ plugins: [portmap] }));
    machine.write(`${tasks}/${running}/init.pid`, "7");
    for (const id of [running, ended]) {
      cache("portmap", id, "eth0", [{ type: "cilium-cni" }, portmap]);
      cache("cni-loopback", id, "lo", [{ type: "loopback" }]);
    }
    machine.write(
      "/opt/cni/bin/portmap",
      `#!/bin/bash
      cat >/tmp/input
      iptables -t nat -N CNI-HOSTPORT-DNAT 2>/dev/null
      iptables -t nat -A PREROUTING -j CNI-HOSTPORT-DNAT
      iptables -t nat -A CNI-HOSTPORT-DNAT -m comment --comment "dnat name: portmap id: $CNI_CONTAINERID"`,
      0o755,
    );
  });

  it.each(["nft flush ruleset", "iptables -F -t nat", "iptables -t nat -F PREROUTING"])(
    "of running pods come back after `%s`",
    (flush) => {
      expect(run(`tick >/dev/null; tick; ${flush}; tick; tick`)).toEqual([
        "restore-rules: adding the flushed host ports of the sandbox aaaaaaaaaaaa again",
      ]);
      expect(JSON.parse(machine.read("/tmp/input") ?? "")).toEqual({
        ...portmap,
        name: "portmap",
        cniVersion: "1.0.0",
        prevResult: result,
        runtimeConfig: { portMappings },
      });
    },
  );
});

describe.each([
  [
    "cilium-agent",
    "iptables -t nat -N CILIUM_POST_nat; iptables -t nat -A POSTROUTING -j CILIUM_POST_nat",
  ],
  [
    "kube-proxy",
    "iptables -t nat -N KUBE-POSTROUTING; iptables -t nat -A POSTROUTING -j KUBE-POSTROUTING",
  ],
  [
    "kube-proxy",
    "nft 'table ip kube-proxy { chain masquerading { }; chain nat-postrouting { jump masquerading; }; }'",
  ],
])("%s, with `%s`,", (name, load) => {
  const start = `mkdir -p ${tasks}/daemon; touch -d '-1 min' ${tasks}/daemon/init.pid`;
  beforeEach(() =>
    machine.stub("ctr", `[[ $* != *'container.name"==${name}' ]] || echo exited daemon`),
  );
  const kills = (): string[] => machine.calls("ctr").filter((call) => call.includes(" kill "));

  it("is ended once after a flush", () => {
    expect(run(`${start}; ${load}; tick; tick; nft flush ruleset; tick; tick`)).toEqual([
      `restore-rules: restarting ${name}, whose rules were flushed`,
    ]);
    expect(kills()).toEqual(["ctr -n k8s.io tasks kill --signal SIGTERM daemon"]);
  });

  it("is left alone if it never had these rules, or is newer than they are", () => {
    const replace = `touch -d '+1 min' ${tasks}/daemon/init.pid`;
    run(`${start}; tick; tick; ${load}; tick; ${replace}; nft flush ruleset; tick`);
    expect(kills()).toEqual([]);
  });
});

it("a teardown removes the timer", () => {
  const host = new HostToTearDown();
  try {
    host.makeControlPlane();
    const files = [`${unit}.service`, `${unit}.timer`];
    for (const file of files) host.write(file, "");
    expect(host.teardown()).toEqual(succeeded);
    expect(files.filter((file) => host.has(file))).toEqual([]);
  } finally {
    host.remove();
  }
});
