import { sectionsOf, stopsTheRun } from "../../../cli/commands/plan/live";
import { askAboutRestore, newerObjectsIn } from "../../../cli/commands/plan/restore";
import { action } from "../../../components/plan/plan";
import { Failure } from "../../../config/common/failure";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const spec = specOf(stackFile({}));

it("a restore's preview counts by resource, and names new namespaces and volumes", () => {
  const keys = [
    "created namespaces/shop",
    "changed namespaces/default",
    "changed minions/w1",
    "created services/specs/shop/web",
    "created serving.knative.dev/services/shop/web",
    "created persistentvolumes/pv-1",
    "created persistentvolumeclaims/shop/data",
  ];
  const printed = ["snapshot a.db", ...keys.map((key) => key.replace(" ", " /registry/"))];
  expect(sectionsOf({ restore: newerObjectsIn(printed.join("\n")) })).toEqual([
    [
      "Restore",
      [
        "7 objects are newer than the snapshot a.db",
        "  namespaces: 1 created, 1 changed",
        "  nodes: 0 created, 1 changed",
        "  persistentvolumeclaims: 1 created, 0 changed",
        "  persistentvolumes: 1 created, 0 changed",
        "  services: 1 created, 0 changed",
        "  services.serving.knative.dev: 1 created, 0 changed",
        "the restore loses these namespaces: shop",
        "the restore loses these volumes: pv-1",
        "the restore loses these volume claims: shop/data",
      ],
    ],
  ]);
});

it("the preview of `latest` is that of the host with the newest snapshot", async () => {
  const printed: Record<string, string> = {
    cp1: "snapshot 20270102T000000Z-cp1-r1058.db\ncreated /registry/namespaces/shop\n",
    cp2: "",
    cp3: "snapshot 20270101T000000Z-cp3-r1067.db\n",
  };
  const hosts = { run: (host: string) => Promise.resolve(printed[host] ?? "") };
  const values = { ROLE: "control-plane", MEMBERS: "", FROM: "latest" } as const;
  expect(
    await askAboutRestore({ spec, hosts }, { host: "cp1", otherHosts: ["cp2", "cp3"], values }),
  ).toMatchObject({ snapshot: "20270101T000000Z-cp3-r1067.db", namespaces: [] });
});

it("an etcd that does not answer is no obstacle to a restore", async () => {
  const hosts = { run: () => Promise.reject(new Failure("etcd has no quorum")) };
  const values = { ROLE: "etcd", MEMBERS: "", FROM: "latest" } as const;
  const restore = await askAboutRestore({ spec, hosts }, { host: "etcd1", values });
  expect(sectionsOf({ restore })).toEqual([["Restore", ["not checked: etcd has no quorum"]]]);
  expect(stopsTheRun({ restore })).toBe(false);
});

it("stops at a restore of a working etcd without `evenIfHealthy`, as the run would", async () => {
  const hosts = { run: () => Promise.resolve("snapshot a.db\n") };
  const values = { ROLE: "etcd", MEMBERS: "", FROM: "a.db" } as const;
  const restore = await askAboutRestore({ spec, hosts }, { host: "etcd1", values });
  expect(stopsTheRun({ restore })).toBe(true);
  expect(sectionsOf({ restore })[0]![1]).toContain("  fix: set restore.evenIfHealthy: true");
});

describe("the claims of the snapshot", () => {
  const file: any = stackFile({ workers: 4 }, { localStorage: { enabled: true } });
  file.workers[3].maintenance = true;

  /** Encodes fields of protobuf that are shorter than 128 bytes. tests/validation/missingVolumes.test.ts has real objects. */
  const at = (numbers: number[], text: string): string =>
    numbers.reduceRight((inner, number) => {
      const tag = number < 16 ? [number * 8 + 2] : [number * 8 + 2, 1];
      return String.fromCharCode(...tag, inner.length) + inner;
    }, text);
  const stored = (node: string): string => {
    const place = at([2, 20, 1], `/v/pvc-1_shop_data-${node}`) + at([9, 1, 1, 1, 3], node);
    return `k8s\0${at([2], at([2], place) + at([3, 1], "Bound"))}`;
  };
  const listed = (...values: string[]): string =>
    JSON.stringify({ kvs: values.map((value) => ({ value: btoa(value) })) });
  const place = (copies: string[], isMissing = false): string =>
    JSON.stringify({ copies, disk: { isMissing } });

  async function linesFor(answers: Record<string, string | Failure>): Promise<string[]> {
    const run = async (host: string, step: string): Promise<string> => {
      const answer = answers[`${host} ${step}`];
      if (typeof answer === "string") return answer;
      throw answer ?? new Error(`${host} must not be asked`);
    };
    const values = { ROLE: "control-plane", MEMBERS: "", FROM: "a.db" } as const;
    const site = { spec: specOf(file), hosts: { run } };
    const restore = await askAboutRestore(site, { host: "cp1", values, evenIfHealthy: true });
    expect(stopsTheRun({ restore })).toBe(false);
    return sectionsOf({ restore })[0]![1];
  }

  it("are read from a member's data, and those of lost nodes are named unasked", async () => {
    const run = async (_: string, step: string, { FROM }: any): Promise<string> => {
      expect([step, FROM]).toEqual(["rehearse-restore", "member"]);
      return listed(stored("w1"));
    };
    const values = { ROLE: "control-plane", MEMBERS: "", FROM: "member" } as const;
    const site = { spec: specOf(file), hosts: { run } };
    expect(await askAboutRestore(site, { host: "cp1", values }, ["w1"])).toMatchObject({
      directories: { missing: [{ claim: "shop/data-w1", node: "w1" }], unchecked: [] },
    });
  });

  it("are named if their directories are gone, even without quorum", async () => {
    expect(
      await linesFor({
        "cp1 preview-restore": new Failure("no quorum", { printed: "snapshot a.db\n" }),
        "cp1 rehearse-restore": listed(...["cp1", "w1", "w2", "w3", "w4", "left"].map(stored)),
        "cp1 volume-directories": place([], true),
        "w1 volume-directories": place([]),
        "w2 volume-directories": place(["live"]),
        "w3 volume-directories": new Failure("no route", { code: "unreachable" }),
      }),
    ).toEqual([
      "not checked: no quorum",
      "the restore brings back these claims without their directories, so their pods cannot start: shop/data-w1 on w1",
      expect.stringMatching(
        /^ {2}fix: after the restore, .*restore the volume's backup, or delete/,
      ),
      "not checked: the volumes on cp1, whose disk for them is not mounted",
      "not checked: the volumes on w3, which does not answer",
      "not checked: the volumes on w4, which is in maintenance",
    ]);
  });

  it.each([
    ["cp1 has the scripts of an older kubeadm-ha", "revision 7\n  1 persistentvolumes\n"],
    ["the API server encrypts them", listed("k8s:enc:secretbox:v1:key:x")],
    ["no room", new Failure("no room")],
  ])("are not vouched for if %s", async (why, answer) => {
    const answers = { "cp1 preview-restore": "snapshot a.db\n", "cp1 rehearse-restore": answer };
    expect(await linesFor(answers)).toEqual([
      "0 objects are newer than the snapshot a.db",
      `not checked: the snapshot's volumes: ${why}`,
    ]);
  });
});

it.each([
  ["blocks", true],
  ["accepted", false],
  ["restarts", false],
] as const)("whether a finding that is %j stops a rollback: %s", (effect, stops) => {
  const rollback = [{ name: "DeviceClass/gpu", effect, why: "it is newer" }];
  expect(stopsTheRun({ rollback })).toBe(stops);
  expect(String(sectionsOf({ rollback })).includes('accept: ["DeviceClass/gpu"]')).toBe(stops);
});

it.each([[[]], [[{ nodes: ["w1"], kind: "restart" as const, applications: [] }]]])(
  "does not promise that a restore interrupts no application, with the turns %j",
  (turns) => {
    const live = { turns, volumes: [], unfinished: [] };
    expect(String(sectionsOf({ live }))).toContain("no application is interrupted");
    expect(sectionsOf({ live, actions: [action("restore", "restore from cp1", ["cp1"])] })).toEqual(
      [],
    );
  },
);
