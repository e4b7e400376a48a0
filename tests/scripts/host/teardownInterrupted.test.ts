import { HostToTearDown } from "../../support/hostToTearDown";
import { succeeded } from "../../support/sandbox";

let host: HostToTearDown;
beforeEach(() => (host = new HostToTearDown()));
afterEach(() => host.remove());

const scripts = "/.usr-local/lib/kubeadm-ha/scripts";
const ourFolders = ["/var/lib/kubeadm-ha", "/.usr-local/lib/kubeadm-ha", "/var/log/kubeadm-ha"];
/** Returns those of our directories that exist. */
const left = (): string[] => ourFolders.filter((path) => host.has(path));

describe("without installed scripts", () => {
  it("a host that was never prepared is not changed", () => {
    expect(host.teardown()).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
    expect(left()).toEqual([]);
  });

  it("a prepared host is not changed either, and the message says how to get them back", () => {
    host.makeControlPlane();
    host.delete(scripts);
    expect(host.teardown()).toEqual({
      code: 1,
      stdout: "",
      stderr: `cp1: teardown: /usr/local/lib/kubeadm-ha/scripts is missing
  fix: copy it from another control-plane, or run \`pulumi up\` with this host in the stack file; then remove the host again
`,
    });
    expect(host.calls()).toEqual([]);
    expect(host.has("/var/lib/kubeadm-ha/marker")).toBe(true);
  });
});

describe("a preparation that was interrupted before the marker", () => {
  it("left only our folders, which are deleted", () => {
    host.write(`${scripts}.new/run`, "");
    host.write("/var/log/kubeadm-ha/prepare-node.log", "begin");
    expect(host.teardown()).toEqual(succeeded);
    expect(left()).toEqual([]);
    expect(host.calls()).toEqual([]);
  });

  it.each([true, false])(
    "may have left a half-written marker; scripts installed: %s",
    (installed) => {
      if (installed) host.installScripts("worker");
      host.write("/var/lib/kubeadm-ha/marker.Ab3xYz", "cluster=c1\n");
      expect(host.teardown()).toEqual(succeeded);
      expect(left()).toEqual([]);
      expect(host.calls()).toEqual([]);
    },
  );
});

describe("an interrupted teardown can run again", () => {
  it("while it deletes the scripts, of which `run` is the first", () => {
    host.makeControlPlane();
    host.stub("rm", '[[ $* != *"-rf /usr/local/lib"* ]] || exit 1\nexec /usr/bin/rm "$@"');
    expect(host.teardown().code).toBe(1);
    expect(host.has(`${scripts}/run`)).toBe(false);
    host.delete("/stubs/rm", `${scripts}/shared/lib.sh`);
    expect(host.teardown()).toEqual(succeeded);
    expect(left()).toEqual([]);
  });

  it("while it deletes its state, of which the marker is the last", () => {
    host.makeControlPlane();
    host.stub("rm", '[[ $* != "-rf /var/lib/kubeadm-ha" ]] || exit 1\nexec /usr/bin/rm "$@"');
    expect(host.teardown().code).toBe(1);
    expect(host.list("/var/lib/kubeadm-ha")).toEqual(["marker"]);
    host.delete("/stubs/rm");
    expect(host.teardown()).toEqual(succeeded);
    expect(left()).toEqual([]);
  });
});

describe("a half-prepared host", () => {
  it("with a marker and nothing else is cleaned", () => {
    host.mark("c1", "cp1", "control-plane");
    host.delete("/stubs/kubeadm", "/stubs/ctr");
    expect(host.teardown()).toEqual(succeeded);
    expect(host.has("/var/lib/kubeadm-ha")).toBe(false);
  });

  it("loses half-installed packages before apt runs, which would complete them", () => {
    host.makeControlPlane();
    host.write("/tmp/packages", "ii |jq\niHR|kubelet\niU |kubeadm\niF |the-users-own\n");
    expect(host.teardown()).toEqual(succeeded);
    expect(host.calls("dpkg")).toEqual([
      "dpkg --configure -a --force-confdef --force-confold",
      "dpkg --purge --force-depends --force-remove-reinstreq kubelet kubeadm",
    ]);
    const calls = host.calls().map((call) => call.split(" ")[0]);
    expect(calls.lastIndexOf("dpkg")).toBeLessThan(calls.indexOf("apt-get"));
  });

  it("waits for the dpkg of an interrupted installation, which still runs", () => {
    host.makeControlPlane();
    host.write("/tmp/packages", "iHR|kubelet\n");
    host.stub(
      "dpkg",
      `[[ $* == *--configure* ]] || exit 0
echo >>/tmp/tries
(($(wc -l </tmp/tries) >= 3)) && exit 0
# Since 1.22.7 the message has the other program's name.
(($(wc -l </tmp/tries) == 1)) && by=another || by=apt-get
echo "dpkg: error: dpkg database lock was locked by $by process with pid 7" >&2
exit 2`,
    );
    expect(host.teardown()).toEqual(succeeded);
    const configure = "dpkg --configure -a --force-confdef --force-confold";
    expect(host.calls("dpkg")).toEqual([
      ...[configure, configure, configure],
      "dpkg --purge --force-depends --force-remove-reinstreq kubelet",
    ]);
  });

  it("fails if another installation does not end", () => {
    host.makeControlPlane();
    host.write("/tmp/packages", "iHR|kubelet\n");
    host.stub("dpkg", "echo 'dpkg frontend lock was locked by another process'; exit 2");
    const { code, stderr } = host.teardown();
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /another installation of packages has been running for half an hour[^]*try again/,
    );
    expect(host.has("/var/lib/kubeadm-ha/marker")).toBe(true);
  });

  it("is cleaned as far as possible if commands fail", () => {
    host.makeControlPlane();
    for (const name of ["systemctl", "apt-mark", "kubeadm", "umount", "apt-get", "dpkg"])
      host.stub(name, "exit 1");
    expect(host.teardown()).toEqual(succeeded);
    expect(host.has("/var/lib/kubeadm-ha")).toBe(false);
    expect(host.has("/var/lib/etcd")).toBe(false);
  });

  it("keeps another cluster's kubeconfig, and may have lost its login user", () => {
    host.makeControlPlane();
    host.write("/home/admin/.kube/config", "ca: another\n");
    expect(host.teardown()).toEqual(succeeded);
    expect(host.read("/home/admin/.kube/config")).toBe("ca: another\n");
    host.makeControlPlane();
    expect(host.teardown({ LOGIN_USER: "deleted" })).toEqual(succeeded);
    expect(host.has("/var/lib/kubeadm-ha")).toBe(false);
  });
});
