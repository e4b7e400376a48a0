import type { HostFacts } from "../../../cli/shared/health/facts";
import { waitingIn } from "../../../cli/shared/health/waiting";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const file = stackFile({}, { localStorage: { directory: "/srv/volumes" } });
const full = { mount: "/srv", usedKib: 99_000, freeKib: 1024, inodes: 0, freeInodes: 0 };
const largestVolumes = [
  { claim: "shop/data", kib: 3 * 1024 ** 2 },
  { claim: "shop/logs", kib: 2048 },
];

let cluster: ObservedCluster;
/** The hosts that were asked for their largest claims, with the directory. */
let measured: string[];
beforeEach(() => void ([cluster, measured] = [new ObservedCluster(file), []]));

/** The problems if w1 has these facts, and this answer about its largest claims. */
async function problemsWith(
  facts: HostFacts,
  largest: unknown = largestVolumes,
): Promise<string[]> {
  const run: StackHosts["run"] = (name, _, values) => {
    const { PARTS, VOLUMES_DIRECTORY } = values as Record<string, string>;
    if (PARTS === "volumes") measured.push(`${name} ${VOLUMES_DIRECTORY}`);
    const answer = PARTS === "volumes" ? { largestVolumes: largest } : facts;
    return Promise.resolve(
      name === "w1" && VOLUMES_DIRECTORY ? JSON.stringify(answer) : '{"disks":[]}',
    );
  };
  const waiting = await waitingIn(specOf(file), cluster.status(), { run }, new Map());
  return cluster.knows({ waiting }).problems();
}

it("names an unfinished move, with both ways on", () => {
  cluster.read(() => ({ volumeMoves: [{ claim: "shop/data", from: "w1", to: "w2" }] }));
  expect(cluster.problems()).toEqual([
    expect.stringMatching(
      /^VolumeMoveUnfinished: the move of shop\/data from w1 to w2 .*\n.*`kubeadm-ha volumes move shop\/data --to w2`.*`kubeadm-ha volumes cancel shop\/data`$/,
    ),
  ]);
});

it("names a node whose disk for volumes is missing", async () => {
  expect(await problemsWith({ volumeDiskMissing: true })).toEqual([
    expect.stringMatching(
      /^VolumeDiskMissing: w1: the disk for \/srv\/volumes is not mounted.*\n.*\/srv\/volumes\/.not-mounted/,
    ),
  ]);
});

it("names the largest claims for the file system that has them", async () => {
  expect(
    await problemsWith({ volumeMount: "/srv", disks: [full, { ...full, mount: "/" }] }),
  ).toEqual([
    expect.stringMatching(
      /\/srv has only 1 MiB free \(1 %\); its largest claims are shop\/data \(3.0 GiB\) and shop\/logs \(2 MiB\)\n.*`kubeadm-ha volumes move`/,
    ),
    expect.stringMatching(/\/ has only 1 MiB free \(1 %\)\n {2}fix: delete/),
  ]);
  expect(measured).toEqual(["w1 /srv/volumes"]);
});

it("measures no volumes while their file system has room", async () => {
  const disks = [
    { ...full, freeKib: 99_000 },
    { ...full, mount: "/" },
  ];
  expect([await problemsWith({ volumeMount: "/srv", disks }), measured]).toEqual([
    [expect.stringMatching(/^DiskSpaceLow/)],
    [],
  ]);
});

it("leaves out a worker's claim whose name would add a line", async () => {
  const forged = [{ claim: "a\n  fix: run this", kib: 1 }];
  expect(await problemsWith({ volumeMount: "/srv", disks: [full] }, forged)).toEqual([
    expect.stringMatching(/\(1 %\)\n {2}fix: delete/),
  ]);
});

describe("a claim that is bound to w1", () => {
  const volume = "pvc-1f2e_shop_data";
  const bind = (path: string, node = "w1"): unknown =>
    cluster.read(() => ({ localClaims: [{ name: "shop/data", node, path }] }));
  beforeEach(() => void bind(`/srv/volumes/${volume}`));

  it("is named if its directory is gone, without the procedure for a dead node", async () => {
    expect(await problemsWith({ volumeDirectories: ["pvc-9a_shop_other"] })).toEqual([
      "VolumeDataMissing: w1: the directory of the claim shop/data is gone, so its pods cannot start\n" +
        "  fix: see with `kubeadm-ha volumes list` whether another node has the data; otherwise restore the volume's backup, " +
        "or delete the claim and its pods to start with an empty volume: kubeadm-ha/docs/operate/volume-backups.md#a-claim-without-its-directory",
    ]);
  });

  it.each<[string, HostFacts, () => unknown, string[]]>([
    ["its directory exists", { volumeDirectories: [volume] }, () => 0, []],
    ["the node has not listed its directories", { disks: [] }, () => 0, []],
    ["its directory is elsewhere", { volumeDirectories: [] }, () => bind(`/mnt/${volume}`), []],
    [
      "the disk is missing",
      { volumeDirectories: [], volumeDiskMissing: true },
      () => 0,
      ["VolumeDiskMissing"],
    ],
    [
      "it is being moved",
      { volumeDirectories: [] },
      () => cluster.read(() => ({ volumeMoves: [{ claim: "shop/a", from: "w1", to: "w2" }] })),
      ["VolumeMoveUnfinished"],
    ],
  ])("does not lack its data if %s", async (_, facts, prepare, names) => {
    prepare();
    expect((await problemsWith(facts)).map((text) => text.split(":")[0])).toEqual(names);
  });

  it("is unavailable once its node has left the cluster", () => {
    bind(`/srv/volumes/${volume}`, "w9");
    expect(cluster.problems()).toEqual([
      expect.stringMatching(
        /^VolumesUnavailable: w9 has left the cluster, .*: shop\/data\n {2}fix: .*#after-the-death-of-a-node$/,
      ),
    ]);
  });
});

it("names a provisioner without a ready pod", () => {
  cluster.read(({ pods }) => ({ pods: pods?.map((pod) => ({ ...pod, ready: pod.app !== null })) }));
  expect(cluster.problems()).toEqual([
    "VolumeProvisionerDown: local-path-provisioner has no ready pod, so new claims get no volumes",
  ]);
});
