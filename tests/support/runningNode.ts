import { symlinkSync } from "node:fs";
import { join } from "node:path";

import { FakeCluster } from "./fakeCluster";
import { FakeEtcd } from "./fakeEtcd";
import { makeProvable } from "./provableHost";
import { Sandbox, stubBody } from "./sandbox";

/** The address of a control plane: cp1, cp2 or cp3. */
export const addressOf = (name: string): string => `192.168.1.2${name.slice(-1)}`;

/**
 * A node of a running cluster with Kubernetes 1.37.2, the worker w1 and the control planes cp1, cp2 and cp3, which have stacked etcd.
 * Its kubelet is made of files, too (stubs/kubelet.sh).
 */
export class RunningNode extends Sandbox {
  readonly cluster = new FakeCluster(this);
  readonly etcd = new FakeEtcd(this);

  constructor(
    readonly name: string,
    address: string,
  ) {
    super();
    this.stub("systemctl", stubBody("kubelet"));
    this.stub("ctr", stubBody("kubelet"));
    this.stub("systemd-run");
    this.stub("apt-mark");
    this.stub("journalctl", "cat /host/journal");
    makeProvable(this);
    this.stub("dpkg-query", 'echo "installed $(cat "/host/packages/${*: -1}" 2>/dev/null)-1.1"');
    this.stub(
      "apt-get",
      `for file; do
        name=\${file##*/} version=\${file#*_}
        [[ $file != *.deb ]] || echo "\${version%%-*}" >"/host/packages/\${name%%_*}"
      done`,
    );
    this.write("/host/name", name);
    this.write("/host/address", address);
    this.write("/host/pods/.folder", "");
    this.write("/host/ids/.folder", "");
    this.write("/host/started", "");
    this.write("/host/open-files", "infinity\n");
    for (const name of ["kubelet", "kubectl"]) {
      this.write(`/host/packages/${name}`, "1.37.2\n", 0o755);
    }
    // The program's text is its version.
    symlinkSync("/host/packages/kubelet", join(this.root, "stubs/kubelet"));
    this.write("/var/lib/kubelet/cpu_manager_state", "\n");
    this.write("/etc/kubernetes/kubelet.conf", "");
    this.write("/var/lib/kubelet/config.yaml", "cgroupDriver: systemd\n");
    this.write("/etc/default/kubelet", "");
    this.write("/cluster/kubelet-config", "cgroupDriver: systemd\n");
    this.write("/var/lib/kubeadm-ha/joined", "c1\n");
    // A step without the parameter ROLE tells a worker by its marker.
    if (name === "w1")
      this.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=w1\nrole=worker\n");
    this.write("/var/lib/etcd/member/complete", "");

    const controlPlanes = ["cp1", "cp2", "cp3"];
    const members = controlPlanes.map((one) => `${one} ${addressOf(one)} key/1 control-plane\n`);
    this.cluster.setRecord("clusterId", "c1");
    this.cluster.setRecord("members", `${members.join("")}w1 192.168.1.101 key/1 worker`);
    this.cluster.addNode("w1");
    for (const one of controlPlanes) {
      this.cluster.addNode(one);
      this.cluster.answers(`${addressOf(one)}:6443`);
      this.etcd.add(one, addressOf(one));
    }
    this.cluster.setAlive(name);
    // The pod returns at once, so that each drain evicts it.
    this.cluster.applications.add("db", [name]);
    this.cluster.applications.afterEviction("db-0", "db-0", name, "ready");
  }

  /** Lets the preparation have downloaded the kubelet's packages of a version. */
  download(version: string): void {
    for (const name of ["kubelet", "kubectl"]) {
      this.write(`/var/lib/kubeadm-ha/kubelet-packages/${name}_${version}-1.1_amd64.deb`, "");
    }
  }

  /** Kills the next step, with all its subshells, when a program has done this, such as `stop kubelet`. */
  killAfter(program: string, call: string): void {
    const real = `/stubs/real/${program}`;
    const system = `#!/usr/bin/bash\nexec /usr/bin/${program} "$@"`;
    this.write(real, this.read(`/stubs/${program}`) ?? system, 0o755);
    this.write(
      `/stubs/${program}`,
      `#!/usr/bin/bash
      code=0
      ${real} "$@" || code=$?
      if [[ " $* " == *"${call}"* ]] && mkdir /tmp/killed 2>/dev/null; then
        # The lock has the step's process.
        pid=$PPID step=$(</run/kubeadm-ha/lock) shells=()
        while [[ $pid != "$step" ]]; do
          shells+=("$pid")
          pid=$(sed -n 's/^PPid:\t//p' "/proc/$pid/status")
          ((pid > 1)) || exit 97
        done
        kill -KILL "$step" "\${shells[@]}"
      fi
      exit "$code"`,
      0o755,
    );
  }

  /** The version of the running kubelet. */
  version(): string | undefined {
    return this.read(`/cluster/nodes/${this.name}/version`);
  }

  /** Whether the node takes no new pods. */
  isCordoned(): boolean {
    return this.has(`/cluster/nodes/${this.name}/cordoned`);
  }

  /** How many times the eviction of the node's pod was requested. */
  drains(): number {
    return this.calls("kubectl").filter((call) => call.includes("/eviction ")).length;
  }

  /** How many times the kubelet was started again. */
  kubeletRestarts(): number {
    return this.calls("systemctl").filter((call) => call === "systemctl restart kubelet").length;
  }
}
