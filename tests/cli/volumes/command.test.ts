import type { AffectedApplication } from "../../../cli/shared/turns/preview";
import { Failure } from "../../../config/common/failure";
import { fakeTerminal } from "../../support/terminal";
import { gib, World } from "./world";

const move = "move shop/a --to w2";
const path = "/srv/volumes/pvc-a_shop_a";

let world: World;
beforeEach(() => {
  fakeTerminal();
  world = new World().addPod("db", ["a"]);
});
afterEach(() => jest.restoreAllMocks());

async function json(line: string): Promise<any> {
  await world.command(`${line} --json`);
  return JSON.parse(world.printed);
}

function judge(application: Partial<AffectedApplication>): AffectedApplication {
  const base = { application: "shop/db", kind: "StatefulSet", pods: ["db"], budgets: [] };
  const whole = { ...base, effect: "pauses", ...application } as AffectedApplication;
  world.judgement = { ...world.judgement, applications: [whole] };
  return whole;
}

describe("a move", () => {
  it("says the size and the pause, and deletes the source last", async () => {
    judge({ why: "it has a single replica" });
    expect(await world.command(move)).toBe(0);
    expect(world.printed).toMatch(
      /^shop\/a: from w1 to w2, 1.0 GiB in 10 files\n.*single replica\n.*down for the whole copy/,
    );
    expect(world.calls.filter((call) => call !== "w2 drop-copy")).toEqual([
      ...["lock", "cp1 record", "w1 put-aside", "cp1 stop", "w1 send", "w2 receive"],
      ...[
        "w1 digest-source",
        "w2 digest-copy",
        "w2 approve",
        "w1 hand-over",
        "cp1 bind",
        "w2 activate",
      ],
      ...["cp1 restart", "cp1 await", "w1 drop-source", "cp1 forget"],
    ]);
    expect([await world.command(move), world.printed, world.calls]).toEqual([
      0,
      "shop/a is on w2 already\n",
      [],
    ]);
  });

  it("changes nothing in a dry run, or without the user's yes", async () => {
    expect([await world.command(`${move} --dry-run`), world.calls]).toEqual([0, []]);
    expect([await world.command(move, false), world.calls]).toEqual([1, []]);
    expect(world.printed).toContain("add --yes");
    fakeTerminal("n\n");
    expect([await world.command(move, false), world.calls]).toEqual([1, []]);
  });

  it("keeps the volume's other fields, and takes today's directory", async () => {
    const own = { persistentVolumeReclaimPolicy: "Retain", storageClassName: "local" };
    const metadata = { uid: "old", resourceVersion: "7", labels: { team: "shop" } };
    world = new World().addVolume(
      "a",
      "w1",
      { ...own, local: { path: "/opt/old/pvc-a_shop_a" } },
      metadata,
    );
    expect(await world.command(move)).toBe(0);
    expect(world.objects.volumes).toMatchObject([
      { spec: { ...own, local: { path }, claimRef: { uid: "a" } } },
    ]);
    expect(world.objects.volumes[0]?.metadata).toEqual({
      name: "pvc-a",
      labels: { team: "shop" },
      annotations: expect.objectContaining({ "local.path.provisioner/selected-node": "w2" }),
    });
  });

  it("keeps the source while the pods do not start, unless it is an emergency", async () => {
    world.answers["cp1 await"] = new Failure("db is not Ready", "see why");
    expect(await world.command(move)).toBe(1);
    expect(world.printed).toMatch(/db is not Ready\n {2}fix: see why; with --emergency/);
    expect([world.places(), world.advice()]).toEqual([["w1 a sent-to-w2", "w2 a live"], [move]]);
    expect([await world.command(`${move} --emergency`), world.places()]).toEqual([
      0,
      ["w2 a live"],
    ]);
  });

  it("advises only --emergency if the wait for the pods fails without a fix", async () => {
    world.answers["cp1 await"] = new Failure("the API does not answer");
    expect(await world.command(move)).toBe(1);
    expect(world.printed).toMatch(/the API does not answer\n {2}fix: with --emergency/);
  });

  it("keeps the source if no control plane node answers while the pods start", async () => {
    world.answers["cp1 await"] = new Failure("no connection", { host: "cp1", code: "unreachable" });
    for (const node of ["cp2", "cp3"]) world.unreachable.add(node);
    expect(await world.command(move)).toBe(1);
    expect(world.advice()).toEqual([move]);
    expect(world.printed).not.toContain("--emergency");
    expect(world.places()).toEqual(["w1 a sent-to-w2", "w2 a live"]);
  });

  it("is not called off while the source's disk is not mounted", async () => {
    world.answers["cp1 await"] = new Failure("db is not Ready", "see why");
    await world.command(move);
    world.disks["w1"] = { isMissing: true };
    expect(await world.command("cancel shop/a")).toBe(1);
    expect(world.printed).toContain("w1: the disk for its volumes is not mounted");
    expect(world.places()).toEqual(["w1 a sent-to-w2", "w2 a live"]);
  });

  it("does not begin if the application has come to block it since the question", async () => {
    jest
      .spyOn(world, "lock")
      .mockImplementation(
        async () => void judge({ effect: "blocks", why: "its other replica has died" }),
      );
    expect(await world.command(move)).toBe(1);
    expect(world.printed).toContain(
      "shop/a stays: the StatefulSet shop/db: its other replica has died",
    );
    expect({ calls: world.calls, places: world.places() }).toEqual({
      calls: [],
      places: ["w1 a live"],
    });
  });

  it("does not take along a claim whose own move is unfinished", async () => {
    world = new World().addPod("other", ["b"]);
    world.answers["cp1 await"] = new Failure("other is not Ready", "see why");
    await world.command("move shop/b --to w2");
    world.addVolume("a", "w2").addPod("db", ["a", "b"]);
    expect(await world.command("move shop/a --to w3")).toBe(1);
    expect(world.printed).toContain("the move of shop/b from w1 to w2 is unfinished");
    expect(world.calls).toEqual([]);
  });

  it.each<[string, string, string | Failure, string]>([
    ["a full disk", "w2 receive", new Failure("No space left"), "No space left"],
    ["a refused eviction", "cp1 stop", new Failure("a budget refuses"), "a budget refuses"],
    ["a copy that differs", "w2 digest-copy", "f".repeat(64), "the copy of shop/a on w2 differs"],
    ["a source without a digest", "w1 digest-source", "", "the copy of shop/a on w2 differs"],
    [
      "a source that sends too much",
      "w1 send",
      "0".repeat(2 ** 21),
      "w1 sends more than the 1 MiB",
    ],
  ])("is called off after %s", async (_, call, answer, cause) => {
    world.size = { ...world.size, bytes: 1000 };
    world.disks["w2"] = { freeBytes: 2 ** 20 };
    world.answers[call] = answer;
    expect(await world.command(move)).toBe(1);
    expect(world.printed).toMatch(new RegExp(`${cause}.*\nthe move is called off`));
    expect([world.places(), world.objects.moves]).toEqual([["w1 a live"], []]);
    expect(world.pods[0]?.mounts).toHaveLength(1);
  });
});

describe("nothing is changed", () => {
  const replace = (spec: object, metadata?: object) => (): void =>
    void (world = new World().addVolume("a", "w1", spec, metadata));
  const measure = (size: object) => (): void => void (world.size = { ...world.size, ...size });
  const disk = (node: string, more: object) => (): void => void (world.disks[node] = more);
  const answer = (call: string, text: string) => (): void => void (world.answers[call] = text);
  const add = (node: string, copy: string) => (): void =>
    void world.directories.push({ claim: "other", path, node, copy, data: 0 });
  const obstacles = (obstacles: Record<string, string>) => (): void =>
    void (world.judgement = { applications: [], obstacles });
  const odd = [
    "/srv/volumes/data",
    "/srv/../etc/pvc-a_x",
    "/pvc-a_x",
    `${path}\n/etc/pvc-a_x`,
    "/srv/pvc-b_x",
  ];
  const unreadable = "its answer about its volumes cannot be read";

  it.each<[string, () => void]>([
    ["has the type hostPath", replace({ hostPath: { path } })],
    ["local-path-provisioner has not created", replace({}, { annotations: {} })],
    ...odd.map((one): [string, () => void] => [
      "does not have the name",
      replace({ local: { path: one } }),
    ]),
    ["the cluster has no claim shop/a", replace({ nodeAffinity: {} })],
    ["the cluster has no claim shop/a", () => world.change({ claims: [] })],
    [
      "shop/b, which a pod uses together with shop/a,",
      () => world.addVolume("b", "w1", { hostPath: { path } }).addPod("both", ["a", "b"]),
    ],
    ["has a device file", measure({ devices: 1 })],
    ["is or has a mount point", measure({ mounts: 1 })],
    ["w2 has room for 512 MiB, and the data need 1.0 GiB", disk("w2", { freeBytes: gib / 2 })],
    ["room for 512 MiB, besides the 15 %", disk("w2", { freeBytes: 15.5 * gib, isKubelets: true })],
    ["w2 has 9 free inodes, and the data need 10", disk("w2", { inodes: 100, freeInodes: 9 })],
    ["w2 has not mounted the disk", disk("w2", { isMissing: true })],
    ["w1: the disk for its volumes is not mounted", disk("w1", { isMissing: true })],
    [
      "w2 has a directory of this volume already",
      () => (world.newest.set("other", 0), add("w2", "live")()),
    ],
    [`something has created ${path} again`, add("w1", "outgoing")],
    ["w2 cannot run the pods: it is cordoned", obstacles({ w2: "it is cordoned" })],
    ["w2 cannot run the pods: it has not joined", obstacles({})],
    ["w2: no connection", () => world.unreachable.add("w2")],
    ["w1: no connection", () => world.unreachable.add("w1")],
    ["--may-interrupt shop/db", () => judge({ effect: "blocks", why: "it is the last" })],
    [`w1: ${unreadable}`, answer("w1 look", "no JSON")],
    [`w2: ${unreadable}`, answer("w2 look", '{"copies":[]}')],
    [`w1: ${unreadable}`, answer("w1 measure", '{"bytes":-1,"files":1,"devices":0,"mounts":0}')],
    [
      `w1: ${unreadable}`,
      answer("w1 measure", '{"bytes":1,"files":1,"devices":0,"mounts":0}\n'.repeat(2)),
    ],
  ])("if %s (%#)", async (reason, prepare) => {
    prepare();
    expect([await world.command(move), world.calls]).toEqual([1, []]);
    expect(world.printed).toContain(reason);
  });

  it.each([
    ["move shop/a --to lb1", "lb1 is no node of Kubernetes"],
    ["empty w1 --to w1", "--to must name another node than w1"],
  ])("by `%s`", async (line, reason) => {
    expect([await world.command(line), world.calls]).toEqual([1, []]);
    expect(world.printed).toContain(reason);
  });

  it("while the claim's move to another node is unfinished", async () => {
    await world.at(3).command(move);
    expect([await world.command("move shop/a --to w3"), world.calls]).toEqual([1, []]);
    expect(world.advice()).toEqual([move, "cancel shop/a"]);
  });
});

describe("emptying a node", () => {
  const targets = async (): Promise<string[]> =>
    (await json("empty w1 --dry-run")).moves.map(({ claims, to }: any) => `${claims.join()} ${to}`);

  it("moves the volumes together that pods tie to each other", async () => {
    world.addPod("one", ["b", "c"]).addPod("two", ["d", "c"]).addPod("far", ["e"], "w3");
    expect(await targets()).toEqual(["shop/a w2", "shop/b,shop/c,shop/d w3"]);
    expect(await world.command("empty w1")).toBe(0);
    expect(world.pods.map(({ mounts }) => mounts[0]?.node)).toEqual(["w2", "w3", "w3", "w3"]);
    expect([await world.command("empty w1"), world.printed]).toEqual([
      0,
      "w1 has no local volumes\n",
    ]);
  });

  it("takes the node with the most room that is left after the earlier moves", async () => {
    world.addVolume("b").addVolume("c").addVolume("d");
    world.disks["w2"] = { freeBytes: gib };
    world.disks["w3"] = { freeBytes: 2.5 * gib };
    expect(await targets()).toEqual(["shop/a w3", "shop/b w3", "shop/c w2", "shop/d undefined"]);
    expect(world.printed).toMatch(/no other node can take the data.*w2 has room.*w3 has room/);
  });

  it("takes no node in maintenance", async () => {
    const workers = world.spec.workers.map((one) => ({ ...one, maintenance: one.name === "w2" }));
    world.spec = { ...world.spec, workers };
    expect(await targets()).toEqual(["shop/a w3"]);
  });

  it("finishes a move that has begun, and moves what it can", async () => {
    world.addVolume("b", "w1", { hostPath: { path } }).addVolume("c");
    await world.at(3).command("move shop/c --to w3");
    expect(await targets()).toEqual(["shop/c w3", "shop/a w2", "shop/b undefined"]);
    expect(await world.command("empty w1")).toBe(1);
    expect(world.printed).toMatch(/not moved: shop\/b\n$/);
    expect(world.places()).toEqual(["w1 b live", "w2 a live", "w3 c live"]);
  });
});

describe("--json", () => {
  it("of a dry run has the moves", async () => {
    const applications = [judge({ why: "it has a single replica" })];
    world.addVolume("b", "w1", { hostPath: { path } });
    const refusal = { problem: expect.stringContaining("hostPath"), fix: expect.any(String) };
    expect(await json("empty w1 --dry-run")).toEqual({
      version: 1,
      moves: [
        { claims: ["shop/a"], from: "w1", to: "w2", bytes: gib, files: 10, applications },
        { claims: ["shop/b"], refusal },
      ],
    });
    expect(world.calls).toEqual([]);
  });

  it("of the list has the sizes, or why they are unknown", async () => {
    world.addVolume("b", "w1", { hostPath: { path } }).addVolume("c", "w2").addVolume("d", "w3");
    world.unreachable.add("w2");
    world.lose("w3");
    expect(await json("list")).toEqual({
      version: 1,
      volumes: [
        { claim: "shop/a", volume: "pvc-a", node: "w1", path, bytes: gib, pods: ["db"] },
        ...[
          { fixed: expect.stringContaining("hostPath") },
          { problem: { text: "w2: no connection", fix: null } },
          {
            problem: {
              text: "no node that answers has the data",
              fix: expect.stringContaining("volume-backups.md"),
            },
          },
        ].map((more) => expect.objectContaining({ bytes: null, pods: [], ...more })),
      ],
    });
  });
});

it("a claim whose node has lost its directory does not get the procedure for a dead node", async () => {
  world.directories.pop();
  expect(await world.command("list")).toBe(1);
  expect(world.printed).toMatch(
    /\nshop\/a: its directory on w1 is gone.*\n {2}fix: restore the volume's backup, or delete the claim.*#a-claim-without-its-directory\n$/,
  );
});

it("the list is a table, with the problems below it", async () => {
  expect([await world.command("list"), world.printed]).toEqual([
    0,
    expect.stringMatching(/^CLAIM +NODE +SIZE +PODS\nshop\/a +w1 +1.0 GiB +db\n$/),
  ]);
  world.addVolume("b", "w2").disks["w2"] = { isMissing: true };
  world.directories.pop();
  expect(await world.command("list")).toBe(1);
  expect(world.printed).toContain("\nshop/b: w2 has not mounted the disk for its volumes");
});
