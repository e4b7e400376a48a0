import { HostToTearDown } from "../../support/hostToTearDown";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: HostToTearDown;
beforeEach(() => {
  host = new HostToTearDown();
  host.makeControlPlane();
  host.write("/.clock", `${host.read("/.clock")}${instantLimits}`);
});
afterEach(() => host.remove());

/** A time limit is over as soon as a stub hangs, and never otherwise. The limits that were reached are recorded. */
const instantLimits = `read() {
  [[ \${1:-} == -t ]] || { builtin read "$@"; return; }
  until builtin read -t 0 "\${@:3}"; do
    if [[ -e /tmp/hangs ]]; then /usr/bin/sleep 0.2; /usr/bin/rm /tmp/hangs; echo "$2" >>/tmp/limits; return 142; fi
    /usr/bin/sleep 0.01
  done
  builtin read "$@"
}\n`;

/** The body of a stub that hangs. It ignores SIGTERM. */
const hang = "{ trap '' TERM; echo $$ >>/tmp/hung; : >/tmp/hangs; exec /usr/bin/sleep 50; }";

const lines = (path: string): string[] => (host.read(path) ?? "").split("\n").filter(Boolean);
const secondsLost = (): number => lines("/tmp/limits").reduce((sum, line) => sum + Number(line), 0);
const leftovers = ({ stderr }: Outcome): string[] =>
  stderr.split("\n").flatMap((line) => /^ {4}(.+)/.exec(line)?.[1] ?? []);

const volume = "/var/lib/kubelet/pods/1/volumes/my data";

/** Mounts a directory of the same disk as a volume, which `find -xdev` and `rm --one-file-system` would enter. */
function mountVolume(): void {
  host.write("/srv/data/file", "the user's");
  host.write("/var/lib/kubelet/pods/1/etc-hosts", "");
  const mount = `[[ -e '${volume}/file' ]] || { mkdir -p '${volume}' && mount --bind /srv/data '${volume}'; }`;
  // Each program in the sandbox has new mounts. Only its first shell makes this one.
  const once = `[[ -n \${MOUNTED:-} ]] || { export MOUNTED=yes; ${mount}; }\n`;
  host.write("/.clock", `${host.read("/.clock")}${once}`);
}

/** The container `stuck` does not end, and `fine` does. */
function haveStuckContainer(): void {
  const labels = { "io.kubernetes.pod.namespace": "shop", "io.kubernetes.pod.name": "db-0" };
  host.stub(
    "ctr",
    `case $* in
  *'containers ls -q') printf '%s\\n' stuck fine ;;
  *'tasks delete --force stuck') until grep -q 'containers delete fine' /stubs/calls; do /usr/bin/sleep 0.01; done; ${hang} ;;
  *'tasks ls') printf '%s\\n' 'TASK PID STATUS' 'stuck 7 RUNNING' 'ended 8 STOPPED' ;;
  *'containers info stuck') echo '${JSON.stringify({ Labels: labels })}' ;;
esac`,
  );
}

describe("a container that does not end", () => {
  beforeEach(haveStuckContainer);

  it("is named, and the rest goes, except for the packages and what the next teardown needs", () => {
    expect(host.teardown()).toEqual({
      code: 1,
      stdout: "",
      stderr: `cp1: teardown: this had to stay on the host:
    the container stuck of the pod shop/db-0, which does not end
    the packages
  fix: reboot the host, then repeat the command, which removes the rest. Without a reboot, that command leaves what still hangs, and succeeds
`,
    });
    expect(host.calls("ctr")).toContain("ctr -n k8s.io tasks kill --signal SIGKILL stuck");
    expect(host.calls("apt-get")).toEqual([]);
    const paths = ["/etc/kubernetes", "/var/lib/etcd", "/var/lib/kubeadm-ha/marker"];
    expect(paths.filter((path) => host.has(path))).toEqual(["/var/lib/kubeadm-ha/marker"]);
  });

  it("does not fail the next teardown, which removes the packages", () => {
    expect(host.teardown().code).toBe(1);
    expect(host.teardown()).toEqual(succeeded);
    expect(host.calls("apt-get").filter((call) => call.includes(" purge "))).toHaveLength(1);
    expect(host.has("/var/lib/kubeadm-ha")).toBe(false);
  });

  it("costs less than two minutes if everything that waits for it hangs too", () => {
    host.stub("kubeadm", hang);
    host.stub(
      "systemctl",
      `[[ $* != @(disable --now|stop)\\ @(kubelet|kubepods.slice|containerd) ]] || ${hang}`,
    );
    expect(leftovers(host.teardown())).toEqual([
      "the kubelet, which does not stop",
      "processes of pods, in kubepods.slice",
      "the container stuck of the pod shop/db-0, which does not end",
      "containerd, which does not stop",
      "the packages",
    ]);
    expect(lines("/tmp/limits")).toHaveLength(6);
    expect(secondsLost()).toBeLessThan(120);
  });
});

describe("a command that hangs", () => {
  beforeEach(() => host.stub("kubeadm", hang));

  it("is killed, and is no failure if later parts do its work", () => {
    expect(host.teardown()).toEqual(succeeded);
    expect(lines("/tmp/limits")).toEqual(["60"]);
    const status = host.run(["cat", `/proc/${lines("/tmp/hung").join()}/status`], "").stdout;
    expect(status).not.toMatch(/State:\s+[RST]/);
    expect(host.has("/var/lib/kubelet")).toBe(false);
  });

  it("holds neither the output nor the lock if it cannot be killed", () => {
    host.write("/.clock", `${host.read("/.clock")}kill() { :; }\n`);
    host.stub("kubeadm", `readlink /proc/{$$,$PPID}/fd/* >/tmp/files; ${hang}`);
    const begin = Date.now();
    const outcome = host.teardown();
    process.kill(Number(lines("/tmp/hung")[0]), "SIGKILL");
    expect(outcome).toEqual(succeeded);
    // The sandbox waits until its output is closed, as SSH does.
    expect(Date.now() - begin).toBeLessThan(45_000);
    expect(host.read("/tmp/files")).toContain("teardown.log");
    expect(host.read("/tmp/files")).not.toContain("/lock");
  });
});

it.each([
  ["etcd", "etcd", "etcd and its data"],
  ["load-balancer", "nginx", "the load balancer"],
] as const)("a service that does not stop is named on a host that is %s", (role, service, what) => {
  host.mark("c1", "h1", role);
  host.write("/etc/systemd/system/nginx.service.d/kubeadm-ha.conf", "");
  host.stub("systemctl", `[[ $* != "disable --now ${service}" ]] || ${hang}`);
  expect(leftovers(host.teardown({ HOST_NAME: "h1", ROLE: role }))).toEqual([what, "the packages"]);
});

it("a directory on a dead disk is named, and a flush that hangs is given up", () => {
  host.stub("stat", `[[ $* != "-f /var/lib/etcd" ]] || ${hang}\nexec /usr/bin/stat "$@"`);
  host.stub("sync", `[[ $1 != -f ]] || ${hang}`);
  expect(leftovers(host.teardown())).toEqual(["the files in /var/lib/etcd", "the packages"]);
  expect(host.has("/var/lib/kubelet")).toBe(false);
  host.delete("/tmp/limits");
  expect(host.teardown()).toEqual(succeeded);
  expect(lines("/tmp/limits")).toEqual(["60", "10", "10"]);
});

describe("a volume", () => {
  beforeEach(mountVolume);

  describe("that is in use", () => {
    beforeEach(() => {
      host.delete("/stubs/umount");
      // The step's own shell keeps a file there open.
      host.write(
        "/.clock",
        `${host.read("/.clock")}[[ -n \${BUSY:-} ]] || { export BUSY=yes; exec 7<'${volume}/file'; }\n`,
      );
      host.stub("kubeadm", "! grep /var/lib/kubelet/ /proc/self/mounts && : >/tmp/reset");
    });

    it.each([
      ["a teardown", () => host.teardown()],
      ["the reset before another join", () => host.bash("STEP=test; reset_kubeadm")],
    ])("is detached before kubeadm runs in %s", (_, run) => {
      expect(run()).toEqual(succeeded);
      expect(host.has("/tmp/reset")).toBe(true);
      expect(host.read("/srv/data/file")).toBe("the user's");
    });
  });

  describe("whose umount hangs", () => {
    beforeEach(() => host.stub("umount", hang));

    it("is named, and keeps its data, while the files around it go", () => {
      expect(leftovers(host.teardown())).toEqual([`the mount ${volume}`, "the packages"]);
      expect(secondsLost()).toBeLessThan(120);
      expect(host.calls("kubeadm")).toEqual([]);
      expect(host.list("/var/lib/kubelet")).toEqual(["pods"]);
      expect(host.list("/var/lib/kubelet/pods/1")).toEqual(["volumes"]);
      expect(host.teardown()).toEqual(succeeded);
      expect(host.read("/srv/data/file")).toBe("the user's");
    });

    it("ends the reset before another join", () => {
      const outcome = host.bash("STEP=test; reset_kubeadm");
      expect(outcome.code).toBe(1);
      expect(leftovers(outcome)).toEqual([`the mount ${volume}`]);
      expect(outcome.stderr).toContain("fix: reboot the host, then run `pulumi up` again");
      expect(host.calls("kubeadm")).toEqual([]);
    });
  });
});

it("a reset whose kubeadm hangs or fails ends the step with the reason", () => {
  host.stub("kubeadm", hang);
  expect(leftovers(host.bash("STEP=test; reset_kubeadm"))).toEqual([
    "what `kubeadm reset` removes, which has not ended in five minutes",
  ]);
  host.stub("kubeadm", "echo 'error: no way'; exit 1");
  const outcome = host.bash("STEP=test LOG=/tmp/log; : >$LOG; reset_kubeadm");
  expect(outcome.code).toBe(1);
  expect(leftovers(outcome)).toEqual(["error: no way"]);
});
