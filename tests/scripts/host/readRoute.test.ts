import { assignments } from "../../../components/steps/assignments";
import { broughtProgram } from "../../../components/steps/bundle";
import type { StepParameters } from "../../../components/steps/steps";
import { FakeCluster } from "../../support/fakeCluster";
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => void (machine = new Sandbox()));
afterEach(() => machine.remove());

function ask(QUESTION: StepParameters["read-route"]["QUESTION"], ...items: string[]): string[] {
  const parameters = { HOST_NAME: "cp1", QUESTION, ITEMS: items.join("\n"), PROXY_EXCEPTIONS: "x" };
  const program = broughtProgram("read-route", QUESTION === "archives" ? "etcd" : "control-plane");
  const { code, stdout, stderr } = machine.run(["bash", "-s"], assignments(parameters) + program);
  expect([code, stderr]).toEqual([0, ""]);
  return stdout.split("\n").filter(Boolean);
}

it("lists the packages of each source with the real apt, and leaves the host's lists alone", () => {
  const entry = (name: string, version: string): string =>
    `Package: ${name}\nVersion: ${version}\nArchitecture: all\nFilename: ${name}.deb\nSize: 1\n\n`;
  machine.write("/a/Packages", entry("kubeadm", "1.31.4-1.1") + entry("kubeadm", "1.31.14-1.1"));
  machine.write("/b/Packages", entry("kubelet", "1.32.3-1.1") + entry("other", "1.0-1"));
  machine.write("/var/lib/dpkg/status", "");
  machine.write("/etc/apt/apt.conf.d/hook", 'APT::Update::Post-Invoke { "touch /hooked"; };\n');
  const lines = ask("packages", "deb file:/a /", "deb [signed-by=/no] file:/b /", "deb file:/c /");
  expect(lines).toEqual([
    "kubeadm 1.31.14",
    "kubeadm 1.31.4",
    "kubelet 1.32.3",
    expect.stringMatching(/^# Failed to fetch file:\/c\//),
  ]);
  expect([machine.has("/hooked"), machine.has("/var/lib/apt"), machine.list("/tmp")]).toEqual([
    false,
    false,
    [],
  ]);
});

it("names the images that are neither on the host nor in a registry, and pulls none", () => {
  machine.stub(
    "ctr",
    `if [[ $3 == images ]]; then echo r/here:1; else [[ $4$* == fetch-object*there* ]]; fi`,
  );
  const there = Array.from({ length: 10 }, (_, i) => `r/there:${i}`);
  expect(ask("images", "r/here:1", ...there, "r/missing:1")).toEqual(["r/missing:1"]);
  expect(machine.calls("ctr").filter((call) => call.includes("pull"))).toEqual([]);
});

it("names the archives for its own processor that cannot be fetched", () => {
  machine.stub("uname", "echo aarch64");
  machine.stub("curl", "[[ $* == *there* ]]");
  const urls = ["there-arm64", "missing-arm64", "missing-amd64"].map((one) => `${one}.tar.gz`);
  expect(ask("archives", ...urls)).toEqual(["arm64", "missing-arm64.tar.gz"]);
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
