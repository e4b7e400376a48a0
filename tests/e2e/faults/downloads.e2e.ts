import { network } from "../../../lab/hosts/network";
import { podman } from "../../../lab/hosts/podman";
import { mirror as labMirror } from "../../../lab/mirror/mirror";
import { members } from "../support/cluster/etcd";
import { nodes } from "../support/cluster/nodes";
import { startDamagedMirror, type DamagedMirror } from "../support/faults/damagedMirror";
import { refusedUp } from "../support/messages/refusal";
import { failureOf } from "../support/messages/stepFailure";
import { small } from "../support/suite/smallCluster";
import type { Edit } from "../support/suite/stackFile";

/** Hosts with every kind of download: packages on all hosts, images on nodes, etcd's archive on its host. */
const hosts = ["lb", "etcd1", "cp1", "w1"] as const;
const nodeNames = ["cp1", "w1"] as const;

/** A package that only nodes need, an image that every node needs, and etcd's archive. */
const conntrack = /\/conntrack_[^/]*\.deb$/;
const pause = "registry.k8s.io/pause:3.10.2";
const archive = /\/etcd-v[^/]*\.tar\.gz$/;

/** One host of each role, with an external etcd of one member. @param url a mirror's. Default: the lab's. */
function cluster(url?: string): Edit {
  return (stack) => {
    const { config } = stack;
    config["kubeadm-ha:workers"].splice(1);
    config["kubeadm-ha:etcd"] = {
      topology: "external",
      allowSingle: true,
      hosts: [small.hostEntry("etcd1", 31)],
      checksumsFile: ".lab/mirror/etcd-SHA256SUMS",
      service: { LimitNOFILE: "20000" },
    };
    config["kubeadm-ha:mirror"] = {
      apt: {
        url: `${url ?? `http://${labMirror.address}`}/apt`,
        keyFile: ".lab/mirror/apt-key.asc",
      },
      images: url ?? `http://${labMirror.address}:5000`,
      files: `${url ?? `http://${labMirror.address}`}/files`,
    };
  };
}

/** What this scenario's mirror serves: everything of the lab's mirror, on one port. */
const sources = {
  "/apt/": `http://${labMirror.address}`,
  "/files/": `http://${labMirror.address}`,
  "/v2/": `http://${labMirror.address}:5000`,
};

/** This machine's address in the hosts' network. */
async function ownAddress(): Promise<string> {
  const inspected = JSON.parse(await podman(["network", "inspect", network.name])) as [
    { subnets: [{ gateway: string }] },
  ];
  return inspected[0].subnets[0].gateway;
}

/** All packages that dpkg knows on a host, with their states. */
const packagesOn = (host: string): Promise<string> =>
  small.outputOf(host, "dpkg-query -W -f '${db:Status-Abbrev} ${Package} ${Version}\\n' | sort");

/** The packages of all hosts before the first run. */
const before = new Map<string, string>();

/** Expects that no package was installed, not even partly. */
async function expectNoPackageOn(names: readonly string[]): Promise<void> {
  for (const host of names) {
    expect(await small.outputOf(host, "dpkg --audit")).toBe("");
    expect(await packagesOn(host)).toBe(before.get(host));
  }
}

async function expectNoEtcd(): Promise<void> {
  const there = "find /opt/etcd -mindepth 1; ls -d /usr/local/bin/etcd* /etc/etcd";
  expect(await small.outputOf("etcd1", `{ ${there}; } 2>/dev/null || true`)).toBe("");
}

async function expectNoPauseImage(): Promise<void> {
  for (const host of nodeNames) {
    const images = await small.outputOf(host, "ctr -n k8s.io images ls -q");
    // Only this image is missing.
    expect(images).toContain("registry.k8s.io/kube-proxy:v");
    expect(images).not.toContain("/pause:");
    expect(await small.outputOf(host, "ls /etc/kubernetes/kubelet.conf 2>/dev/null || true")).toBe(
      "",
    );
  }
}

/** The digest of a layer of the image that every node needs. */
async function pauseLayer(): Promise<string> {
  const answer = await fetch(
    `${sources["/v2/"]}/v2/pause/manifests/${pause.split(":").at(-1) ?? ""}`,
    { headers: { accept: "application/vnd.oci.image.manifest.v1+json" } },
  );
  const { layers } = (await answer.json()) as { layers: { digest: string }[] };
  const digest = layers.at(-1)?.digest;
  if (digest === undefined) throw new Error("the image has no layers");
  return digest;
}

let mirror: DamagedMirror;

/** Expects that the preparation of each host reports the failed download. */
function expectFailures(
  output: string,
  names: readonly string[],
  { what, fix }: { readonly what: RegExp; readonly fix: RegExp },
): void {
  for (const host of names) {
    const failure = failureOf(output, host);
    expect(failure.step).toMatch(/^prepare-/);
    expect(failure.what).toMatch(what);
    expect(failure.fix).toMatch(fix);
  }
}

const notAllInstalled = {
  what: /^not all of these can be installed: .*\bconntrack\b/,
  fix: /that the package source answers and has all files .* run `pulumi up` again/,
};
const notPulled = {
  what: new RegExp(`^the image ${pause} cannot be pulled`),
  fix: /^check that the mirror \(mirror\.images\) answers and has the whole image, then run `pulumi up`/,
};

beforeAll(async () => {
  small.writeStackFile(cluster());
  await small.freshHosts();
  for (const host of hosts) before.set(host, await packagesOn(host));
  mirror = await startDamagedMirror({ address: await ownAddress() }, sources);
  small.writeStackFile(cluster(mirror.url));
});

afterAll(async () => {
  await mirror.close();
  await small.removeHosts();
});

describe("a download", () => {
  it("from a mirror that does not answer is reported for every host, and nothing is installed", async () => {
    const { hostname: address, port } = new URL(mirror.url);
    await mirror.close();
    try {
      const output = await refusedUp(small, "a mirror that does not answer");
      expectFailures(output, ["lb", ...nodeNames], {
        what: /^not all of these can be installed: /,
        fix: notAllInstalled.fix,
      });
      expect(failureOf(output, "etcd1").fix).toMatch(/^(see|check) that .* answers and has /);
      expect(output).toMatch(/onnection refused/);
      await expectNoPackageOn(hosts);
      await expectNoEtcd();
    } finally {
      mirror = await startDamagedMirror({ address, port: Number(port) }, sources);
    }
  });

  it("of a corrupt package or archive is rejected by its checksum, and nothing is installed", async () => {
    mirror.damage([
      { path: conntrack, damage: "corrupt" },
      { path: archive, damage: "corrupt" },
    ]);
    const output = await refusedUp(small, "a corrupt package, a corrupt archive");
    expectFailures(output, nodeNames, notAllInstalled);
    expect(output).toMatch(/Failed to fetch \S+\/conntrack_\S+ +Hash Sum mismatch/);
    expectFailures(output, ["etcd1"], {
      what: /^the SHA-256 of \S+\/etcd-v\S+\.tar\.gz is [0-9a-f]{64}, not [0-9a-f]{64}: nothing was unpacked$/,
      fix: /^download the archive again/,
    });
    expect(mirror.damaged().filter((path) => conntrack.test(path)).length).toBeGreaterThan(1);
    expect(mirror.damaged().some((path) => archive.test(path))).toBe(true);
    await expectNoPackageOn(nodeNames);
    await expectNoEtcd();
  });

  it("of a corrupt image layer is rejected by its digest", async () => {
    mirror.damage([
      { path: new RegExp(`^/v2/pause/blobs/${await pauseLayer()}`), damage: "corrupt" },
    ]);
    const output = await refusedUp(small, "a corrupt layer of an image");
    expectFailures(output, nodeNames, notPulled);
    expect(output).toMatch(/unexpected commit digest sha256:[0-9a-f]{64}, expected sha256:/);
    expect(mirror.damaged()).not.toEqual([]);
    await expectNoPauseImage();
  });

  it("from a working mirror succeeds in the next run without manual work", async () => {
    small.writeStackFile(cluster());
    const run = await small.pulumiUp();
    console.log(`up with a working mirror: ${run.seconds.toFixed(1)} s`);
    const found = await nodes(small);
    expect([...found.keys()].sort()).toEqual(nodeNames);
    for (const node of found.values()) expect(node).toMatchObject({ ready: true });
    expect(await members(small, "etcd1")).toMatchObject([{ name: "etcd1", started: true }]);
    for (const host of hosts) expect(await small.outputOf(host, "dpkg --audit")).toBe("");
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
