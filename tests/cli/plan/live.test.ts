import { sectionsOf, stopsTheRun } from "../../../cli/commands/plan/live";
import { askAboutRestore, newerObjectsIn } from "../../../cli/commands/plan/restore";
import { action } from "../../../components/plan/plan";
import { Failure } from "../../../config/common/failure";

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
    await askAboutRestore(hosts, { host: "cp1", otherHosts: ["cp2", "cp3"], values }),
  ).toMatchObject({ snapshot: "20270101T000000Z-cp3-r1067.db", namespaces: [] });
});

it("an etcd that does not answer is no obstacle to a restore", async () => {
  const hosts = { run: () => Promise.reject(new Failure("etcd has no quorum")) };
  const values = { ROLE: "etcd", MEMBERS: "", FROM: "latest" } as const;
  const restore = await askAboutRestore(hosts, { host: "etcd1", values });
  expect(sectionsOf({ restore })).toEqual([["Restore", ["not checked: etcd has no quorum"]]]);
  expect(stopsTheRun({ restore })).toBe(false);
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
