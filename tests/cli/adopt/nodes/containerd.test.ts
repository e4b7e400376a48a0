import { described, dump, guideDump, said, troubles, type FakeNode } from "./fakeCluster";

const text = expect.stringContaining;
const running = (now: string): FakeNode => ({ parts: { "containerd-now": now } });
const dropIn = "/etc/containerd/conf.d/own.toml";
const nvidia = { runtime_type: "io.containerd.runc.v2", options: { BinaryName: "/usr/bin/nv" } };

it("takes only what differs from containerd's defaults and ours", async () => {
  const settings = {
    restrict_oom_score_adj: true,
    disable_tcp_service: false,
    cni: { bin_dir: "/usr/lib/cni" },
  };
  const found = await described({ all: running(guideDump(settings)) });
  expect(found.settings).toEqual({ containerd: { settings } });
  expect(troubles(found)).toEqual([]);
});

it("puts a runtime of one node into its entry, without its empty fields", async () => {
  const printed = { ...nvidia, pod_annotations: [], runtime_path: "", cni_max_conf_num: 0 };
  const containerd = { default_runtime_name: "nvidia", runtimes: { nvidia } };
  const found = await described({
    w1: running(guideDump({ containerd: { ...containerd, runtimes: { nvidia: printed } } })),
  });
  expect([found.settings, found.entries]).toEqual([
    {},
    { w1: { containerdSettings: { containerd } } },
  ]);
  expect(said(found, "note")).toContainEqual(text("/usr/bin/nv, which a new machine needs"));
});

it("shares no part of a runtime whose type differs between the nodes", async () => {
  const node = (runtime_type: string) =>
    running(
      guideDump({ containerd: { runtimes: { own: { runtime_type, pod_annotations: ["a"] } } } }),
    );
  const found = await described({
    cp1: node("io.containerd.kata.v2"),
    w1: node("io.containerd.runsc.v1"),
  });
  expect(found.settings).toEqual({});
});

it("allows a key that containerd has and kubeadm-ha does not know", async () => {
  const found = await described({ all: running(guideDump({ brand_new: true })) });
  expect(found.settings.containerd).toEqual({
    settings: { brand_new: true },
    allowUnknownKeys: ["containerd.settings.brand_new"],
  });
});

it.each([
  ["registry.k8s.io/pause:3.6", {}],
  ["registry.k8s.io/pause:3.9", {}],
  [
    "example.com/pause:3.9",
    { containerd: { settings: { sandbox_image: "example.com/pause:3.9" } } },
  ],
])("the sandbox image %s gives %j", async (sandbox_image, settings) => {
  const found = await described({ all: running(guideDump({ sandbox_image })) });
  expect(found.settings).toEqual(settings);
  expect(said(found, "note").some((one) => one.endsWith(sandbox_image))).toBe(
    !("containerd" in settings),
  );
});

it.each([
  [running(dump()), "SystemdCgroup"],
  [{ facts: ["-driver systemd", "driver cgroupfs"] }, "SystemdCgroup"],
  [{ facts: ["-kill-mode process", "kill-mode control-group"] }, "would end its containers"],
  [
    { parts: { "containerd-command": "/usr/bin/containerd\n--config\n/srv/c.toml" } },
    "/srv/c.toml",
  ],
  [running(""), "cannot read"],
  [running(guideDump({}, { state: "/srv/state" })), "would lose state"],
  [running(guideDump({}, { root: "/srv/imported" })), "would lose root"],
])("an obstacle: %#", async (w1, words) => {
  expect(said(await described({ w1 }), "obstacle")).toEqual([text(words)]);
});

it("keeps the root of its own file", async () => {
  const files = { "/etc/containerd/config.toml": 'root = "/srv/containerd"\n' };
  const found = await described({
    w1: { ...running(guideDump({}, { root: "/srv/containerd" })), files },
  });
  expect(troubles(found)).toEqual([]);
  expect(said(found, "note")).toContainEqual(text("keeps its root /srv/containerd"));
});

describe("a base_runtime_spec", () => {
  const path = "/etc/containerd/cri-base.json";
  const settings = { containerd: { runtimes: { runc: { base_runtime_spec: path } } } };
  const limit = (hard: number, soft = hard) => ({ type: "RLIMIT_NOFILE", hard, soft });
  const spec = (rlimits: object[], more: object = {}) =>
    JSON.stringify({ ociVersion: "1.2.0", process: { cwd: "/", rlimits }, ...more });
  const withSpec = (own: string): FakeNode => ({
    parts: { "containerd-now": guideDump(settings), "runtime-spec": spec([limit(1024)]) },
    files: { [path]: own },
  });

  it("that only limits open files becomes containerd.openFiles", async () => {
    const found = await described({
      all: withSpec(spec([limit(65_535)], { ociVersion: "1.1.0" })),
    });
    expect([found.settings, found.entries]).toEqual([{ containerd: { openFiles: 65_535 } }, {}]);
    expect(troubles(found)).toEqual([]);
  });

  it("of one node does not lower the limit of the others", async () => {
    const found = await described({ w1: withSpec(spec([limit(65_535)])) });
    expect([found.settings, found.entries]).toEqual([{}, {}]);
  });

  it.each([
    spec([limit(65_535)], { hooks: { prestart: [{ path: "/bin/own" }] } }),
    spec([limit(65_535, 1024)]),
    spec([limit(65_535), { type: "RLIMIT_CORE", hard: 0, soft: 0 }]),
    spec([limit(100)]),
    "no JSON",
  ])("with %s stays on the present nodes, and a new node does not get it", async (own) => {
    const found = await described({ all: withSpec(own) });
    const entry = { containerdSettings: settings };
    expect([found.settings, found.entries]).toEqual([{}, { cp1: entry, w1: entry }]);
    expect(said(found, "note")).toContainEqual(
      text("base_runtime_spec, which a new node does not"),
    );
  });
});

it.each([
  ["info", []],
  ["debug", [text("cannot have them: debug.level")]],
])("the log level %s has the losses %j", async (level, losses) => {
  const found = await described({ all: running(guideDump({}, { debug: { level } })) });
  expect(troubles(found)).toEqual(losses);
});

describe("settings outside the CRI's section", () => {
  const others = { metrics: { address: "0.0.0.0:1338" } };
  const withDropIn = (now: string): FakeNode => ({
    parts: { "containerd-now": now, "containerd-drop-ins": dump(others) },
    files: { [dropIn]: "" },
  });

  it("are a loss, except for those of plugins that are gone", async () => {
    const plugins = { "io.containerd.gone.v1.plugin": { level: 1 } };
    const found = await described({ w1: running(guideDump({}, { ...others, plugins })) });
    expect(troubles(found)).toEqual([
      expect.stringMatching(/^w1: .* cannot have them: metrics.address$/),
    ]);
  });

  it("stay if a drop-in has them", async () => {
    const found = await described({ w1: withDropIn(guideDump({}, others)) });
    expect(troubles(found)).toEqual([]);
    expect(said(found, "note")).toContainEqual(text(dropIn));
  });

  it("are named if a drop-in would begin to have an effect", async () => {
    expect(troubles(await described({ w1: withDropIn(guideDump()) }))).toEqual([
      text("would change metrics.address"),
    ]);
  });
});

it("a drop-in that the preparation would refuse is an obstacle", async () => {
  const dropIns = (configuration: string) => `it undoes ${/sandbox_image.*/.exec(configuration)}\n`;
  expect(troubles(await described({ w1: { files: { [dropIn]: "" }, dropIns } }))).toEqual([
    'w1: it undoes sandbox_image = "registry.k8s.io/pause:3.10.2"',
  ]);
});

it("a header that may be secret is a loss", async () => {
  const registry = { headers: { "X-Key": ["hunter2"] } };
  const found = await described({ all: running(guideDump({ registry })) });
  expect(troubles(found)).toEqual([text("registry.headers.X-Key")]);
  expect(JSON.stringify(found)).not.toContain("hunter2");
});

it.each([
  ["host", "loss", "would get that of /etc/environment"],
  ["containerd", "note", "keeps its HTTP proxy"],
] as const)("a proxy that only the %s has is a %s", async (user, kind, words) => {
  expect(said(await described({ w1: { facts: [`proxy ${user}`] } }), kind)).toContainEqual(
    text(words),
  );
});

describe("containerd 2", () => {
  const defaults = dump({}, "containerd-2.2.toml");
  const node = (images: object, runtime: object = {}, files = {}): FakeNode => {
    const runtimes = { runc: { options: { SystemdCgroup: true } } };
    const plugins = {
      "io.containerd.cri.v1.images": images,
      "io.containerd.cri.v1.runtime": { containerd: { runtimes }, ...runtime },
    };
    const now = dump({ plugins }, "containerd-2.2.toml");
    return {
      parts: {
        "containerd-now": now,
        "containerd-defaults": defaults,
        "containerd-drop-ins": defaults,
      },
      files,
    };
  };

  it("needs no setting with its defaults", async () => {
    const found = await described({ all: node({}) });
    expect([found.settings, troubles(found)]).toEqual([{}, []]);
  });

  it("has its settings under the keys of version 2", async () => {
    const images = {
      snapshotter: "zfs",
      max_concurrent_downloads: 9,
      pinned_images: { sandbox: "a/b:1" },
    };
    const found = await described({
      all: node(images, { enable_cdi: false, cni: { bin_dirs: ["/a"] } }),
    });
    expect(found.settings.containerd.settings).toEqual({
      ...{
        containerd: { snapshotter: "zfs" },
        max_concurrent_downloads: 9,
        sandbox_image: "a/b:1",
      },
      ...{ enable_cdi: false, cni: { bin_dir: "/a" } },
    });
  });

  it("keeps several folders of programs, and Docker's folder of registries if that has files", async () => {
    const cni = { bin_dirs: ["/a", "/b"] };
    const found = await described({
      all: node({}, { cni }, { "/etc/docker/certs.d/h/ca.crt": "" }),
    });
    expect(found.settings.containerd.settings).toEqual({
      cni: { ...cni, bin_dir: null },
      registry: { config_path: "/etc/containerd/certs.d:/etc/docker/certs.d" },
    });
  });

  it("loses a setting that version 2 has no key for", async () => {
    const found = await described({ all: node({ use_local_image_pull: true }) });
    expect(said(found, "loss")).toEqual([text("images.use_local_image_pull")]);
  });
});
