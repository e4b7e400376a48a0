import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { etcd } from "../../lab/build/recipes/programs";
import { versions } from "../../lab/build/versions";
import { buildFirst } from "../support/builtPrograms";
import { golden } from "../support/golden";
import { Sandbox, type Outcome } from "../support/sandbox";

const settings = golden("etcd", `member-${versions.etcd}.env`);
const folderOf = buildFirst([etcd]);
let keys: string;
let machine: Sandbox;

beforeAll(() => {
  keys = mkdtempSync(join(tmpdir(), "kubeadm-ha-etcd-keys-"));
  makeCertificates(keys);
});
afterAll(() => rmSync(keys, { recursive: true, force: true }));

beforeEach(() => {
  machine = new Sandbox();
  machine.mount(folderOf(etcd), `/opt/etcd/v${versions.etcd}`);
  for (const file of readdirSync(keys)) {
    machine.write(`/etc/etcd/pki/${file}`, readFileSync(join(keys, file), "utf8"));
  }
  // The sandbox gets this address because something listens on it.
  machine.listen("192.168.1.32", 9);
});
afterEach(() => machine.remove());

/** A CA, and one certificate for both of the member's uses. */
function makeCertificates(folder: string): void {
  const openssl = (...args: string[]): Buffer =>
    execFileSync("openssl", args, { cwd: folder, stdio: "pipe" });
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
  openssl("req", "-x509", ...key, "-keyout", "ca.key", "-out", "ca.crt", "-subj", "/CN=etcd");
  for (const name of ["server", "peer"]) {
    const files = ["-keyout", `${name}.key`, "-out", `${name}.crt`];
    const san = ["-addext", "subjectAltName=IP:192.168.1.32,IP:127.0.0.1"];
    const issuer = ["-CA", "ca.crt", "-CAkey", "ca.key", "-subj", "/CN=etcd2"];
    openssl("req", "-x509", ...key, ...files, ...san, ...issuer);
  }
}

/** Starts etcd until it serves or ends. @param once settings for this start only. */
function start(environment: string, once = ""): Outcome {
  machine.write("/etc/etcd/etcd.env", environment);
  machine.write("/etcd-start.env", once);
  machine.write("/tmp/log", "");
  const script = `set -a; . /etc/etcd/etcd.env; . /etcd-start.env
    timeout 50 /opt/etcd/v${versions.etcd}/etcd &>/tmp/log &
    while kill -0 $! && ! grep -q 'serving client traffic' /tmp/log; do /usr/bin/sleep 0.05; done
    kill $!; wait $!; code=$?
    cat /tmp/log; exit $code`;
  return machine.run(["bash", "-c", script], "");
}

const initialization =
  "ETCD_INITIAL_CLUSTER=etcd2=https://192.168.1.32:2380\nETCD_INITIAL_CLUSTER_STATE=new\nETCD_INITIAL_CLUSTER_TOKEN=kubeadm-ha-c1\n";

describe("etcd itself", () => {
  it("accepts every setting, and initializes a cluster with the settings for one start", () => {
    const { stdout } = start(settings, initialization);
    expect(stdout).toContain("ready to serve client requests");
    expect(stdout).not.toMatch(/unrecognized|deprecated/);
  });

  it("does not initialize a cluster with the settings on disk alone", () => {
    const { code, stdout } = start(settings);
    expect(code).toBe(1);
    expect(stdout).toContain("could not retrieve cluster information from the given URLs");
    expect(stdout).not.toContain("ready to serve client requests");
  });

  it("starts with the settings on disk alone when there is data of a member", () => {
    start(settings, initialization);
    expect(start(settings).stdout).toContain("ready to serve client requests");
  });

  it("reports a setting that it does not know", () => {
    expect(start(`${settings}ETCD_NO_SUCH_SETTING=1\n`, initialization).stdout).toContain(
      "unrecognized",
    );
  });
});

describe("systemd", () => {
  const verify = (unit: string): Outcome => {
    machine.write("/etc/systemd/system/etcd.service", unit);
    machine.write("/etc/passwd", "root:x:0:0::/root:/bin/bash\netcd:x:0:0::/:/bin/false\n");
    return machine.run(
      ["systemd-analyze", "verify", "--man=no", "/etc/systemd/system/etcd.service"],
      "",
    );
  };
  const said = ({ stdout, stderr }: Outcome): string =>
    (stdout + stderr)
      .split("\n")
      .filter((line) => line.includes("etcd.service"))
      .join("\n");

  it.each(["etcd.service", "etcd-lab.service"])("accepts the unit %s", (name) => {
    const outcome = verify(golden("etcd", name));
    expect([outcome.code, said(outcome)]).toEqual([0, ""]);
  });

  it("reports a wrong directive", () => {
    const wrong = golden("etcd", "etcd.service").replace("ProtectHome=", "ProtectHomes=");
    expect(said(verify(wrong))).toMatch(/Unknown key.*'ProtectHomes'/);
  });
});
