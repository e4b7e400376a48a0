import { withBaseline } from "../../support/drift";
import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

const folder = "/var/lib/kubeadm-ha/containerd-packages";
const docker = { CONTAINERD_PACKAGE: "containerd.io" };

let host: HostToPrepare;
beforeEach(() => {
  host = new HostToPrepare();
  expect(host.prepare()).toEqual(succeeded);
  host.write("/var/lib/kubeadm-ha/joined", "c1\n");
  host.write("/tmp/conflicts", "containerd\nrunc\n");
  host.extendStub(
    "apt-get",
    `case $* in
      *"--simulate install --no-install-recommends containerd.io") exec sed 's/.*/Remv & [1.0]/' /tmp/conflicts ;;
      *--simulate*) ;;
      *--download-only*)
        for name in $(sed 's/.*--reinstall//' <<<"$*"); do
          grep -qsx "$name" /tmp/unavailable || touch "$(grep -oP 'archives=\\K\\S+' <<<"$*")/\${name}_1.0_amd64.deb"
        done
        exit ;;
      *.deb) exec sed -i 's/^containerd /containerd.io /' /tmp/installed ;;
    esac`,
  );
  host.forget();
});
afterEach(() => host.remove());

const downloads = (name: string): string[] =>
  host.list(`${folder}/${name}`).filter((one) => one.endsWith(".deb"));
const ours = (): string[] => (host.read("/var/lib/kubeadm-ha/packages") ?? "").split("\n");

it("a member only downloads the other package of containerd, and the way back", () => {
  const before = host.read("/tmp/installed");
  expect(host.prepare({ ...docker, ...withBaseline("prepare") })).toEqual(succeeded);
  expect([downloads("new"), downloads("former")]).toEqual([
    ["containerd.io_1.0_amd64.deb"],
    ["containerd_1.0_amd64.deb", "runc_1.0_amd64.deb"],
  ]);
  expect([host.read("/tmp/installed"), host.has(`${folder}/for-containerd.io`)]).toEqual([
    before,
    true,
  ]);
  expect(host.calls().filter((call) => /restart containerd/.test(call))).toEqual([]);
  expect(ours()).not.toContain("containerd.io");
  const baseline = host.read("/var/lib/kubeadm-ha/baselines/prepare/list");
  expect(baseline?.match(/^package\tcontainerd\S*/gm)).toEqual(["package\tcontainerd.io"]);
});

it("setting the package back drops the downloads", () => {
  host.prepare(docker);
  expect(host.prepare()).toEqual(succeeded);
  expect(host.has(folder)).toBe(false);
});

it("the change is refused if it would remove Docker", () => {
  host.write("/tmp/conflicts", "docker.io\ncontainerd\nrunc\n");
  expect(host.prepare(docker).stderr).toContain(
    "installing containerd.io would also remove docker.io\n",
  );
  expect(host.has(`${folder}/for-containerd.io`)).toBe(false);
});

it("the change is refused if there would be no way back", () => {
  host.write("/tmp/unavailable", "runc\n");
  expect(host.prepare(docker).stderr).toContain("no package source has runc\n");
  expect(host.has(`${folder}/for-containerd.io`)).toBe(false);
});

it("a node that has not joined gets the other package at once", () => {
  host.delete("/var/lib/kubeadm-ha/joined");
  expect(host.prepare(docker)).toEqual(succeeded);
  expect(host.read("/tmp/installed")).toMatch(/^containerd\.io /m);
  expect([ours().filter((name) => /^containerd/.test(name)), host.has(folder)]).toEqual([
    ["containerd.io"],
    false,
  ]);
});

it("Kubernetes 1.38 can come in the same run as the package with containerd 2", () => {
  expect(host.prepare({ ...docker, LOWEST_CONTAINERD: "2.0" })).toEqual(succeeded);
});
