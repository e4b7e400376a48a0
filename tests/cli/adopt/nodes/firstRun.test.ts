// What would stop the first `pulumi up`, although the cluster works.
import { described, guideDump, said, troubles, type FakeNode } from "./fakeCluster";

const text = expect.stringContaining;

describe("admission", () => {
  it("that refuses the test pods is a note, because a run goes on without them", async () => {
    const answer = "failed quota: q: must specify limits.cpu for: pause";
    const found = await described({ cp1: { admission: () => `refused ${answer}\n` } });
    expect(troubles(found)).toEqual([]);
    expect(said(found, "note")).toContainEqual(text(answer));
  });

  it("by a webhook that does not answer is an obstacle", async () => {
    const answer = 'failed calling webhook "validate.example.com": no endpoints';
    const found = await described({ cp1: { admission: () => `failed ${answer}\n` } });
    expect(said(found, "obstacle")).toEqual([text(answer)]);
  });

  it("is asked with the node's own pause image, and another error is only a note", async () => {
    const admission = jest.fn<string, [string]>(
      () => "failed Unable to connect to the server: EOF\n",
    );
    const parts = { "containerd-now": guideDump({ sandbox_image: "example.com/pause:1" }) };
    const found = await described({ all: { admission, parts } });
    expect(admission.mock.calls[0]?.[0]).toBe("example.com/pause:1");
    expect(troubles(found)).toEqual([]);
    expect(said(found, "note")).toContainEqual(expect.stringMatching(/not checked: .*EOF/));
  });
});

describe("a missing image", () => {
  const images = "registry.k8s.io/kube-proxy:v1.37.2\nregistry.k8s.io/pause:3.10.2";
  const coreDns = "registry.k8s.io/coredns/coredns:v1.14.6";
  const having = (images: string, node: FakeNode) => ({
    ...node,
    parts: { ...node.parts, images },
  });

  it.each<FakeNode>([
    { facts: ["proxy containerd"] },
    { facts: ["logins /var/lib/kubelet/config.json"] },
    { parts: { "containerd-now": guideDump({ registry: { config_path: "/srv/certs.d" } }) } },
  ])("is an obstacle where ctr pulls in another way than the kubelet (%#)", async (node) => {
    const { findings } = await described({ w1: having(images, node) });
    expect(findings.filter(({ kind }) => kind === "obstacle")).toMatchObject([
      {
        hosts: ["w1"],
        fix: text(
          `\`apt-get install cri-tools\` there, because kubeadm's package no longer brings crictl, and then \`crictl -r unix:///run/containerd/containerd.sock pull ${coreDns}\``,
        ),
      },
    ]);
    expect(troubles(await described({ w1: having(`${images}\n${coreDns}`, node) }))).toEqual([]);
    const unread = await described({ w1: node });
    expect(troubles(unread)).toEqual([]);
    expect(said(unread, "note")).toContainEqual(text("w1: not checked"));
  });

  it("is none on an ordinary node, or of an add-on that the cluster lacks", async () => {
    expect(troubles(await described({ all: having(images, {}) }))).toEqual([]);
    const w1 = having(images, { facts: ["proxy containerd"] });
    expect(troubles(await described({ w1, objects: { deployment: null } }))).toEqual([]);
  });

  it("may be etcd's on a control plane without a member", async () => {
    const cp1 = having(images, { facts: ["proxy containerd"] });
    expect(troubles(await described({ cp1, configuration: { etcd: { external: {} } } }))).toEqual([
      expect.stringMatching(/kube-apiserver.*\/etcd:/),
    ]);
  });
});

const internal = (...all: string[]) => ({
  status: { addresses: all.map((address) => ({ type: "InternalIP", address })) },
});

it.each<[FakeNode, string[]]>([
  [{ node: internal("192.168.1.31") }, []],
  [{ node: internal("192.168.1.31", "10.0.0.31") }, ["loss"]],
  [{ args: ["--cloud-provider=external"] }, ["note"]],
  [{ args: ["--cloud-provider=external", "--node-ip=192.168.1.31"] }, []],
])("%j has the findings %j about --node-ip", async (w1, kinds) => {
  const { findings } = await described({ w1 });
  const about = findings.filter(({ problem }) => problem.startsWith("the kubelet gets --node-ip"));
  expect(about.map(({ kind }) => kind)).toEqual(kinds);
});
