import { join } from "node:path";

import { stepCall } from "../../components/programs/stepCommand";
import type { Values } from "../../components/steps/steps";
import type { Role } from "../../config/facts/topology";
import { keyPair } from "./keyPair";
import { addressOf, RunningNode } from "./runningNode";
import type { Outcome } from "./sandbox";

const names = { "control-plane": "cp1", worker: "w1", etcd: "etcd1", "load-balancer": "lb1" };
const pair = keyPair("any");

/** What systemd says of a service: ActiveState, Result, NRestarts, and the time of its start in microseconds after the boot. */
const serviceStates = {
  runs: "active success 0 0",
  stopped: "inactive success 0 0",
  fails: "activating exit-code 9 0",
  // The host has been up for 1000 s.
  loops: "active success 9 995000000",
};

/**
 * A host for the steps `diagnose` and `repair`. It is healthy until a test damages it. An etcd member on it has the address 192.168.1.21,
 * and the others follow that address.
 */
export class DamagedHost extends RunningNode {
  private readonly values: { ROLE: Role; ADDRESS: string; MEMBERS: string };

  constructor(ROLE: Role, memberCount = 3) {
    const hasMember = ROLE === "control-plane" || ROLE === "etcd";
    const ADDRESS = hasMember ? addressOf("cp1") : "192.168.1.101";
    super(names[ROLE], ADDRESS);
    const prefix = ROLE === "etcd" ? "etcd" : "cp";
    const members = Array.from({ length: memberCount }, (_, i) => `${prefix}${i + 1}`);
    const lines = members.map((name) => `${name} ${addressOf(name)}\n`);
    this.values = { ROLE, ADDRESS, MEMBERS: hasMember ? lines.join("") : "" };
    this.write("/var/lib/kubeadm-ha/marker", `cluster=c1\nname=${this.name}\nrole=${ROLE}\n`);
    this.write("/etcd/members", "");
    for (const name of members) this.etcd.add(name, addressOf(name));
    this.write("/var/lib/etcd/member/wal/0.wal", "own data");
    // A member's hash is in /etcd/hash/ADDRESS.
    this.extendStub(
      "etcdctl",
      `at=\${1#*//} at=\${at%:*}
      case $* in
        *' endpoint hashkv --rev 7') echo "$at:2379, $(cat "/etcd/hash/$at" 2>/dev/null || echo 111), 7"; exit ;;
        version) echo 3.7.3; exit ;;
        *' alarm disarm') rm /etcd/alarms; exit ;;
      esac`,
    );
    this.write("/.usr-local/lib/kubeadm-ha/etcd", "echo 3.7.3\n", 0o755);
    this.addSystem();
    if (ROLE === "control-plane" || ROLE === "worker") this.addNode();
    if (ROLE === "control-plane") this.addControlPlane();
  }

  /** Sets the state of a service, and its journal since the boot. */
  service(name: string, state: keyof typeof serviceStates, ...journal: readonly string[]): void {
    this.write(`/host/services/${name}`, `${serviceStates[state]}\n`);
    this.write(`/host/journals/${name}`, `${journal.join("\n")}\n`);
  }

  /** Lets this host's etcd member not serve, with this end of its log. */
  etcdFails(state: "runs" | "stopped" | "fails", ...log: readonly string[]): void {
    this.etcd.stop(this.values.ADDRESS);
    if (this.values.ROLE === "etcd") return this.service("etcd", state, ...log);
    if (state !== "runs") this.delete("/host/ids/etcd");
    const lines = log.map((line) => `2027-01-01T00:00:00Z stderr F ${line}\n`);
    this.write("/var/log/pods/kube-system_etcd-cp1_uid/etcd/0.log", lines.join(""));
  }

  /** Makes a directory a mount point. */
  mountAt(path: string): void {
    this.mount(join(this.root, "home"), path);
  }

  /** The lines that the step `diagnose` prints, with ` | ` between their columns. */
  diagnose(more: Partial<Values<"diagnose">> = {}): string[] {
    const NOW = String(Math.round(Date.now() / 1000));
    const { code, stdout, stderr } = this.bring("diagnose", { NOW, CLUSTER_ID: "c1", ...more });
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    const lines = stdout.split("\n").filter(Boolean);
    return lines.map((line) => line.trimEnd().replaceAll("\t", " | "));
  }

  /** Runs the step `repair`. */
  repair(REMEDIES: string, more: Partial<Values<"repair">> = {}): Outcome {
    return this.bring("repair", { REMEDIES, ...more });
  }

  /** The calls that have stopped, started or changed a service, a container or etcd. */
  disturbances(): string[] {
    return this.calls()
      .map((call) => call.replace(/^etcdctl (--\S+ )*/, ""))
      .filter((call) =>
        /^(systemctl (?!show|is-active)|ctr .* kill |pkill|member (?!list)|move-leader|alarm disarm)/.test(
          call,
        ),
      );
  }

  private bring(step: "diagnose" | "repair", more: object): Outcome {
    const host = { name: this.name, user: "root" };
    const { input } = stepCall(host, step, { ...this.values, ...more } as Values<typeof step>);
    return this.run(["bash", "-s"], input);
  }

  /** systemd, the journal and the disks. /host/disk has what df says of /var/lib, and /host/options has its mount options. */
  private addSystem(): void {
    this.proc("uptime", "1000.00 1000.00\n");
    this.write("/etc/fstab", "");
    // It would find the containers of the real machine, which the repair of containerd then kills.
    this.stub("pgrep", "exit 1");
    this.stub("journalctl", '[[ $2 != -u ]] || cat "/host/journals/$3"');
    this.stub(
      "df",
      `[[ $1 != -B1M ]] || { echo 10000 9000; exit; }
      [[ $1 == -BM ]] || exit 0
      [[ $3 == /var/lib/* ]] && cat /host/disk || echo "/ 9000M 10 10"`,
    );
    this.stub(
      "findmnt",
      `[[ $4 == --target ]] || exec /usr/bin/findmnt "$@"
      [[ $5 == /var/lib/* ]] && cat /host/options || echo rw,errors=remount-ro`,
    );
    this.extendStub(
      "systemctl",
      `case $* in
        'show --property=ActiveState,Result,'*)
          state='${serviceStates.runs}'
          [[ ! -e /host/services/$3 ]] || state=$(<"/host/services/$3")
          printf 'ActiveState=%s\\nResult=%s\\nNRestarts=%s\\nActiveEnterTimestampMonotonic=%s\\n' $state
          exit ;;
        'is-active -q kubeadm-ha-end-drill.timer') exit 3 ;;
        'start kubelet')
          # A new etcd member starts as soon as it has a manifest.
          if [[ -e /etc/kubernetes/manifests/etcd.yaml ]]; then
            sed -i 's/unstarted, , \\(.*\\), , /started, cp1, \\1, -, /' /etcd/members
            mkdir -p /var/lib/etcd/member
          fi ;;
      esac`,
    );
  }

  /** containerd, the kubelet and the Node. /host/api-error is how the API refuses the kubelet. */
  private addNode(): void {
    this.write("/host/kubelet", "");
    this.write("/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db", "own data");
    this.write("/var/lib/kubelet/cpu_manager_state", "{}");
    this.write("/var/lib/kubelet/kubeadm-flags.env", "KUBELET_KUBEADM_ARGS=\n");
    const pem = "/var/lib/kubelet/pki/kubelet-client-current.pem";
    this.write(pem, pair.certificate + pair.key);
    this.write("/etc/kubernetes/kubelet.conf", `server: https://api:6443\nclient-key: ${pem}\n`);
    this.write("/etc/kubernetes/pki/ca.crt", pair.certificate);
    this.cluster.othersAnswer(`${this.values.ADDRESS}:10250`, 401);
    this.extendStub("ctr", "[[ $* != *' containers ls -q' ]] || exit 0");
    this.extendStub(
      "kubectl",
      `if [[ $* == *' get --raw /api/v1/nodes/${this.name}' ]]; then
        ! cat /host/api-error >&2 2>/dev/null || exit 1
        echo '{"status": {"conditions": [{"type": "Ready", "status": "True", "message": "ready"}]}}'
        exit
      fi`,
    );
  }

  private addControlPlane(): void {
    for (const name of ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"]) {
      const manifest = `name: ${name}\n${name === "etcd" ? "- --initial-cluster=first\n" : ""}`;
      this.write(`/etc/kubernetes/manifests/${name}.yaml`, manifest);
      this.write(`/host/pods/${name}`, manifest);
      this.write(`/host/ids/${name}`, `${name}-first\n`);
    }
    for (const port of [10257, 10259]) this.cluster.othersAnswer(`127.0.0.1:${port}`, 200);
    const user = `client-certificate-data: ${btoa(pair.certificate)}\nclient-key-data: ${btoa(pair.key)}\n`;
    for (const name of ["admin", "controller-manager", "scheduler"])
      this.write(`/etc/kubernetes/${name}.conf`, user);
  }
}
