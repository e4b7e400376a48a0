import { dirname } from "node:path";

import type { StepParameters } from "../../../components/steps/steps";
import { FakeEtcd } from "../../support/fakeEtcd";
import { HostToTearDown } from "../../support/hostToTearDown";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const unit = "/etc/systemd/system/kubeadm-ha-exporter.service";
const timer = "/etc/systemd/system/kubeadm-ha-write-metrics.timer";
const scheduled = "/etc/systemd/system/kubeadm-ha-write-metrics.service";
const rules = "/etc/kubeadm-ha-metrics.nft";
const settings = "/etc/systemd/system/nftables.service.d/kubeadm-ha-metrics.conf";
const written = "/run/kubeadm-ha-metrics/kubeadm-ha.prom";
const packages = "/var/lib/kubeadm-ha/packages";

describe("a host", () => {
  let machine: Sandbox;
  beforeEach(() => {
    machine = new Sandbox();
    for (const name of ["systemctl", "nft", "curl"]) machine.stub(name);
  });
  afterEach(() => machine.remove());

  const configure = (more: Partial<StepParameters["configure-monitoring"]> = {}): Outcome =>
    machine.step(
      "configure-monitoring",
      {
        HOST_NAME: "cp1",
        ADDRESS: "192.168.1.21",
        EXPORTER_PORT: "9110",
        METRICS_RULES: "the rules\n",
        EXPORTER_UNIT: "the unit\n",
        ...more,
      },
      "control-plane",
    );

  it("gets the rules before the exporter, and a timer that writes metrics", () => {
    expect(configure()).toEqual(succeeded);
    expect([machine.read(rules), machine.read(unit)]).toEqual(["the rules\n", "the unit\n"]);
    expect(machine.read(timer)).toContain("OnCalendar=*:0/2\n");
    const calls = machine.calls();
    expect(calls.indexOf(`nft -f ${rules}`)).toBeGreaterThanOrEqual(0);
    expect(calls.indexOf("systemctl restart kubeadm-ha-exporter")).toBeGreaterThan(
      calls.indexOf(`nft -f ${rules}`),
    );
  });

  it("gets the rules again when nftables starts, reloads or stops", () => {
    configure();
    expect(machine.read(settings)).toBe(`# Written by kubeadm-ha.
[Service]
ExecStartPost=-/usr/sbin/nft -f ${rules}
ExecReload=-/usr/sbin/nft -f ${rules}
ExecStopPost=-/usr/sbin/nft -f ${rules}
`);
  });

  it("keeps an exporter that runs with the same settings", () => {
    configure();
    machine.forget();
    expect(configure({ METRICS_RULES: "others\n" })).toEqual(succeeded);
    expect(machine.calls("systemctl").filter((call) => call.includes("restart"))).toEqual([]);
    expect(machine.calls("nft")).toEqual([`nft -f ${rules}`]);
  });

  it("restarts the exporter with a unit that an interrupted run has written", () => {
    configure();
    machine.stub("systemctl", "[[ $1 != daemon-reload ]]");
    expect(configure({ EXPORTER_UNIT: "another\n" }).code).toBe(1);
    machine.stub("systemctl");
    machine.forget();
    expect(configure({ EXPORTER_UNIT: "another\n" })).toEqual(succeeded);
    expect(machine.calls("systemctl").filter((call) => /reload|restart/.test(call))).toEqual([
      "systemctl daemon-reload",
      "systemctl restart kubeadm-ha-exporter",
    ]);
  });

  it.each([
    ["keeps the package's own service if it was there before", "", []],
    [
      "stops the package's own service if it came with ours",
      "prometheus-node-exporter\n",
      ["systemctl disable --now prometheus-node-exporter"],
    ],
  ])("%s", (_, brought, expected) => {
    machine.write(packages, brought);
    configure();
    configure();
    const calls = machine.calls("systemctl").filter((call) => call.includes("disable"));
    expect(calls).toEqual(expected);
  });

  it("reports an exporter that does not answer", () => {
    machine.stub("curl", "exit 7");
    const { code, stderr } = configure();
    expect(code).toBe(1);
    expect(stderr).toContain("cp1: configure-monitoring: the exporter of this host's metrics");
    expect(stderr).toContain("  fix: journalctl -u kubeadm-ha-exporter; if another program");
  });

  it("keeps nothing when the setting leaves the stack file", () => {
    configure();
    machine.write(written, "x 1\n");
    machine.forget();
    expect(machine.step("remove-monitoring", { HOST_NAME: "cp1" }, "control-plane")).toEqual(
      succeeded,
    );
    for (const path of [unit, timer, rules, written, dirname(settings)]) {
      expect([path, machine.has(path)]).toEqual([path, false]);
    }
    expect(machine.calls("nft")).toEqual(["nft delete table inet kubeadm-ha-metrics"]);
    expect(machine.calls()).toContain("systemctl disable --now kubeadm-ha-exporter");
    machine.forget();
    expect(machine.step("remove-monitoring", { HOST_NAME: "cp1" }, "worker")).toEqual(succeeded);
    expect(machine.calls()).toEqual([]);
  });
});

describe("the metrics that a host writes", () => {
  let machine: Sandbox;
  let etcd: FakeEtcd;
  beforeEach(() => {
    machine = new Sandbox();
    etcd = new FakeEtcd(machine);
    etcd.add("cp1", "192.168.1.21");
  });
  afterEach(() => machine.remove());
  const write = (): string[] => {
    const parameters = { HOST_NAME: "cp1", ADDRESS: "192.168.1.21" };
    expect(machine.step("write-metrics", parameters, "control-plane")).toEqual(succeeded);
    return (machine.read(written) ?? "")
      .split("\n")
      .filter((line) => /^kubeadm_ha_(?!waiting)/.test(line));
  };

  it("are what `observe` reports: the newest backup and the first certificate that expires", () => {
    etcd.setRecord("backup/cp1", "1700000000 a.db");
    etcd.setRecord("backup/cp2", "1750000000 b.db");
    etcd.setRecord("backup/cp3", "4000000000 future.db");
    const dates = ["Not Before: Mar  1 12:00:00 2026 GMT", "Not After : Mar  1 12:00:00 2027 GMT"];
    const text = `${dates.map((line) => `${" ".repeat(12)}${line}\n`).join("")}        Subject: CN=a\n                CA:TRUE`;
    machine.stub("openssl", `echo '${text}'`);
    machine.write("/etc/kubernetes/pki/apiserver.crt", "");
    expect(write()).toEqual([
      "kubeadm_ha_certificate_expiry_timestamp_seconds 1803902400",
      "kubeadm_ha_ca_notice_timestamp_seconds 1788134400",
      "kubeadm_ha_ca_expiry_timestamp_seconds 1803902400",
      "kubeadm_ha_newest_backup_timestamp_seconds 1750000000",
    ]);
    const parameters = { HOST_NAME: "cp1", ADDRESS: "192.168.1.21", PARTS: "etcd" };
    const observed = machine.step(
      "observe",
      { ...parameters, BACKEND: "", VIRTUAL_IP: "", NODE_NAMES: "", NETWORK_PODS: "" },
      "control-plane",
    );
    expect(observed.stdout).toContain('{"certificatesExpire":1803902400}\n');
    expect(observed.stdout).toContain('{"newestBackup":1750000000}\n');
  });

  it("say 0 if etcd has no backup, and nothing about backups if the member does not answer", () => {
    expect(write()).toEqual(["kubeadm_ha_newest_backup_timestamp_seconds 0"]);
    etcd.stop("192.168.1.21");
    expect(write()).toEqual([]);
  });

  it("name the servers that a guard has taken out, and a guard that does not run", () => {
    machine.write("/.usr-local/lib/kubeadm-ha/guard-etcd", "");
    machine.stub("nft", `echo 'comment "etcd3 unhealthy"'`);
    machine.stub("systemctl", "exit 3");
    expect(write().filter((line) => line.includes("guard"))).toEqual([
      'kubeadm_ha_server_taken_out{guard="etcd",server="etcd3",reason="unhealthy"} 1',
      'kubeadm_ha_guard_stopped{guard="etcd"} 1',
    ]);
  });

  it("can be read by the exporter's user", () => {
    write();
    expect([machine.mode(written), machine.mode("/run/kubeadm-ha-metrics")]).toEqual([
      "644",
      "755",
    ]);
  });
});

describe("a teardown", () => {
  let host: HostToTearDown;
  beforeEach(() => {
    host = new HostToTearDown();
    host.makeControlPlane();
    for (const path of [unit, scheduled, timer, rules, written]) host.write(path, "");
    host.write(packages, "prometheus-node-exporter\n");
    host.stub("userdel");
  });
  afterEach(() => host.remove());

  it("removes the exporter, its rules, and the user that Debian's package leaves", () => {
    expect(host.teardown()).toEqual(succeeded);
    for (const path of [unit, scheduled, timer, rules, written]) {
      expect([path, host.has(path)]).toEqual([path, false]);
    }
    expect(host.calls("userdel")).toEqual(["userdel prometheus"]);
  });

  it("removes a schedule of which only the service was written", () => {
    host.delete(timer);
    expect(host.teardown()).toEqual(succeeded);
    expect(host.has(scheduled)).toBe(false);
  });

  it("keeps that user if the host has other packages of Prometheus", () => {
    host.write("/tmp/packages", "installed\n");
    expect(host.teardown().code).toBe(0);
    expect(host.calls("userdel")).toEqual([]);
  });
});
