import { HostToTearDown } from "../../support/hostToTearDown";
import { controlPlane, JoiningNode } from "../../support/joiningNode";

const file = "/home/admin/.kube/config";

/** A kubeconfig with a cluster for each CA. */
function kubeconfig(...authorities: string[]): string {
  const clusters = authorities.map((ca, i) => {
    const data = Buffer.from(ca).toString("base64");
    return `- name: c${i}\n  cluster:\n    certificate-authority-data: ${data}\n`;
  });
  return `apiVersion: v1\nkind: Config\nclusters:\n${clusters.join("")}`;
}

describe("a control plane's join", () => {
  let host: JoiningNode;
  beforeEach(() => (host = new JoiningNode()));
  afterEach(() => host.remove());

  it("gives the login user the administrator's kubeconfig, which only that user can read", () => {
    host.join(controlPlane);
    expect(host.read(file)).toBe(host.read("/etc/kubernetes/admin.conf"));
    expect([host.mode(file), host.mode("/home/admin/.kube")]).toEqual(["600", "700"]);
    expect(host.list("/home/admin/.kube")).toEqual(["config"]);
    const before = host.inode(file);
    expect(host.join(controlPlane).code).toBe(0);
    expect(host.inode(file)).toBe(before);
  });

  it.each([
    ["another cluster", ["another"]],
    ["this cluster and another one", ["our ca.crt\n", "another"]],
  ])("does not replace a kubeconfig of %s", (_, authorities) => {
    host.write(file, kubeconfig(...authorities));
    expect(host.join(controlPlane).code).toBe(0);
    expect(host.read(file)).toBe(kubeconfig(...authorities));
  });

  it("replaces an old kubeconfig of this cluster", () => {
    host.write(file, kubeconfig("our ca.crt\n"));
    host.join(controlPlane);
    expect(host.read(file)).toBe(host.read("/etc/kubernetes/admin.conf"));
  });

  it("writes no kubeconfig without KUBECONFIG_USER", () => {
    host.join({ ...controlPlane, KUBECONFIG_USER: "" });
    expect(host.has(file)).toBe(false);
  });
});

describe("a control plane's teardown", () => {
  let host: HostToTearDown;
  beforeEach(() => {
    host = new HostToTearDown();
    host.makeControlPlane();
  });
  afterEach(() => host.remove());

  it("deletes the login user's kubeconfig of this cluster", () => {
    host.write(file, kubeconfig("our CA\n"));
    expect(host.teardown().code).toBe(0);
    expect(host.has("/home/admin/.kube")).toBe(false);
  });

  it("keeps the one that the user had before a takeover", () => {
    host.write("/var/lib/kubeadm-ha/before-adoption/configuration.tar", "");
    expect(host.teardown().code).toBe(0);
    expect(host.has(file)).toBe(true);
  });

  it("keeps a kubeconfig that also has another cluster", () => {
    const merged = kubeconfig("our CA\n", "another");
    host.write(file, merged);
    expect(host.teardown().code).toBe(0);
    expect(host.read(file)).toBe(merged);
  });
});
