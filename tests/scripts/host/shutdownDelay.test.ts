// The real systemd-analyze reads logind's files, so their order is systemd's own.
import { Sandbox } from "../../support/sandbox";

const folder = "/etc/systemd/logind.conf.d";
const ours = `${folder}/zz-kubeadm-ha.conf`;
const reload = "systemctl kill --signal=HUP systemd-logind";
let host: Sandbox;
const limit = (file: string, value: string): void =>
  host.write(`${folder}/${file}`, `[Login]\nInhibitDelayMaxSec=${value}\n`);
beforeEach(() => {
  host = new Sandbox();
  host.stub("systemctl", "exit 0");
  limit("99-kubelet.conf", "300");
  limit("unattended-upgrades-logind-maxdelay.conf", "30");
});
afterEach(() => host.remove());

const allow = (seconds: string) =>
  host.bash(`STEP=prepare-node HOST_NAME=w1; allow_shutdown_delay "${seconds}"`);
const effective = (): string | undefined =>
  host
    .bash("systemd-analyze cat-config systemd/logind.conf")
    .stdout.match(/(?<=^InhibitDelayMaxSec=).*/gm)
    ?.at(-1);

it("the grace period wins over unattended-upgrades, and follows the stack file", () => {
  expect(effective()).toBe("30");
  for (const seconds of ["120", "60"]) {
    expect(allow(seconds)).toMatchObject({ code: 0, stderr: "" });
    expect(effective()).toBe(seconds);
  }
  expect(host.calls()).toContain(reload);
  expect([allow("").code, host.has(ours), effective()]).toEqual([0, false, "30"]);
});

it("without a grace period, logind is left alone", () => {
  expect([allow("").code, host.has(ours)]).toEqual([0, false]);
  expect(host.calls()).not.toContain(reload);
});

it.each(["10min", "1h 30min", "infinity"])("the host's own limit of %s is not lowered", (own) => {
  limit("vendor.conf", own);
  expect([allow("120").code, effective()]).toEqual([0, own]);
});

it("a file that would still win is named, unless it allows enough", () => {
  limit("zzz.conf", "1min");
  expect(allow("120").stderr).toContain(
    `w1: prepare-node: ${folder}/zzz.conf limits the delay of a shutdown to 1min`,
  );
  expect(allow("60").code).toBe(0);
});

it("the file is in the baseline for drift", () => {
  const { stdout } = host.bash(`STEP=prepare-node HOST_NAME=w1
    begin_baseline; allow_shutdown_delay 120; cat "$DRAFT/list"`);
  expect(stdout).toContain(`file\t${ours}`);
});
