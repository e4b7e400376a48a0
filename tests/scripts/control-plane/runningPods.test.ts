import { DriftCheck, withBaseline } from "../../support/drift";
import { argument, RunningControlPlane } from "../../support/runningControlPlane";
import { succeeded } from "../../support/sandbox";

const manifests = "/etc/kubernetes/manifests";
const setting = argument("apiServer", "token", "a secret");

let host: RunningControlPlane;
beforeEach(() => (host = new RunningControlPlane()));
afterEach(() => host.remove());

describe("a second manifest", () => {
  it.each([
    ["kube-apiserver.yaml.bak", "kube-apiserver", "kube-apiserver.yaml.bak"],
    ["old etcd\n", "etcd", "old etcd\\n"],
  ])("stops an update before anything restarts, and is named: %j", (file, pod, shown) => {
    host.write(`${manifests}/${file}`, host.manifest(pod));
    const { code, stderr } = host.update(setting);
    expect(code).toBe(1);
    expect(stderr).toContain(`${manifests}/${shown}`);
    expect(stderr).toContain(` also defines kube-system/${pod}\n`);
    expect(host.calls("systemctl")).toEqual([]);

    const fix = /`sudo (mv .*?)`/.exec(stderr)?.[1] ?? "";
    expect(host.run(["bash", "-c", fix], "")).toEqual(succeeded);
    expect(host.update(setting)).toEqual(succeeded);
    expect(host.list("/root")).toContain(file);
  });

  it("is neither a hidden file, nor a directory, nor another pod, nor any other text", () => {
    const text = host.manifest("kube-apiserver");
    host.write(`${manifests}/.kube-apiserver.yaml.swp`, text);
    host.write(`${manifests}/old/kube-apiserver.yaml`, text);
    host.write(`${manifests}/README`, "Ask before you change kube-apiserver.\n");
    host.write(`${manifests}/own.json`, '{"metadata":{"name":"kube-apiserver"}}');
    expect(host.update(setting)).toEqual(succeeded);
  });

  it("of one of the user's static pods stops an update too", () => {
    const pod = '{"metadata":{"name":"vip","namespace":"edge"}}';
    const traces = `vip container edge/vip-cp1/main\nvip file ${manifests}/vip.json\n`;
    host.write("/var/lib/kubeadm-ha/static-pods/traces", traces);
    host.write(`${manifests}/vip.json`, pod);
    expect(host.update()).toEqual(succeeded);
    host.write(`${manifests}/vip.orig`, pod);
    expect(host.update().stderr).toContain(`${manifests}/vip.orig also defines edge/vip\n`);
  });

  it("is drift", () => {
    const drift = new DriftCheck(host, "cp1", "control-plane");
    expect(host.update({}, withBaseline("update"))).toEqual(succeeded);
    host.write(`${manifests}/copy`, host.manifest("kube-scheduler"));
    expect(drift.differences("update")).toContain(
      `manifest ${manifests}/copy a second manifest of kube-system/kube-scheduler`,
    );
  });
});

describe("a container that does not follow its manifest", () => {
  it("fails the update with the names of the arguments, and without their values", () => {
    host.write("/host/stuck/kube-apiserver", host.manifest("kube-apiserver"));
    const { code, stderr } = host.update(setting);
    expect(code).toBe(1);
    expect(stderr).toContain(
      `kube-apiserver does not run as ${manifests}/kube-apiserver.yaml says: these arguments differ: --token\n`,
    );
    expect(stderr).not.toContain("a secret");
  });

  it("fails the update with another image, unless that is another name of the same image", () => {
    const old = host.manifest("kube-scheduler").replace("v1.37.2", "v1.36.7");
    host.write("/host/stuck/kube-scheduler", old);
    host.write("/host/images", "new type sha256:aa\nold type sha256:bb\n");
    expect(host.update().stderr).toContain(
      "it has the image kube-scheduler:v1.36.7 in place of kube-scheduler:v1.37.2\n",
    );
    host.write("/host/images", "new type sha256:aa\nold type sha256:aa\n");
    expect(host.update()).toEqual(succeeded);
  });

  it("is only looked for in our own pod, because a second scheduler has a container of that name too", () => {
    expect(host.update()).toEqual(succeeded);
    const lists = host.calls("ctr").filter((call) => call.endsWith("==kube-scheduler"));
    expect(lists).toEqual([expect.stringContaining('pod.name"==kube-scheduler-cp1,')]);
  });

  it.each([
    ["v", "$(LEVEL)"],
    ["$(LEVEL)", "v"],
  ])("is not one whose variables the kubelet has expanded: --%s=%s", (name, value) => {
    const expanded = argument("scheduler", name, value);
    expect(host.update(expanded)).toEqual(succeeded);
    const running = host.manifest("kube-scheduler").replace("$(LEVEL)", "4");
    host.write("/host/stuck/kube-scheduler", running);
    expect(host.update(expanded)).toEqual(succeeded);
  });
});
