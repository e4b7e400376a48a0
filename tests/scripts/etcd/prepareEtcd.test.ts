import { createHash } from "node:crypto";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { StepParameters } from "../../../components/steps/steps";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
let parameters: StepParameters["prepare-etcd"];
const programs = ["etcd", "etcdctl", "etcdutl"];
const archive = "etcd-v3.7.3-linux-amd64.tar.gz";

beforeEach(() => {
  machine = new Sandbox();
  machine.stub("systemctl");
  machine.stub("uname", "if [[ ${1:-} == -m ]]; then echo x86_64; else echo etcd1; fi");
  machine.stub("dpkg-query", "[[ $* == *Abbrev* ]] || echo installed 1.0");
  machine.stub("useradd", 'echo "etcd:x:0:0::/var/lib/etcd:/usr/sbin/nologin" >>/etc/passwd');
  machine.stub(
    "curl",
    `while (($# > 1)); do if [[ $1 == -o ]]; then to=$2; fi; shift; done
    from=/served/\${1#http://mirror/files/etcd/}
    [[ -e $from ]] || { echo "curl: (22) The requested URL returned error: 404" >&2; exit 22; }
    cat "$from" >"$to"`,
  );
  parameters = {
    HOST_NAME: "etcd1",
    ROLE: "etcd",
    CLUSTER_ID: "c1",
    APT_SOURCE: "deb http://mirror/apt ./\n",
    APT_KEY: "the mirror's key",
    PROXY_EXCEPTIONS: "localhost",
    HOSTS_ENTRIES: "",
    PACKAGES: "ca-certificates curl openssl",
    SERVICES: "",
    ETCD_VERSION: "3.7.3",
    ETCD_SOURCE: "http://mirror/files/etcd",
    SHA256_AMD64: serve("3.7.3"),
    SHA256_ARM64: "",
  };
});
afterEach(() => machine.remove());

/**
 * Lets the mirror serve a release.
 *
 * @param reported the version that its programs report.
 * @returns its checksum.
 */
function serve(version: string, reported = version): string {
  const name = `etcd-v${version}-linux-amd64`;
  const folder = join(machine.root, "served", `v${version}`);
  mkdirSync(join(folder, name), { recursive: true });
  for (const program of [...programs, "README.md"]) {
    const text = `#!/usr/bin/bash\necho "etcd Version: ${reported}"\n`;
    writeFileSync(join(folder, name, program), text, { mode: 0o700 });
  }
  execFileSync("tar", ["-C", folder, "-czf", join(folder, `${name}.tar.gz`), name]);
  return createHash("sha256")
    .update(readFileSync(join(folder, `${name}.tar.gz`)))
    .digest("hex");
}

const prepare = (more: Partial<StepParameters["prepare-etcd"]> = {}): Outcome =>
  machine.runPreparation("prepare-etcd", { ...parameters, ...more });
const expectNothingInstalled = (outcome: Outcome, message: string): void => {
  expect(outcome.code).toBe(1);
  expect(outcome.stderr).toContain(message);
  expect(machine.has("/opt/etcd/v3.7.3")).toBe(false);
};

describe("an etcd host", () => {
  const etcdctl = (): string =>
    machine.run(["readlink", "/usr/local/lib/kubeadm-ha/etcdctl"], "").stdout;

  it("gets etcd's programs, its user, the scripts and the marker", () => {
    expect(prepare()).toEqual(succeeded);
    expect(machine.list("/opt/etcd")).toEqual(["v3.7.3"]);
    expect(machine.list("/opt/etcd/v3.7.3")).toEqual(programs);
    expect(machine.mode("/opt/etcd/v3.7.3/etcd")).toBe("755");
    expect(machine.calls("useradd")).toHaveLength(1);
    expect(machine.read("/var/lib/kubeadm-ha/etcd-user")).toBe("etcd\n");
    expect(machine.read("/var/lib/kubeadm-ha/marker")).toContain("role=etcd\n");
    expect(machine.list("/.usr-local/lib/kubeadm-ha")).toEqual([...programs, "scripts"]);
    expect(etcdctl()).toBe("/opt/etcd/v3.7.3/etcdctl\n");
  });

  it("starts only the timer for flushed rules, and does not change a running etcd", () => {
    prepare();
    expect(machine.calls("systemctl")).toEqual([
      "systemctl enable --now kubeadm-ha-restore-rules.timer",
    ]);
    expect(machine.has("/etc/etcd")).toBe(false);
    expect(machine.has("/usr/local/bin/etcd")).toBe(false);
  });

  it("is not changed by a second run", () => {
    prepare();
    machine.forget();
    expect(prepare()).toEqual(succeeded);
    expect([machine.calls("curl"), machine.calls("useradd")]).toEqual([[], []]);
  });

  it.each(["etcd", "etcdctl"])("gets its release again if %s is empty", (name) => {
    prepare();
    machine.write(`/opt/etcd/v3.7.3/${name}`, "");
    expect(prepare({ ETCD_SOURCE: "http://mirror/gone" }).code).toBe(1);
    expect(machine.list("/opt/etcd/v3.7.3")).toEqual(programs);
    expect(prepare()).toEqual(succeeded);
    expect(machine.read(`/opt/etcd/v3.7.3/${name}`)).toContain("3.7.3");
  });

  it("gets another release beside the installed one, and its etcdctl", () => {
    prepare();
    expect(prepare({ ETCD_VERSION: "3.7.4", SHA256_AMD64: serve("3.7.4") })).toEqual(succeeded);
    expect(machine.list("/opt/etcd")).toEqual(["v3.7.3", "v3.7.4"]);
    expect(etcdctl()).toBe("/opt/etcd/v3.7.4/etcdctl\n");
  });

  it("keeps a user etcd that existed before, also after the teardown", () => {
    machine.write("/etc/passwd", "root:x:0:0::/root:/bin/bash\netcd:x:0:0::/:/bin/false\n");
    expect(prepare()).toEqual(succeeded);
    expect(machine.calls("useradd")).toEqual([]);
    expect(machine.has("/var/lib/kubeadm-ha/etcd-user")).toBe(false);
  });

  it("accepts a checksum in uppercase", () => {
    expect(prepare({ SHA256_AMD64: parameters.SHA256_AMD64.toUpperCase() })).toEqual(succeeded);
  });
});

describe("nothing is installed", () => {
  it("from an archive with another checksum, which is not unpacked", () => {
    machine.write(`/served/v3.7.3/${archive}`, "something else");
    const outcome = prepare();
    expectNothingInstalled(
      outcome,
      `etcd1: prepare-etcd: the SHA-256 of http://mirror/files/etcd/v3.7.3/${archive} is `,
    );
    expect(outcome.stderr).toContain(`, not ${parameters.SHA256_AMD64}: nothing was unpacked\n`);
    expect(machine.run(["ls", "-A", "/opt/etcd"], "").stdout).toBe("");
  });

  it("without a checksum for this processor, and nothing is downloaded", () => {
    machine.stub("uname", "if [[ ${1:-} == -m ]]; then echo aarch64; else echo etcd1; fi");
    const outcome = prepare();
    expectNothingInstalled(outcome, "the checksum of etcd 3.7.3 for arm64 is not known\n");
    expect(outcome.stderr).toContain("etcd.checksumsFile");
    expect(machine.calls("curl")).toEqual([]);
  });

  it("if the archive is missing; curl's message is reported", () => {
    const source = "http://mirror/files/etcd/other";
    const outcome = prepare({ ETCD_SOURCE: source });
    expectNothingInstalled(
      outcome,
      `etcd1: prepare-etcd: ${source}/v3.7.3/${archive} cannot be fetched`,
    );
    expect(outcome.stderr).toMatch(/error: 404\n {2}fix: check that its server answers and/);
    expect(machine.run(["ls", "-A", "/opt/etcd"], "").stdout).toBe("");
  });

  it("from an archive with another release of etcd", () => {
    const sum = serve("3.7.3", "3.6.16");
    expectNothingInstalled(
      prepare({ SHA256_AMD64: sum }),
      "the archive's etcd does not run here, or is 3.6.16 and not 3.7.3\n",
    );
  });

  it("from the files of an interrupted run, which are deleted", () => {
    machine.write("/opt/etcd/.new.abc123/archive", "half");
    expect(prepare()).toEqual(succeeded);
    expect(machine.run(["ls", "-A", "/opt/etcd"], "").stdout).toBe("v3.7.3\n");
  });
});
