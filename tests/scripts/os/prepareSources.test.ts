import { HostToPrepare, upstream } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

let host: HostToPrepare;
beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

describe("apt's sources", () => {
  const files = {
    "/etc/apt/sources.list": "deb http://deb.example.org/debian bookworm main\n",
    "/etc/apt/sources.list.d/kubernetes.list":
      "deb [signed-by=/etc/apt/keyrings/kubernetes-apt-keyring.gpg] https://pkgs.k8s.io/core:/stable:/v1.37/deb/ /\n",
    "/etc/apt/sources.list.d/more.sources":
      "Types: deb\nURIs: https://pkgs.k8s.io/core:/stable:/v1.37/deb/\nSuites: /\n\nTypes: deb\nURIs: http://example.com/\nSuites: x\n",
  };
  beforeEach(() => {
    for (const [file, text] of Object.entries(files)) host.write(file, text);
    host.stub("curl", 'while [[ $1 != -o ]]; do shift; done; echo "key of ${*: -1}" >"$2"');
  });
  afterEach(() => {
    for (const [file, text] of Object.entries(files)) expect(host.read(file)).toBe(text);
  });

  it("are only the mirror, if there is one: others may be unreachable", () => {
    expect(host.prepare()).toEqual(succeeded);
    expect(host.read("/tmp/sources")).toBe(
      "deb [signed-by=/etc/apt/keyrings/kubeadm-ha.asc] http://10.0.0.9/apt ./\n",
    );
    expect(host.read("/etc/apt/keyrings/kubeadm-ha.asc")).toBe("the mirror's key\n");
  });

  it("have Kubernetes' repository once, with one key, even if the host already had it", () => {
    expect(host.prepare(upstream)).toEqual(succeeded);
    expect(host.read("/tmp/sources")).toBe(
      `deb [signed-by=/etc/apt/keyrings/kubeadm-ha.asc] ${upstream.KUBERNETES_REPOSITORY} /
Types: deb
URIs: https://pkgs.k8s.io/core:/stable:/v1.37/deb/
Enabled: no
Suites: /

Types: deb
URIs: http://example.com/
Suites: x
${files["/etc/apt/sources.list"]}`,
    );
    for (const call of host.calls("apt-get"))
      expect(call).toContain(
        "-o Dir::Etc::sourcelist=/dev/null -o Dir::Etc::sourceparts=/var/lib/kubeadm-ha/sources.list.d ",
      );
  });

  it("have Kubernetes' repository when an interrupted installation is finished", () => {
    host.write("/tmp/installed", "curl 1\nca-certificates 1\n");
    host.write("/tmp/unfinished", "iHR|kubelet\n");
    expect(host.prepare(upstream)).toEqual(succeeded);
    expect(host.read("/tmp/sources-fixing")).toContain(` ${upstream.KUBERNETES_REPOSITORY} /\n`);
  });

  it("have Docker's repository for containerd.io", () => {
    host.write("/etc/os-release", 'ID=debian\nVERSION_ID="12"\nVERSION_CODENAME=bookworm\n');
    expect(host.prepare({ ...upstream, CONTAINERD_PACKAGE: "containerd.io" })).toEqual(succeeded);
    expect(host.read("/tmp/sources")).toContain(
      "deb [signed-by=/etc/apt/keyrings/kubeadm-ha-docker.asc] https://download.docker.com/linux/debian bookworm stable\n",
    );
    expect(host.read("/var/lib/kubeadm-ha/containerd.list")).toBe(
      "deb [signed-by=/etc/apt/keyrings/kubeadm-ha-docker.asc] https://download.docker.com/linux/debian bookworm stable\n",
    );
    expect(host.read("/etc/apt/keyrings/kubeadm-ha-docker.asc")).toBe(
      "key of https://download.docker.com/linux/debian/gpg\n",
    );
  });

  it("are the host's own on a load balancer", () => {
    expect(host.prepareLoadBalancer({ APT_SOURCE: "", APT_KEY: "" })).toEqual(succeeded);
    expect(host.read("/tmp/sources")).not.toMatch(/^deb.*pkgs\.k8s\.io/m);
    expect(host.read("/tmp/sources")).toContain(files["/etc/apt/sources.list"]);
    expect(host.calls("curl")).toEqual([]);
  });
});

describe("the key of Kubernetes' repository", () => {
  const keyring = "/etc/apt/keyrings/kubeadm-ha.asc";
  const serve = (key: string): void =>
    host.stub("curl", `while [[ $1 != -o ]]; do shift; done; echo "${key}" >"$2"`);

  it("is downloaded for each installation, because it expires; the last one is used if that fails", () => {
    serve("this year's");
    expect(host.prepare(upstream)).toEqual(succeeded);
    expect(host.read(keyring)).toBe("this year's\n");
    serve("next year's");
    expect(host.prepare(upstream)).toEqual(succeeded);
    expect(host.read(keyring)).toBe("this year's\n");
    host.write("/tmp/installed", "");
    expect(host.prepare(upstream)).toEqual(succeeded);
    expect(host.read(keyring)).toBe("next year's\n");
    host.stub("curl", "exit 6");
    host.write("/tmp/installed", "");
    expect(host.prepare(upstream)).toEqual(succeeded);
    expect(host.read(keyring)).toBe("next year's\n");
  });

  it("that cannot be downloaded the first time is reported with curl's message", () => {
    host.stub("curl", 'echo "curl: (6) Could not resolve host: pkgs.k8s.io" >&2; exit 6');
    const { code, stderr } = host.prepare(upstream);
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^w1: prepare-node: the package repository's key cannot be fetched from https:\/\/pkgs\.k8s\.io\/\S+: curl: \(6\) Could not resolve host: pkgs\.k8s\.io\n {2}fix: let this host reach/,
    );
  });
});
