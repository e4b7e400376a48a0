import { certificate } from "../../support/certificate";
import { controlPlane, endpoint, JoiningNode, worker } from "../../support/joiningNode";

const joinConf = "/var/lib/kubeadm-ha/join.conf";
let host: JoiningNode;
beforeEach(() => {
  host = new JoiningNode();
  host.delete(joinConf);
});
afterEach(() => host.remove());

describe("a worker", () => {
  it("joins, and prints only its Node's UID", () => {
    expect(host.join(worker)).toEqual({ code: 0, stdout: "uid-1", stderr: "" });
    expect(host.calls("kubeadm")).toEqual([
      "kubeadm join --config /var/lib/kubeadm-ha/kubeadm-join.yaml",
    ]);
    expect(host.read("/var/lib/kubeadm-ha/kubeadm-join.yaml")).toBe(worker.KUBEADM_CONFIG);
    expect(host.cluster.nodes()).toEqual(["cp1", "w1"]);
  });

  it("gives kubeadm its join credential, keeps none, and gets no CA's key", () => {
    host.extendStub("kubeadm", `cp -p ${joinConf} /tmp/seen`);
    host.join(worker);
    expect([host.read("/tmp/seen"), host.mode("/tmp/seen")]).toEqual([
      `${worker.JOIN_KUBECONFIG}\n`,
      "600",
    ]);
    expect(host.has("/var/lib/kubeadm-ha/join.conf")).toBe(false);
    expect(host.has("/etc/kubernetes/pki/ca.key")).toBe(false);
  });

  it("that is a member already does not run kubeadm", () => {
    const first = host.join(worker);
    host.forget();
    expect(host.join(worker)).toEqual(first);
    expect(host.calls("kubeadm")).toEqual([]);
    expect(host.cluster.node("w1").uid).toBe("uid-1");
  });

  it("whose disk with the kubelet's folder was replaced is reset and joins again", () => {
    host.join(worker);
    host.delete("/var/lib/kubelet/config.yaml");
    host.forget();
    expect(host.join(worker).code).toBe(0);
    expect(host.kubeadmCalls()).toEqual(["reset", "join"]);
  });

  it("whose join was interrupted is reset and joins again", () => {
    host.write("/cluster/kubeadm-fails", "error execution phase kubelet-start: timed out");
    host.extendStub(
      "kubeadm",
      `[[ $1 != join ]] || install -D ${joinConf} /etc/kubernetes/bootstrap-kubelet.conf`,
    );
    const { code, stderr } = host.join(worker);
    expect(code).toBe(1);
    expect(stderr).toMatch(/^w1: join: `kubeadm join --config [^`]*` failed:\n/);
    expect(stderr).toContain("    error execution phase kubelet-start: timed out\n");
    expect(
      [joinConf, "/etc/kubernetes/bootstrap-kubelet.conf"].filter((file) => host.has(file)),
    ).toEqual([]);
    host.delete("/cluster/kubeadm-fails");
    host.forget();
    expect(host.join(worker)).toMatchObject({ code: 0, stdout: "uid-1" });
    expect(host.kubeadmCalls()).toEqual(["reset", "join"]);
  });

  it("that is reset forgets the unfinished work on kubeadm's files, and no other", () => {
    const ended = [
      "new-keys",
      "kubelet-restart",
      "moving-to-endpoint",
      "former-kubelet/config.yaml",
    ];
    const open = ["maintenance", "containerd-restart"];
    host.write("/etc/kubernetes/pki/ca.crt", "");
    for (const name of [...ended, ...open]) host.write(`/var/lib/kubeadm-ha/${name}`, "");
    expect(host.join(worker).code).toBe(0);
    expect(host.kubeadmCalls()).toEqual(["reset", "join"]);
    expect([...ended, ...open].filter((name) => host.has(`/var/lib/kubeadm-ha/${name}`))).toEqual(
      open,
    );
  });

  it("is retried if an API server that is still starting refuses it", () => {
    host.write(
      "/cluster/kubeadm-fails-once",
      'error: cannot get Node "w1": nodes "w1" is forbidden: RBAC: clusterrole "y" not found\n',
    );
    host.cluster.refuses(1);
    expect(host.join(worker)).toEqual({ code: 0, stdout: "uid-1", stderr: "" });
    expect(host.kubeadmCalls()).toEqual(["join", "reset", "join"]);
  });

  it("fails after about a minute of refusals", () => {
    host.write("/cluster/kubeadm-fails", 'error: nodes "w1" is forbidden');
    const { code, stderr } = host.join(worker);
    expect(code).toBe(1);
    expect(stderr).toMatch(/^w1: join: `kubeadm join --config [^`]*` failed:\n/);
    expect(stderr.match(/is forbidden/g)).toHaveLength(1);
    // A pause counts as ten seconds here.
    expect(host.kubeadmCalls().filter((call) => call === "join")).toHaveLength(7);
  });

  it.each([
    ["no", "", "has no credential to join the cluster; nothing was changed"],
    [
      "an expired",
      "expired",
      "which lasts a day; nothing was changed: error: You must be logged in",
    ],
  ])("whose Node was deleted is not reset with %s credential", (_, JOIN_KUBECONFIG, problem) => {
    host.join(worker);
    host.cluster.deleteNode("w1");
    host.forget();
    const { code, stderr } = host.join({ ...worker, JOIN_KUBECONFIG });
    expect(code).toBe(1);
    expect(stderr).toContain(problem);
    expect(stderr).toContain("run `kubeadm-ha repair w1`");
    expect(host.kubeadmCalls()).toEqual([]);
    expect(host.has(joinConf)).toBe(false);
  });

  it("that is a member needs no valid credential, and deletes that of an earlier release", () => {
    const first = host.join(worker);
    host.write(joinConf, "the shared credential\n");
    expect(host.join({ ...worker, JOIN_KUBECONFIG: "expired" })).toEqual(first);
    expect(host.has(joinConf)).toBe(false);
  });

  it("whose Node was deleted joins again, without the old interfaces of the pod network", () => {
    host.join(worker);
    host.stub("ip", '[[ $* != *"link show" ]] || printf "%s UP\\n" eth0 cni0 flannel.1');
    host.write("/var/lib/cni/networks/cbr0/10.244.1.7", "a container");
    host.write("/var/lib/cni/networks/another/10.9.0.2", "a container");
    host.write("/run/flannel/subnet.env", "FLANNEL_SUBNET=10.244.1.1/24");
    host.cluster.deleteNode("w1");
    host.forget();
    expect(host.join(worker)).toMatchObject({ code: 0, stdout: "uid-2" });
    expect(host.kubeadmCalls()).toEqual(["reset", "join"]);
    expect(host.calls("ip")).toEqual(
      expect.arrayContaining(["ip link delete cni0", "ip link delete flannel.1"]),
    );
    expect(host.list("/var/lib/cni/networks")).toEqual(["another"]);
    expect(host.has("/run/flannel")).toBe(false);
  });

  it("joins again if its kubelet's certificate has expired while it was down", () => {
    const file = "/var/lib/kubelet/pki/kubelet-client-current.pem";
    host.join(worker);
    const rejected = `echo "You must be logged in to the server (Unauthorized)" >&2; exit 1`;
    host.extendStub("kubectl", `[[ ! -e ${file} || $* != *kubelet.conf* ]] || { ${rejected}; }`);
    host.extendStub("kubeadm", `[[ $1 != reset ]] || rm ${file}`);
    host.forget();
    host.write(file, certificate(1));
    expect(host.join(worker).stderr).toContain("(Unauthorized)");
    expect(host.kubeadmCalls()).toEqual([]);
    host.write(file, certificate(-1));
    expect(host.join(worker)).toMatchObject({ code: 0, stdout: "uid-2" });
    expect(host.kubeadmCalls()).toEqual(["reset", "join"]);
  });

  it("changes no other Node, and does not use etcd", () => {
    host.join(worker);
    expect(host.calls("kubectl").filter((call) => call.includes("delete"))).toEqual([]);
    expect(host.calls("etcdctl")).toEqual([]);
  });
});

describe("a member is not reset", () => {
  beforeEach(() => {
    host.join(worker);
    host.forget();
  });

  it("if the API does not answer", () => {
    host.cluster.stopsAnswering(endpoint);
    const { code, stderr } = host.join(worker);
    expect(code).toBe(1);
    expect(stderr).toContain("w1: join: the Kubernetes API does not answer");
    expect(host.calls("kubeadm")).toEqual([]);
  });

  it("if the API rejects the kubelet's credential", () => {
    host.cluster.isDown("error: You must be logged in to the server (Unauthorized)");
    const { code, stderr } = host.join(worker);
    expect(code).toBe(1);
    expect(stderr).toContain("(Unauthorized)");
    expect(host.calls("kubeadm")).toEqual([]);
    expect(host.has("/etc/kubernetes/kubelet.conf")).toBe(true);
  });
});

it("checks the endpoint before kubeadm, which would wait without a message", () => {
  host.cluster.stopsAnswering(endpoint);
  const { code, stderr } = host.join(worker);
  expect(code).toBe(1);
  expect(stderr).toBe(
    `w1: join: the Kubernetes API does not answer this host through the load balancer at ${endpoint}\n` +
      "  fix: check the load balancer's journal, the route and firewalls\n",
  );
  expect(host.calls("kubeadm")).toEqual([]);
});

it("a control plane node without a credential is advised to replace only its own steps", () => {
  // Pulumi matches a glob against the whole URN: `**` stands for any text, and `*` for any text without a colon.
  const globs = [...host.join(controlPlane).stderr.matchAll(/--replace '([^']+)'/g)].map(
    ([, glob = ""]) =>
      new RegExp(`^${glob.replaceAll(/\*+/g, (stars) => (stars === "*" ? "[^:]*" : ".*"))}$`),
  );
  const names = ["cp2", "big-cp2", "cp2-b"].flatMap((name) => [
    `cluster-${name}-certificates`,
    `cluster-${name}-join`,
  ]);
  const selected = names.filter((name) =>
    globs.some((glob) => glob.test(`urn:pulumi:prod::infra::command:remote:Command::${name}`)),
  );
  expect(selected).toEqual(["cluster-cp2-certificates", "cluster-cp2-join"]);
});
