import { programOf } from "../../../components/programs/bundle";
import type { ConversionStep } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import { Sandbox, succeeded } from "../../support/sandbox";

const units = "/etc/systemd/system";
const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
const flags = "/var/lib/kubelet/kubeadm-flags.env";
const kubelet =
  "/opt/bin/kubelet\n--config\n/etc/kubernetes/own.yaml\n--kubeconfig=/etc/kubernetes/kubelet.conf\n";

const files = {
  "/opt/bin/kubelet": "from an archive",
  "/opt/bin/containerd":
    "#!/bin/bash\necho containerd github.com/containerd/containerd v1.7.29 abc\n",
  [`${units}/kubelet.service`]: "[Service]\nExecStart=/opt/bin/kubelet \\\n  $ARGS\n",
  [`${units}/containerd.service`]:
    "[Service]\nExecStart=/opt/bin/containerd\nEnvironment=HTTP_PROXY=proxy\n[Install]\nWantedBy=a.target\n",
  "/etc/kubernetes/own.yaml": "clientCAFile: /etc/kubernetes/ssl/ca.crt\n",
  "/etc/kubernetes/ssl/ca.crt": "the CA",
  "/etc/default/kubelet": 'KUBELET_EXTRA_ARGS="--cluster-dns=10.96.0.10"\n',
  [manifest]:
    "- --ca=/etc/kubernetes/ssl/ca.crt\npath: /etc/kubernetes/ssl\npath: /etc/kubernetes/ssl2\n",
};

/** The real machine may have a kubectl. */
const onlyStubbedKubectl =
  'command() { [[ $* != "-v kubectl" || -e /stubs/kubectl ]] && builtin command "$@"; }';

let host: Sandbox;
beforeEach(() => {
  host = new Sandbox();
  for (const [path, text] of Object.entries(files)) host.write(path, text, 0o755);
  host.link("/etc/kubernetes/pki", "/etc/kubernetes/ssl");
  host.write("/command/kubelet", `${kubelet}--v\n2\n--cluster-dns=10.96.0.10\n`);
  host.write("/command/containerd", "/opt/bin/containerd\n");
  host.write("/offered", "1.7.24");
  host.write("/etc/os-release", "ID=debian\nVERSION_ID=13\n");
  for (const name of ["ctr", "apt-mark", "journalctl"]) host.stub(name);
  host.stub(
    "systemctl",
    `case $* in *FragmentPath*) echo ${units}/\${!#}.service ;; 'restart kubelet') echo >>/starts ;; *ActiveState*) echo ActiveState=active ;; esac`,
  );
  // The stubs and the real machine's programs count as packaged.
  host.stub(
    "dpkg-query",
    '[[ $1 != --search || $2 == @(/opt|/etc|/var)/* ]] || echo "${2##*/}: $2"; [[ $* != *Version* ]]',
  );
  host.stub(
    "apt-cache",
    "[[ $* != *kubelet ]] || echo 'kubelet | 1.34.3-1.1 | http://mirror.test ./ Packages'",
  );
  host.stub(
    "apt-get",
    '[[ ! $* =~ archives=([^ ]+) ]] || touch "${BASH_REMATCH[1]}/containerd_$(</offered)~ds1-1_amd64.deb"',
  );
  host.stub(
    "kubectl",
    'if [[ $* == *lease* ]]; then echo $SRANDOM 40; else echo "a/agent True id$(cat /starts 2>/dev/null | wc -l)"; fi',
  );
});
afterEach(() => host.remove());

function step(name: ConversionStep) {
  const parameters = assignments({
    ...{ HOST_NAME: "cp1", KEYS_FOLDER: "/etc/kubernetes/ssl", CONTAINERD_PACKAGE: "containerd" },
    ...{
      KUBERNETES_VERSION: "1.34.3",
      KUBERNETES_REPOSITORY: "https://pkgs.k8s.io/core:/stable:/v1.34/deb/",
    },
  });
  // The sandbox has no processes of services.
  const program = programOf(name).replace(
    /^run_step [\w-]+$/m,
    (run) => `command_of() { cat "/command/$1"; }\n${onlyStubbedKubectl}\n${run}`,
  );
  return host.run(["bash", "-s"], parameters + program);
}

const present = () => Object.fromEntries(Object.keys(files).map((path) => [path, host.read(path)]));

it("reading and staging change none of the node's files", () => {
  expect(step("read-layout")).toEqual({
    ...succeeded,
    stdout: "part containerd\npart kubernetes\npart keys\n",
  });
  expect(step("stage-conversion")).toEqual(succeeded);
  expect(present()).toEqual(files);
});

it("a converted node has its settings in kubeadm's files, and a copy of what was replaced", () => {
  expect([step("stage-conversion"), step("convert-node")]).toEqual([succeeded, succeeded]);
  expect(host.list("/opt/bin")).toEqual([]);
  expect(host.list(units)).toEqual(["containerd.service.d", "kubelet.service.d"]);
  const kept = (name: string) =>
    host.read(`${units}/${name}.service.d/00-former-unit.conf`)?.replace(/^#.*\n/, "");
  expect([kept("kubelet"), kept("containerd")]).toEqual([
    "[Service]\n",
    "[Service]\nEnvironment=HTTP_PROXY=proxy\n",
  ]);
  expect(host.read(flags)).toBe('KUBELET_KUBEADM_ARGS="--v=2"\n');
  expect(host.read("/var/lib/kubelet/config.yaml")).toBe(
    "clientCAFile: /etc/kubernetes/pki/ca.crt\n",
  );
  expect(host.read("/etc/containerd/config.toml")).toBe("version = 2\n");
  expect(host.read(manifest)).toBe(
    "- --ca=/etc/kubernetes/pki/ca.crt\npath: /etc/kubernetes/pki\npath: /etc/kubernetes/ssl2\n",
  );
  expect(host.read("/etc/kubernetes/pki/ca.crt")).toBe("the CA");
  expect(host.read(`/var/lib/kubeadm-ha/before-conversion${manifest}`)).toBe(files[manifest]);
  host.forget();
  expect([step("convert-node"), host.calls()]).toEqual([succeeded, []]);
});

it.each([
  ["apt-get", "exit 100", "failed"],
  [
    "systemctl",
    "[[ $1 != restart || -e /opt/bin/kubelet ]] || exit 1",
    "containerd does not start",
  ],
  ["kubectl", "[[ -e /opt/bin/kubelet ]] || exit 1", "the kubelet does not reach the API"],
  [
    "kubectl",
    "[[ -e /opt/bin/kubelet || $* == *lease* ]] || exec echo a/agent True id0",
    "ready again: a/agent",
  ],
])("a node is set back after a failure of %s (%s)", (program, fault, message) => {
  expect(step("stage-conversion")).toEqual(succeeded);
  host.extendStub(program, fault);
  const { code, stderr } = step("convert-node");
  expect(code).toBe(1);
  expect(stderr).toMatch(new RegExp(`${message}[^]*cp1 works with its previous binaries`));
  expect(present()).toEqual(files);
  expect(host.has(flags)).toBe(false);
  expect(host.list(`${units}/kubelet.service.d`)).toEqual(["10-kubeadm.conf"]);
});

it("a conversion that was killed without its former programs is finished", () => {
  expect(step("stage-conversion")).toEqual(succeeded);
  host.extendStub(
    "systemctl",
    "[[ $1 != reenable ]] || ! mkdir /killed || kill -9 $(</run/kubeadm-ha/lock) $PPID",
  );
  expect(step("convert-node").code).not.toBe(0);
  expect(step("read-layout").stdout).toBe("begun cp1\n");
  expect([step("stage-conversion"), step("convert-node")]).toEqual([succeeded, succeeded]);
  expect(host.read("/var/lib/kubeadm-ha/before-conversion/opt/bin/kubelet")).toBe(
    "from an archive",
  );
});

it.each([
  [
    "stage-conversion",
    "/offered",
    "1.6.20",
    "may not read the settings and the data of containerd 1.7.29",
  ],
  ["read-layout", "/var/lib/kubeadm-ha/marker", "cluster=c1\n", "a stack of kubeadm-ha manages"],
] as const)("%s refuses a node whose %s has %j", (name, path, text, message) => {
  host.write(path, text);
  expect(step(name)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
});

it("reading names all obstacles of a node at once", () => {
  host.write("/etc/os-release", "ID=rocky\nVERSION_ID=9\n");
  host.write("/command/containerd", "/opt/bin/containerd\n--root\n/data\n");
  host.write("/command/kubelet", "/opt/bin/kubelet\n--root-dir=/a b\n");
  const { code, stdout } = step("read-layout");
  expect([code, stdout.match(/(?<=^obstacle ).*(?=\t.)/gm)]).toEqual([
    0,
    [
      "the host runs rocky 9",
      expect.stringMatching(/lacks: --root$/),
      expect.stringContaining("does not run with a --config file"),
      expect.stringMatching(/backslashes of --root-dir$/),
    ],
  ]);
});

it.each([
  ["1.6.20~ds1-1+deb12u1", "1.6.20"],
  ["1.7.24~ds1-6", undefined],
  // Without the package's lists, the version is that of Debian 12.
  ["", "1.6"],
])("reading compares containerd with the package of version %j", (version, outdated) => {
  host.write("/etc/os-release", "ID=debian\nVERSION_ID=12\n");
  host.stub("apt-cache", version && `echo 'containerd | ${version} | http://mirror.test Packages'`);
  expect(/^outdated .* has version (.*), which/m.exec(step("read-layout").stdout)?.[1]).toBe(
    outdated,
  );
});

it.each([
  ["pkgs.k8s.io", "", "until Kubernetes publishes a renewed key, add a mirror of the repository"],
  [
    "a mirror",
    "kubelet | 1.34.3-1.1 | http://mirror.test",
    "give this host's entry for its mirror",
  ],
])("an expired key of %s gets advice that needs no stack file", (_, origin, advice) => {
  host.stub("apt-cache", `echo '${origin}' | grep .`);
  host.stub("curl", 'while [[ $1 != -o ]]; do shift; done; echo key >"$2"');
  host.extendStub(
    "apt-get",
    `[[ $* != *" update"* ]] || echo 'W: GPG error: https://mirror.test InRelease: EXPKEYSIG 2346 isv:kubernetes OBS Project'
    [[ $* != *kubeadm=* ]] || exit 100`,
  );
  const { code, stderr } = step("stage-conversion");
  expect([code, stderr]).toEqual([1, expect.stringContaining(advice)]);
  expect(stderr).not.toMatch(/mirror\.apt|delete its entry/);
});

describe("a worker without kubectl, as kubespray leaves it,", () => {
  beforeEach(() => {
    host.write("/package/kubectl", host.read("/stubs/kubectl") ?? "", 0o755);
    host.delete("/stubs/kubectl");
    host.stub(
      "apt-cache",
      "[[ $* != *kube* ]] || echo 'kubelet | 1.34.3-1.1 | http://mirror.test'",
    );
  });
  const offerKubectl = () =>
    host.extendStub(
      "apt-get",
      "[[ $* != *' kubectl=1.34.3-'* || $* == *@(--download-only|--simulate)* ]] || cp /package/kubectl /stubs",
    );

  it("says so, gets the package before its drain, and is converted", () => {
    offerKubectl();
    expect(step("read-layout").stdout).toContain("missing kubectl\n");
    expect(step("stage-conversion")).toEqual(succeeded);
    expect(step("read-layout").stdout).not.toContain("missing");
    expect(step("convert-node")).toEqual(succeeded);
  });

  it("can be rolled back", () => {
    offerKubectl();
    expect(step("stage-conversion")).toEqual(succeeded);
    host.extendStub("systemctl", "[[ $1 != restart || -e /opt/bin/kubelet ]] || exit 1");
    expect(step("convert-node").stderr).toContain("cp1 works with its previous binaries");
  });

  it("stops the conversion before any drain if it still has none afterwards", () => {
    expect(step("stage-conversion")).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/not in root's PATH.*: kubectl\n.*no node was drained/),
    });
  });
});

describe("kubespray's timer for certificates", () => {
  const changes = () => host.calls("systemctl").filter((call) => / --now /.test(call));
  beforeEach(() => {
    host.extendStub("systemctl", "[[ $* != *'UnitFileState k8s-certs'* ]] || exec echo enabled");
    expect(step("stage-conversion")).toEqual(succeeded);
  });

  it("is named, and runs until the node loses its kubeadm", () => {
    expect(step("read-layout").stdout).toContain("timer k8s-certs-renew.timer\n");
    expect(changes()).toEqual([]);
    expect(step("convert-node")).toEqual(succeeded);
    expect(changes()).toEqual(["systemctl disable --now k8s-certs-renew.timer"]);
  });

  it("runs again after a rollback", () => {
    host.extendStub("apt-get", "exit 100");
    expect(step("convert-node").code).toBe(1);
    expect(changes().at(-1)).toBe("systemctl enable --now k8s-certs-renew.timer");
  });
});
