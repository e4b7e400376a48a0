import { sectionsIn } from "../../../cli/shared/hosts/sections";
import { programOf } from "../../../components/programs/bundle";
import { configParameters } from "../../../components/render/kubernetes/containerd";
import type { InspectionStep } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import { Sandbox } from "../../support/sandbox";

const tasks = "/run/containerd/io.containerd.runtime.v2.task/k8s.io";
let machine: Sandbox;

beforeEach(() => {
  machine = new Sandbox();
  machine.stub(
    "dpkg-query",
    "case ${!#} in containerd.io) echo config-files ;; kubectl) exit 1 ;; *) echo installed ;; esac",
  );
  machine.stub(
    "systemctl",
    `case "$4 $5" in
      "DropInPaths kubelet") echo /usr/lib/systemd/system/k.conf /etc/systemd/system/{own,kubeadm-ha}.conf ;;
      KillMode*) echo process ;;
      MainPID*) echo self ;;
      ExecMainStartTimestamp*) echo "Mon 2024-01-01 10:00:00 UTC" ;;
    esac`,
  );
  machine.stub("containerd", 'cat "$4"');
  machine.stub("apt-cache", "echo from the mirror");
});
afterEach(() => machine.remove());

const run = (step: InspectionStep, parameters = {}) =>
  machine.run(["bash", "-s"], assignments({ HOST_NAME: "w1", ...parameters }) + programOf(step));
const facts = () => sectionsIn(run("read-node").stdout).get("facts")?.split("\n");

it("read-node says what a node has, and not the address of its proxy", () => {
  machine.write("/etc/containerd/config.toml", "version = 2\nroot = '/srv'\n");
  machine.write("/etc/environment", 'export HTTPS_PROXY="http://a:hunter2@b"\n');
  machine.write("/run/systemd/resolve/resolv.conf", "");
  machine.write(`${tasks}/a/options.json`, '{"systemd_cgroup":true}');
  machine.write(`${tasks}/b/options.json`, "{}");
  const { code, stdout, stderr } = run("read-node");
  expect([code, stderr]).toEqual([0, ""]);
  expect(stdout).not.toContain("hunter2");
  expect(facts()?.filter((line) => /^(package|unit|driver) /.test(line))).toEqual([
    ...["package kubeadm", "package kubelet", "package containerd"],
    ...["unit /etc/systemd/system/own.conf", "driver cgroupfs", "driver systemd"],
  ]);
  expect(facts()).toEqual(
    expect.arrayContaining([
      "kill-mode process",
      "resolver systemd",
      "proxy host",
      "edited containerd",
    ]),
  );
  expect(Object.fromEntries(sectionsIn(stdout))).toMatchObject({
    "containerd-now": "version = 2\nroot = '/srv'\n",
    "containerd-defaults": "version = 2\n",
    "containerd-drop-ins": 'version = 2\nimports = ["/etc/containerd/conf.d/*.toml"]\n',
  });
});

it.each(["ActiveState active", "UnitFileState enabled"])(
  "read-node names kubespray's timer only with %s",
  (state) => {
    const [property, value] = state.split(" ");
    const timer = "timer k8s-certs-renew.timer";
    expect(facts()).not.toContain(timer);
    machine.extendStub("systemctl", `[[ "$4 $5" != "${property} k8s-"* ]] || echo ${value}`);
    expect(facts()).toContain(timer);
  },
);

it("read-node goes on without containerd's file, and without containers", () => {
  expect(facts()?.filter((line) => /^(resolver|driver|edited) /.test(line))).toEqual([]);
  expect(sectionsIn(run("read-node").stdout).has("containerd-now")).toBe(false);
});

it("read-node asks apt only about another source than pkgs.k8s.io, and lets it write no cache", () => {
  machine.write("/etc/m.gpg", "key");
  machine.write(
    "/etc/apt/sources.list",
    "# deb https://pkgs.k8s.io/ /\ndeb [signed-by=/etc/m.gpg] http://m ./\n",
  );
  expect(Object.fromEntries(sectionsIn(run("read-node").stdout))).toMatchObject({
    "apt-origins": "from the mirror\n",
    "apt-keys": "/etc/m.gpg a2V5\n",
  });
  expect(machine.read("/stubs/calls")).toContain(
    "-o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache=",
  );
  machine.write("/etc/apt/sources.list.d/k.sources", "URIs: https://pkgs.k8s.io/\n");
  expect(sectionsIn(run("read-node").stdout).has("apt-origins")).toBe(false);
});

it("try-drop-ins prints what the preparation would refuse", () => {
  const parameters = configParameters({});
  expect(run("try-drop-ins", parameters)).toEqual({ code: 0, stdout: "", stderr: "" });
  machine.write("/etc/containerd/conf.d/own.toml", "[");
  machine.stub("containerd", '! grep -q imports "$4"');
  expect(run("try-drop-ins", parameters)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("containerd cannot read a file in /etc/containerd/conf.d"),
  });
});
