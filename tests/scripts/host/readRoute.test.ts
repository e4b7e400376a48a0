import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { programOf } from "../../../components/programs/bundle";
import type { StepParameters } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import { FakeCluster } from "../../support/fakeCluster";
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => void (machine = new Sandbox()));
afterEach(() => machine.remove());

type Parameters = StepParameters["read-route"];

function askWith(
  QUESTION: Parameters["QUESTION"],
  items: string[],
  more: Partial<Parameters>,
): string[] {
  const parameters = { HOST_NAME: "cp1", QUESTION, ITEMS: items.join("\n"), PROXY_EXCEPTIONS: "x" };
  const input = assignments({ ...parameters, ...more }) + programOf("read-route");
  const { code, stdout, stderr } = machine.run(["bash", "-s"], input);
  expect([code, stderr]).toEqual([0, ""]);
  return stdout.split("\n").filter(Boolean);
}
const ask = (question: Parameters["QUESTION"], ...items: string[]): string[] =>
  askWith(question, items, {});

const entry = (name: string, version: string, more = ""): string =>
  `Package: ${name}\nVersion: ${version}\nArchitecture: all\n${more}Filename: ${name}.deb\nSize: 1\nSHA256: ${"a".repeat(64)}\n\n`;
const installed = (name: string, version: string): string =>
  `Package: ${name}\nStatus: install ok installed\nVersion: ${version}\nArchitecture: all\nMaintainer: a\nDescription: a\n\n`;

describe("with the real apt", () => {
  const home = mkdtempSync(join(tmpdir(), "kubeadm-ha-keys-"));
  const gpg = (line: string, input = ""): string =>
    execFileSync("gpg", ["--homedir", home, "--batch", "-qa", ...line.split(" ")], {
      input,
      encoding: "utf8",
      stdio: "pipe",
    });
  const then = "--faked-system-time 20200101T000000!";
  beforeAll(() => {
    for (const [name, lasts] of Object.entries({ right: "never", wrong: "never", expired: "1d" }))
      gpg(`${then} --passphrase= --quick-gen-key ${name} ed25519 sign ${lasts}`);
  });
  afterAll(() => {
    execFileSync("gpgconf", ["--homedir", home, "--kill", "gpg-agent"]);
    rmSync(home, { recursive: true, force: true });
  });
  beforeEach(() => {
    machine.write("/var/lib/dpkg/status", "");
    machine.write("/etc/apt/apt.conf.d/hook", 'APT::Update::Post-Invoke { "touch /hooked"; };\n');
    machine.write("/etc/apt/preferences.d/none", "");
    machine.stub("uname", "echo aarch64");
  });

  /** @returns the parameters for a mirror with this index. */
  function mirror(index: string, signer = "right", key = signer): Partial<Parameters> {
    const sum = createHash("sha256").update(index).digest("hex");
    const release = `Date: Wed, 01 Jan 2020 00:00:00 UTC\nSHA256:\n ${sum} ${index.length} Packages\n`;
    machine.write("/apt/s/Packages", index);
    machine.write("/apt/s/InRelease", gpg(`${then} -u ${signer} --clearsign`, release));
    machine.write("/etc/apt/keyrings/kubeadm-ha.asc", gpg(`--export ${signer}`));
    const APT_SOURCE = "deb [signed-by=/etc/apt/keyrings/kubeadm-ha.asc] copy:/apt s/\n";
    return { APT_SOURCE, APT_KEY: gpg(`--export ${key}`) };
  }

  it("lists the packages of each source, and leaves the host's lists alone", () => {
    machine.write("/a/Packages", entry("kubeadm", "1.31.4-1.1") + entry("kubeadm", "1.31.14-1.1"));
    machine.write("/b/Packages", entry("kubelet", "1.32.3-1.1") + entry("other", "1.0-1"));
    const SOURCES = "deb file:/a /\ndeb file:/b /\ndeb file:/c /";
    expect(askWith("packages", ["kubeadm", "kubelet"], { SOURCES })).toEqual([
      expect.stringMatching(/^source Failed to fetch file:\/c\//),
      "kubeadm 1.31.14",
      "kubeadm 1.31.4",
      "kubelet 1.32.3",
    ]);
    expect([machine.has("/hooked"), machine.has("/var/lib/apt"), machine.list("/tmp")]).toEqual([
      false,
      false,
      [],
    ]);
  });

  it("names each package that the mirror lacks, and the files of the others", () => {
    machine.write(
      "/var/lib/dpkg/status",
      installed("curl", "1-1") + installed("kubelet", "1.1.0-1"),
    );
    const index =
      entry("kubeadm", "1.2.0-1", "Depends: lib\n") +
      entry("lib", "1-1") +
      entry("kubelet", "1.1.0-1");
    const wanted = ["curl", "jq", "kubeadm=1.2.0", "kubelet=1.2.0"];
    expect(askWith("host", wanted, { ...mirror(index), CONTAINERD_PACKAGE: "containerd" })).toEqual(
      [
        "architecture arm64",
        "lacks jq",
        "lacks kubelet=1.2.0",
        "lacks containerd",
        "file copy:/apt/lib.deb 1",
        "file copy:/apt/kubeadm.deb 1",
      ],
    );
    expect(
      ["/hooked", "/var/lib/apt", "/var/cache", "/var/lib/kubeadm-ha"].filter((one) =>
        machine.has(one),
      ),
    ).toEqual([]);
    expect([machine.list("/tmp"), machine.list("/var/log")]).toEqual([[], []]);
  });

  it("gives apt's reason for a missing dependency, and for a conflict", () => {
    machine.write("/var/lib/dpkg/status", installed("mine", "1-1"));
    const sources = mirror(
      entry("a", "1-1", "Depends: lib\n") + entry("b", "1-1", "Conflicts: mine\n"),
    );
    expect(askWith("host", ["a"], sources)).toContain(
      "refused a : Depends: lib but it is not installable",
    );
    expect(askWith("host", ["b"], sources)).toContain("refused it would remove mine");
  });

  it("lets the other package of containerd replace the first, but nothing else", () => {
    machine.write(
      "/var/lib/dpkg/status",
      installed("containerd", "1-1") + installed("runc", "1-1") + installed("mine", "1-1"),
    );
    const sources = mirror(
      entry("containerd.io", "2-1", "Conflicts: containerd, runc, mine\n") +
        entry("containerd", "1-1"),
    );
    expect(
      askWith("host", ["mine"], { ...sources, CONTAINERD_PACKAGE: "containerd.io" }).slice(1),
    ).toEqual(["file copy:/apt/containerd.io.deb 1", "refused it would remove mine", "lacks runc"]);
  });

  it("reads Docker's repository for the way back to containerd.io", () => {
    machine.write("/var/lib/dpkg/status", installed("containerd.io", "2-1"));
    machine.write("/etc/os-release", "ID=debian\nVERSION_CODENAME=trixie\n");
    machine.stub("apt-get", "cat /tmp/*/sources/kubeadm-ha.list >/sources");
    machine.stub("apt-cache", "");
    askWith("host", ["a"], { CONTAINERD_PACKAGE: "containerd" });
    expect(machine.read("/sources")).toContain("download.docker.com/linux/debian trixie");
  });

  it.each([
    ["right", "wrong", "NO_PUBKEY"],
    ["expired", "expired", "EXPKEYSIG"],
  ])("checks the signature of %s with the given key %s, not the host's", (signer, key, said) => {
    const lines = askWith("host", ["a"], mirror(entry("a", "1-1"), signer, key));
    expect(lines[1]).toMatch(new RegExp(`^source GPG error: .*${said}`));
  });
});

it("says what the host has, and asks containerd only where the stack file does not decide", () => {
  machine.stub("ctr", `if [[ $3 == images ]]; then echo r/here:1; else [[ $* == *there* ]]; fi`);
  machine.write("/opt/etcd/v3.6.1/etcd", "");
  expect(ask("host").slice(1)).toEqual(["has r/here:1", "has v3.6.1"]);
  machine.write("/etc/containerd/certs.d/users/hosts.toml", "");
  machine.write("/etc/containerd/certs.d/ours/hosts.toml", "# Written by kubeadm-ha.");
  const items = [
    "r/there any",
    "r/missing any",
    "r/there:2 own",
    "ours/there own",
    "users/there own",
  ];
  expect(ask("images", ...items)).toEqual(["r/there", "users/there"]);
  expect(machine.calls("ctr").filter((call) => call.includes("pull"))).toEqual([]);
});

it("names the used APIs that any version up to the target removes", () => {
  const cluster = new FakeCluster(machine);
  expect(() => ask("apis", "1.34.3")).toThrow("not checked: whether clients use APIs");
  cluster.setRecord("clusterId", "c1");
  cluster.setRecord("members", "cp1 192.168.1.21 key/1 control-plane");
  cluster.answers("192.168.1.21:6443");
  const used = (release: string): string =>
    `apiserver_requested_deprecated_apis{group="apps",removed_release="${release}",resource="things",subresource="",version="v1beta1"} 1\n`;
  machine.write("/cluster/metrics", used("1.32") + used("1.36"));
  expect(ask("apis", "1.34.3")).toEqual([expect.stringContaining("and 1.32 has removed it")]);
});
