import { PreflightHost } from "../../support/preflightHost";

let host: PreflightHost;
beforeEach(() => (host = new PreflightHost()));
afterEach(() => host.remove());

const units = "/etc/systemd/system";

/** What k3s's installer leaves, with the links to its one program. */
function installK3s(service: string): void {
  host.write(`${units}/${service}.service`, "[Service]\n");
  host.link(`${units}/multi-user.target.wants/${service}.service`, `../${service}.service`);
  for (const name of ["k3s", `${service}-uninstall.sh`])
    host.write(`/.usr-local/bin/${name}`, "", 0o755);
  for (const name of ["kubectl", "crictl", "ctr"]) host.link(`/.usr-local/bin/${name}`, "k3s");
}

const refusal = (name: string, removal: string): unknown[] => [
  expect.stringMatching(
    `^has ${name}, .* if its cluster still needs this machine, use another; .* As root: ${removal}$`,
  ),
];

describe("another distribution of Kubernetes", () => {
  it.each(["k3s", "k3s-agent"])(
    "is refused as %s until its own script has removed it",
    (service) => {
      installK3s(service);
      const expected = refusal("k3s", `/usr/local/bin/${service}-uninstall.sh`);
      expect(host.findings()).toEqual(expected);
      host.delete("/.usr-local/bin/ctr", `${units}/${service}.service`);
      expect(host.findings()).toEqual(expected);
    },
  );

  it("is named by its links if nothing else is left", () => {
    installK3s("k3s");
    host.delete(`${units}/k3s.service`, "/.usr-local/bin/k3s-uninstall.sh");
    expect(host.findings()).toEqual([
      expect.stringMatching(/^has files of k3s .*ctr .*kubectl .*crictl;/),
    ]);
  });

  it.each([
    [
      "RKE2",
      "/usr/local/bin/rke2-uninstall.sh",
      ["/.usr-local/lib/systemd/system/rke2-agent.service", "/.usr-local/bin/rke2-uninstall.sh"],
    ],
    [
      "RKE2",
      "/opt/rke2/bin/rke2-uninstall.sh",
      [`${units}/rke2-server.service`, "/opt/rke2/bin/rke2-uninstall.sh"],
    ],
    [
      "k3s",
      `systemctl disable --now k3s.service; rm ${units}/k3s.service`,
      [`${units}/k3s.service`],
    ],
    ["k0s", "k0s stop; k0s reset", [`${units}/k0sworker.service`]],
    ["MicroK8s", "snap remove microk8s", [`${units}/snap.microk8s.daemon-kubelite.service`]],
    ["Canonical Kubernetes", "snap remove k8s", [`${units}/snap.k8s.kubelet.service`]],
  ])("is named as %s, with %s", (name, removal, files) => {
    for (const file of files) host.write(file, "");
    expect(host.findings()).toEqual(refusal(name, removal));
  });

  it("is refused on a load balancer too, but not on a host that is ours already", () => {
    installK3s("k3s");
    expect(host.preflight({ ROLE: "load-balancer", KUBERNETES_VERSION: "" }).code).toBe(3);
    host.mark("c1", "cp1", "control-plane");
    expect(host.preflight().code).toBe(0);
  });

  it("is accepted if only a masked unit is left", () => {
    host.link(`${units}/k3s.service`, "/dev/null");
    expect(host.preflight().code).toBe(0);
  });
});

describe("a node that may be in use", () => {
  beforeEach(() => {
    for (const file of [
      "/etc/kubernetes/kubelet.conf",
      "/etc/cni/net.d/10-calico.conflist",
      "/var/lib/etcd/member/snap/db",
      `${units}/kubelet.service`,
    ])
      host.write(file, "");
    host.stub("dpkg-query", '[[ $* == *" containerd.io" ]] && printf installed');
    host.stub("kubelet", "echo Kubernetes v1.33.3");
  });

  it("gets no advice to take it apart, and no reset that reaches etcd", () => {
    expect(host.findings()).toEqual([
      expect.stringMatching(
        /^already has a Kubernetes .* otherwise .*kubeadm reset .*--skip-phases remove-etcd-member/,
      ),
    ]);
  });

  it.each(["c1", "c9"])(
    "of the cluster %s does not lend its version or endpoint to this entry",
    (cluster) => {
      host.mark(cluster, "cp7", "control-plane");
      host.write("/var/lib/kubeadm-ha/admin.conf", "    server: https://10.7.7.7:6443\n");
      host.write("/var/lib/kubeadm-ha/joined", `${cluster}\n`);
      const findings = host.findings();
      expect(findings).toEqual([
        expect.stringContaining("if cp7 is another machine, keep it and its entry"),
      ]);
      expect(findings[0]).not.toContain("remove");
    },
  );
});
