import type { StepParameters } from "../../components/steps/steps";
import { Sandbox, type Outcome } from "./sandbox";

type Parameters = StepParameters["preflight"];

const parameters: Parameters = {
  HOST_NAME: "cp1",
  ADDRESS: "127.0.0.1",
  ROLE: "control-plane",
  CLUSTER_ID: "c1",
  PORTS: "6443 2379 10250",
  MINIMUM_CPUS: "2",
  MINIMUM_MEMORY_MIB: "1700",
  MINIMUM_DISK_MIB: "4096",
  CGROUP_V1: "refused",
  KUBERNETES_VERSION: "1.37.2",
  CONTAINERD_PACKAGE: "containerd",
  POD_SUBNET: "10.244.0.0/16",
  SERVICE_SUBNET: "10.96.0.0/12",
  POD_RESOLV_CONF: "/run/systemd/resolve/resolv.conf",
  NETWORK_CARD_FOR: "",
  KERNEL_NEEDS: "",
  REACH: "",
  SUSPECTED: "",
  VIRTUAL_IP: "",
  ENDPOINT: "192.168.1.9:6443",
};

/** A machine that meets the requirements of the control plane cp1, until a test changes it. */
export class PreflightHost extends Sandbox {
  constructor() {
    super();
    this.stub("nproc", "echo 2");
    // Ubuntu 26.04's has no -m.
    this.stub("df", `[[ " $* " != *" -m "* ]] && printf 'Avail\\n 8000\\n'`);
    this.stub("uname", "[[ $1 == -n ]] && echo vm1 || echo x86_64");
    this.stub("systemd-detect-virt", "exit 1");
    this.stub("timedatectl", "echo yes");
    this.write("/etc/machine-id", "0123456789abcdef0123456789abcdef\n");
    this.write("/sys/fs/cgroup/cgroup.controllers", "cpu memory\n");
    this.proc("cgroups", "memory\t4\t90\t1\n");
    this.proc("meminfo", "MemTotal:        4194304 kB\nMemFree: 1 kB\n");
    this.proc("swaps", "Filename Type Size Used Priority\n");
  }

  /** Runs the preflight: of the control plane cp1, unless the parameters differ. */
  override preflight(more: Partial<Parameters> = {}): Outcome {
    return super.preflight({ ...parameters, ...more });
  }

  /** The problems that the preflight reports. */
  findings(more: Partial<Parameters> = {}): string[] {
    const { code, stdout, stderr } = this.preflight(more);
    // With 1 sudo refuses.
    expect({ code, stdout, stderr }).toMatchObject({ code: 3, stdout: "" });
    const [head, ...lines] = stderr.trimEnd().split("\n");
    expect(head).toBe(
      "cp1: does not meet the requirements of its role, control-plane; nothing was changed:",
    );
    return lines.map((line) => line.replace(/^ {2}- /, ""));
  }

  /** Writes the marker of a prepared host. */
  mark(cluster: string, name: string, role: string): void {
    this.write("/var/lib/kubeadm-ha/marker", `cluster=${cluster}\nname=${name}\nrole=${role}\n`);
  }
}
