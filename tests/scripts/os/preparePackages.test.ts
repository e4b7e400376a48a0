import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

let host: HostToPrepare;
beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

/** What apt installed, call by call, without its options. */
const installed = (): (string | undefined)[] =>
  host.installations().map((call) => call.split(" --allow-downgrades ")[1]);
const kubernetes = "kubelet=1.37.2-* kubeadm=1.37.2-* kubectl=1.37.2-*";

/** Lets a command of apt-get, such as `install`, fail this many times with an error. */
function fail(command: string, times: number, error: string): void {
  host.extendStub(
    "apt-get",
    `if [[ $* != *--simulate* && $* == *" ${command}"* ]]; then
      echo >>/tmp/tries-${command}
      if (($(wc -l </tmp/tries-${command}) <= ${times})); then echo "${error}" >&2; exit 100; fi
    fi`,
  );
}

describe("packages", () => {
  const recorded = (): string[] => {
    const record = host.read("/var/lib/kubeadm-ha/packages") ?? "";
    return [...new Set(record.trim().split("\n"))].sort();
  };
  const all = [
    "conntrack",
    "containerd",
    "jq",
    "kubeadm",
    "kubectl",
    "kubelet",
    "kubernetes-cni",
    "libdep",
  ];

  it("are installed with Kubernetes' exact version, and without removing others", () => {
    host.prepare();
    expect(installed()).toEqual([`conntrack jq kubernetes-cni containerd ${kubernetes}`]);
    expect(host.installations()[0]).toContain(" --no-remove ");
  });

  it("do not replace existing configuration files, for which dpkg would ask", () => {
    host.prepare();
    for (const option of ["--force-confdef", "--force-confold"])
      expect(host.installations()[0]).toContain(` -o Dpkg::Options::=${option} `);
  });

  it("are recorded for the teardown with their dependencies, except those that were there before", () => {
    host.write("/tmp/installed", "kubelet 1.36.0-1.1\n");
    host.prepare();
    expect(recorded()).toEqual(all.filter((name) => name !== "kubelet"));
  });

  it("are recorded even if their installation fails", () => {
    fail("install", 9, "E: broken");
    expect(host.prepare().code).toBe(1);
    expect(recorded()).toEqual(all);
  });

  it.each([
    ["while it wrote", "", "1", ["--fix-broken"]],
    ["with one unpacked", "iU |kubelet\n", undefined, ["--fix-broken"]],
    [
      "with one half unpacked",
      "iHR|kubelet\n",
      undefined,
      ["--fix-broken", "--reinstall kubelet", "--fix-broken"],
    ],
  ])(
    "whose installation was interrupted %s are finished first",
    (_, unfinished, update, fixing) => {
      host.write("/tmp/unfinished", unfinished);
      if (update !== undefined) host.write("/var/lib/dpkg/updates/0001", update);
      expect(host.prepare()).toEqual(succeeded);
      expect(host.calls("dpkg")).toEqual(["dpkg --configure -a --force-confdef --force-confold"]);
      expect(installed()).toEqual([
        ...fixing,
        `conntrack jq kubernetes-cni containerd ${kubernetes}`,
      ]);
      host.forget();
      expect(host.prepare()).toEqual(succeeded);
      expect(host.calls("dpkg")).toEqual([]);
      expect(host.calls("apt-get")).toEqual([]);
    },
  );
});

describe("another version of the kubelet", () => {
  beforeEach(() => {
    host.prepare({ KUBERNETES_VERSION: "1.36.0" });
    host.forget();
  });

  it("is replaced before the host joins, even if its packages are on hold", () => {
    expect(host.prepare()).toEqual(succeeded);
    expect(installed()).toEqual([kubernetes]);
    expect(host.calls("apt-mark")).toEqual([
      "apt-mark unhold kubelet kubeadm kubectl",
      "apt-mark hold kubelet kubeadm kubectl",
    ]);
  });

  it("is replaced after the host's own updates, which have dpkg's lock", () => {
    const locked = "dpkg: error: dpkg frontend lock was locked by another process with pid 7";
    const tries = `echo >>/tmp/marks; (($(wc -l </tmp/marks) > 3)) || { echo "${locked}" >&2; exit 100; }`;
    host.extendStub("apt-mark", tries);
    expect(host.prepare()).toEqual(succeeded);
    const unhold = "apt-mark unhold kubelet kubeadm kubectl";
    expect(host.calls("apt-mark")).toEqual([
      ...[unhold, unhold, unhold, unhold],
      "apt-mark hold kubelet kubeadm kubectl",
    ]);
  });
});

describe("apt's lists", () => {
  const lock = "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)";

  it("are updated before each installation", () => {
    host.prepare();
    host.write("/tmp/installed", "");
    host.prepare();
    expect(host.calls("apt-get").filter((call) => call.endsWith(" update"))).toHaveLength(2);
  });

  it("are waited for while apt-daily has their lock", () => {
    fail("update", 6, lock);
    fail("install", 6, "E: Unable to locate package jq");
    expect(host.prepare()).toEqual(succeeded);
    expect(host.installations()).toHaveLength(7);
  });

  it("are waited for with a time limit", () => {
    fail("install", 99, lock);
    host.write("/.clock", `${host.read("/.clock")}sleep() { SECONDS=$((SECONDS + 60)); }\n`);
    const { code, stderr } = host.prepare();
    expect(code).toBe(1);
    expect(stderr).toContain(lock);
    // Half an hour: a pause counts as a minute here.
    expect(host.installations()).toHaveLength(31);
  });
});

describe("a package source", () => {
  const fix =
    /\n {2}fix: check that the package source answers and has all files \(\/var\/lib\/kubeadm-ha\/sources\.list\.d on the host\), then run `pulumi up` again; /;

  it("may fail twice", () => {
    const error = "E: Failed to fetch http://10.0.0.9/apt/jq.deb  503  Service Unavailable";
    fail("install", 2, error);
    expect(host.prepare()).toEqual(succeeded);
    expect(host.installations()).toHaveLength(3);
  });

  it("with a missing or corrupt file is reported with apt's message", () => {
    fail("install", 9, "E: Failed to fetch http://10.0.0.9/apt/jq.deb  Hash Sum mismatch");
    const { code, stderr } = host.prepare();
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^w1: prepare-node: not all of these can be installed: conntrack jq .*:\n {4}E: Failed to fetch http:\/\/10\.0\.0\.9\/apt\/jq\.deb {2}Hash Sum mismatch\n/,
    );
    expect(stderr).toMatch(fix);
  });

  it("that does not answer is reported beside its unknown packages", () => {
    const unreachable = "W: Failed to fetch https://pkgs.k8s.io/InRelease  Could not resolve host";
    host.extendStub("apt-get", `[[ $* != *" update" ]] || { echo "${unreachable}" >&2; exit 0; }`);
    expect(host.prepare()).toEqual(succeeded);
    host.write("/tmp/installed", "");
    fail("install", 9, "E: Version '1.37.2-*' for 'kubelet' was not found");
    const { stderr } = host.prepare();
    expect(stderr).toContain(`'kubelet' was not found\n    ${unreachable}\n`);
    expect(stderr).toMatch(fix);
  });
});

describe("a load balancer", () => {
  it("gets HAProxy, which does not start with the package's configuration", () => {
    expect(host.prepareLoadBalancer()).toEqual(succeeded);
    const calls = host
      .calls()
      .filter((call) => /systemctl|apt-get .* install/.test(call) && !/--simulate/.test(call));
    expect(calls.map((call) => call.replace(/apt-get.* --allow-downgrades/, "install"))).toEqual([
      "systemctl enable --now kubeadm-ha-restore-rules.timer",
      "systemctl mask --runtime haproxy",
      "install haproxy socat",
      "systemctl unmask --runtime haproxy",
    ]);
  });

  it("is not masked again when it is installed", () => {
    host.prepareLoadBalancer();
    host.forget();
    expect(host.prepareLoadBalancer()).toEqual(succeeded);
    expect(host.calls().some((call) => call.includes(" mask "))).toBe(false);
  });
});
