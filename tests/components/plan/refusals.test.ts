import * as pulumi from "@pulumi/pulumi";
import { minor } from "semver";

import { ciliumVersion } from "../../../config/constants/cilium";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { agent, hostKey, hosts, stackFile } from "../../support/stackFile";

type Edit = (file: any) => unknown;

const stacked = stackFile({}, { ...agent, kubernetes: { version: "1.35.4" } });
const external = stackFile({ etcd: 3 }, agent);
const cilium = stackFile({}, { ...agent, network: { cni: { plugin: "cilium" } } });
const unencrypted = edited(stacked, (one) => (one.kubernetes.encryptSecrets = false));
const restore = { from: "latest", reason: "lost" };
const others = hosts("new", 3, 40);

const lost = (entries: object[]) => entries.map((old) => ({ ...old, gone: true }));

const reinstall = (entries: any[]) => entries.forEach((entry) => (entry.generation = 2));
const etcdTag = (imageTag: string) => ({ etcd: { local: { imageTag } } });

const states = new Map<object, State>();
beforeAll(async () => {
  for (const file of [stacked, external, cilium, unencrypted])
    states.set(file, await stateAfter(file));
});
const judged = (file: object, edit: Edit, state = states.get(file)!) =>
  beginRun(state, edited(file, edit));

it.each<[string, object, Edit, RegExp, RegExp]>([
  [
    "another name",
    stacked,
    (one) => (one.name = "prod"),
    /^name is test in the cluster, prod in/,
    /^set name to test/,
  ],
  [
    "another port",
    stacked,
    (one) => (one.loadBalancer.port = 8443),
    /^endpoint is 192.168.1.11:6443 in/,
    /revert `endpoint`, or .* address and port/,
  ],
  [
    "another pod subnet",
    stacked,
    (one) => (one.network.podSubnet = "10.8.0.0/16"),
    /^network.podSubnet/,
    /to 10.244/,
  ],
  [
    "another topology",
    external,
    (one) => delete one.etcd,
    /^etcd.topology is external/,
    /to external/,
  ],
  [
    "another pod network",
    stacked,
    (one) => (one.network = cilium.network),
    /^flannel is the cluster's pod network/,
    /plugin none, .* then with cilium/,
  ],
  [
    "the default pod network in place of flannel",
    stacked,
    (one) => delete one.network,
    /^flannel is the cluster's pod network, .* names none and so gets that default$/,
    /^to keep flannel, write the line `cni: { plugin: flannel }` below `network:`/,
  ],
  [
    "Cilium's routing",
    cilium,
    (one) => (one.network.cni.routing = "native"),
    /^network.cni.routing is tunnel/,
    /to tunnel/,
  ],
  [
    "an older minor version",
    stacked,
    (one) => (one.kubernetes.version = "1.34.3"),
    /cannot go back/,
    /1.35.4 or later/,
  ],
  [
    "a skipped minor version",
    stacked,
    (one) => (one.kubernetes.version = "1.37.2"),
    /one minor version/,
    /the newest 1.36, 1.37.2$/,
  ],
  [
    "only new control planes",
    stacked,
    (one) => (one.controlPlanes = others),
    /none of the control planes/,
    /at most 1 of them in each run/,
  ],
  [
    "new control planes beside lost ones",
    stacked,
    (one) =>
      (one.controlPlanes = [
        ...one.controlPlanes.map((old: object) => ({ ...old, gone: true })),
        ...others,
      ]),
    /none of the control planes/,
    /add a `restore`/,
  ],
  [
    "only new etcd hosts",
    external,
    (one) => (one.etcd.hosts = others),
    /^etcd has 3 members and needs 2/,
    /at most 1 of them/,
  ],
  [
    "a restore with an upgrade",
    stacked,
    (one) => Object.assign(one, { restore, kubernetes: { version: "1.36.4" } }),
    /^kubernetes.version gets/,
    /restore with kubernetes.version: 1.35.4/,
  ],
  [
    "a restore beside a running majority",
    stacked,
    (one) => Object.assign(one, { restore, controlPlanes: others }),
    /not stop cp1, cp2 and cp3/,
    /gone: true/,
  ],
  [
    "a restore at other addresses of etcd",
    external,
    (one) => (Object.assign(one, { restore }).etcd.hosts = [...lost(one.etcd.hosts), ...others]),
    /^no etcd host keeps/,
    /previous address/,
  ],
  [
    "a restore on a new machine with the profile, which begins to encrypt",
    unencrypted,
    (one) => {
      delete one.kubernetes.encryptSecrets;
      Object.assign(one, { restore, profile: "hardened" }).controlPlanes[0].generation = 2;
    },
    /cp2 and cp3 cannot read/,
    /two runs/,
  ],
  [
    "two of three control planes",
    stacked,
    (one) => one.controlPlanes.splice(1, 2, ...others.slice(1)),
    /without cp2 and cp3 it has no quorum/,
    /at most 1/,
  ],
  [
    "only new control planes of an external etcd",
    external,
    (one) => (one.controlPlanes = others),
    /none of the control planes/,
    /first keep cp1 beside/,
  ],
  [
    "two of three control planes on reinstalled machines",
    stacked,
    (one) => reinstall(one.controlPlanes.slice(1)),
    /^etcd has 3 members and needs 2; without cp2 and cp3 it has no quorum$/,
    /^put their entries back as they were, and replace or remove at most 1 .*kubeadm-ha restore/,
  ],
  [
    "one etcd host on another machine while another is gone",
    external,
    (one) => {
      one.etcd.hosts[1].gone = true;
      Object.assign(one.etcd.hosts[2], { ...others[0], name: "etcd3" });
    },
    /^etcd has 3 members and needs 2; without etcd2 and etcd3 it has no quorum$/,
    /at most 1/,
  ],
  [
    "all control planes of an external etcd on reinstalled machines",
    external,
    (one) => reinstall(one.controlPlanes),
    /none of the control planes/,
    /first keep cp1 beside/,
  ],
  [
    "an older minor version of a stacked etcd",
    stacked,
    (one) => (one.kubernetes.cluster = etcdTag("3.5.32-0")),
    /^etcd has 3.6.6 and the stack file wants 3.5.32: etcd cannot go back/,
    /^set kubernetes.cluster.etcd.local.imageTag to 3.6.6-0,/,
  ],
  [
    "a skipped minor version of a stacked etcd",
    stacked,
    (one) => (one.kubernetes.cluster = etcdTag("3.8.0-0")),
    /^etcd has 3.6.6 and the stack file wants 3.8.0/,
    /or to a release of 3.7$/,
  ],
  [
    "no list of workers",
    stacked,
    (one) => delete one.workers,
    /workers w1 and w2, but/,
    /`workers: \[\]`/,
  ],
  [
    "`workers:` without entries",
    stacked,
    (one) => (one.workers = ""),
    /workers w1 and w2, but/,
    /`workers: \[\]`/,
  ],
])("%s is refused", async (_name, file, edit, problem, fix) => {
  const { plan, error } = await judged(file, edit);
  expect(plan.refusals).toEqual([
    { problem: expect.stringMatching(problem), fix: expect.stringMatching(fix) },
  ]);
  expect(pulumi.RunError.isInstance(error)).toBe(true);
  expect(error?.message).toContain("nothing was changed");
});

it.each<[string, object, Edit]>([
  ["an empty list of workers", stacked, (one) => (one.workers = [])],
  ["one reinstalled control plane", stacked, (one) => reinstall(one.controlPlanes.slice(2))],
  [
    "an older patch release of a stacked etcd",
    stacked,
    (one) => (one.kubernetes.cluster = etcdTag("3.6.5-0")),
  ],
  [
    "one new control plane in place of an old one",
    stacked,
    (one) => one.controlPlanes.splice(2, 1, others[0]),
  ],
  [
    "only new control planes with a restore",
    stacked,
    (one) =>
      Object.assign(one, { controlPlanes: [...lost(one.controlPlanes), ...others], restore }),
  ],
  [
    "the step to no pod network, which the cluster judges",
    stacked,
    (one) => (one.network = { cni: { plugin: "none" } }),
  ],
  [
    "an older version on reinstalled machines",
    stacked,
    (one) => {
      one.kubernetes.version = "1.34.3";
      for (const { ssh } of one.controlPlanes) ssh.hostKey = hostKey(ssh.hostKey.slice(-20));
    },
  ],
])("%s is accepted", async (_name, file, edit) => {
  expect((await judged(file, edit)).plan.refusals).toEqual([]);
});

it("a replacement that a failed run has begun does not count again", async () => {
  const five = stackFile({ controlPlanes: 5 }, agent);
  const state = await stateAfter(five);
  const replaceThree: Edit = (one) => reinstall(one.controlPlanes.slice(2));
  expect((await judged(five, replaceThree, state)).plan.refusals).toHaveLength(1);
  const begun = await stateAfter(edited(five, (one) => reinstall(one.controlPlanes.slice(3))));
  state["check-members"] = begun["check-members"];
  expect((await judged(five, replaceThree, state)).plan.refusals).toEqual([]);
});

describe("a cluster whose Cilium is of another minor version than ours", () => {
  const ourMinor = minor(ciliumVersion);
  async function refusalsWith(installedMinor: number) {
    const state = structuredClone(states.get(cilium)!);
    const step = state["check-members"];
    step.stdin = step.stdin.replace(
      `CILIUM_SETTINGS='${ciliumVersion} `,
      `CILIUM_SETTINGS='1.${installedMinor}.0 `,
    );
    return (await beginRun(state, cilium)).plan.refusals;
  }

  it.each([
    [ourMinor - 2, ourMinor - 1],
    [ourMinor + 3, ourMinor + 2],
  ])("is refused with 1.%d, and must go to 1.%d first", async (installedMinor, nextMinor) => {
    expect(await refusalsWith(installedMinor)).toEqual([
      {
        problem: expect.stringContaining(`the cluster has Cilium 1.${installedMinor}.0`),
        fix: expect.stringContaining(`that has Cilium 1.${nextMinor}:`),
      },
    ]);
  });

  it.each([ourMinor - 1, ourMinor + 1])("is accepted with 1.%d", async (installedMinor) => {
    expect(await refusalsWith(installedMinor)).toEqual([]);
  });
});

it("an external etcd must not skip a minor version", async () => {
  const state = structuredClone(states.get(external)!);
  for (const step of Object.values(state))
    step.stdin = step.stdin.replace(/^ETCD_VERSION='.*'$/m, "ETCD_VERSION='3.5.35'");
  const { plan } = await beginRun(state, external);
  expect(plan.refusals).toEqual([
    {
      problem: expect.stringMatching(/^etcd runs 3.5.35 .*one minor version at a time$/),
      fix: "first run `pulumi up` with the newest 3.6 as etcd.version",
    },
  ]);
});

it("a moved load balancer is refused", async () => {
  const before = stackFile({ balancers: 2, virtualIp: true }, agent);
  const file = edited(before, (one) => (one.loadBalancer.port = 8443));
  const move: Edit = (one) => Object.assign(one.loadBalancer, { hosts: [], onControlPlanes: true });
  const { plan } = await judged(file, move, await stateAfter(file));
  expect(plan.refusals.map(({ problem }) => problem)).toEqual([
    expect.stringMatching(/^loadBalancer.onControlPlanes is false/),
  ]);
});

it("the removal of a host in maintenance is a warning", async () => {
  const away = edited(stacked, (one) => (one.workers[1].maintenance = true));
  const state = {
    ...states.get(stacked),
    "reconcile-members": (await stateAfter(away))["reconcile-members"],
  };
  const { plan } = await judged(stacked, (one) => one.workers.pop(), state);
  expect(plan.warnings).toEqual([
    expect.objectContaining({ fix: expect.stringMatching(/^if w2 stays down/) }),
  ]);
});

it("a failed growth from one control plane to three can be set back", async () => {
  const single = edited(stacked, (one) => one.controlPlanes.splice(1));
  const { verify } = await stateAfter(single);
  expect((await beginRun(states.get(stacked)!, single)).plan.refusals).toHaveLength(1);
  expect((await beginRun({ ...states.get(stacked), verify }, single)).plan.refusals).toEqual([]);
});

it("an external etcd does not go back", async () => {
  const state = structuredClone(states.get(external)!);
  state["etcd2-join"].stdin = state["etcd2-join"].stdin.replace(
    /^ETCD_VERSION='.*'/m,
    "ETCD_VERSION='3.9.0'",
  );
  const { plan } = await judged(external, () => undefined, state);
  expect(plan.refusals).toEqual([
    expect.objectContaining({ fix: "set etcd.version to 3.9.0 or newer" }),
  ]);
});

it("everything can change until the cluster is initialized", async () => {
  const state = { ...states.get(stacked) };
  delete state["init"];
  expect((await judged(stacked, (one) => (one.name = "prod"), state)).plan.refusals).toEqual([]);
});

it("an upgrade can be set back until a control plane has it", async () => {
  const next = await stateAfter(edited(stacked, (one) => (one.kubernetes.version = "1.36.4")));
  const checked = {
    ...states.get(stacked),
    "check-members": next["check-members"],
    "cp1-prepare": next["cp1-prepare"],
  };
  expect((await beginRun(checked, stacked)).plan.refusals).toEqual([]);
  const { plan } = await beginRun({ ...checked, "cp1-update": next["cp1-update"] }, stacked);
  expect(plan.refusals).toEqual([
    expect.objectContaining({ fix: expect.stringContaining("1.36.4 or later") }),
  ]);
});

describe("a restore", () => {
  const file = { ...stacked, restore };
  let restored: State;
  beforeAll(async () => void (restored = await stateAfter(file)));

  it("can be removed before it has its snapshot, and when the control planes are back", async () => {
    const before = states.get(stacked)!;
    const refusals = async (...steps: string[]) => {
      const state = {
        ...before,
        ...Object.fromEntries(steps.map((step) => [step, restored[step]])),
      };
      return (await beginRun(state, stacked)).plan.refusals.map(({ fix }) => fix);
    };
    expect(await refusals("cp1-certificates")).toEqual([]);
    expect(await refusals("fetch-snapshot", "restore", "cp1-join")).toEqual([
      expect.stringMatching(/^put the section back/),
    ]);
    expect(await refusals("fetch-snapshot", "cp1-join", "cp2-join", "cp3-join")).toEqual([]);
  });

  it("that has begun needs a new reason for another host", async () => {
    const fetched = { ...states.get(stacked), "fetch-snapshot": restored["fetch-snapshot"] };
    const onCp2 = (reason: string) =>
      beginRun(fetched, { ...stacked, restore: { ...restore, host: "cp2", reason } });
    expect((await beginRun(fetched, file)).plan.refusals).toEqual([]);
    expect((await onCp2(restore.reason)).plan.refusals).toEqual([
      expect.objectContaining({ fix: expect.stringContaining("another restore.reason") }),
    ]);
    expect((await onCp2("again")).plan.refusals).toEqual([]);
  });

  it("that has ended is refused when its section would restore again", async () => {
    const refusals = async (state: State, edit: Edit) =>
      (await judged(file, edit, state)).plan.refusals.map(({ fix }) => fix);
    const refused = [
      expect.stringMatching(/^remove the section `restore`.*another restore.reason/),
    ];
    const reinstall: Edit = (one) => one.controlPlanes.forEach((cp: any) => (cp.generation = 2));
    expect(await refusals(restored, (one) => (one.workers[0].generation = 2))).toEqual([]);
    expect(await refusals(restored, reinstall)).toEqual(refused);
    const again: Edit = (one) => [reinstall(one), (one.restore.reason = "lost again")];
    expect(await refusals(restored, again)).toEqual([]);
    const withoutSection = await stateAfter(stacked, { state: restored });
    expect(await refusals(withoutSection, () => undefined)).toEqual(refused);
  });

  it("is finished by the next run, without replacing the data again", async () => {
    const { plan } = await beginRun({ ...restored, verify: states.get(stacked)!["verify"] }, file);
    expect(plan.actions.map(({ text }) => text)).toEqual([
      expect.stringMatching(/^finish the restore/),
    ]);
    expect(plan.warnings).toEqual([]);
  });

  it("on new machines is not refused when it is repeated after a failure", async () => {
    const moved = { ...file, controlPlanes: [...lost(stacked.controlPlanes), ...others] };
    const state = { ...states.get(stacked), restore: restored["restore"] };
    expect((await beginRun(state, moved)).plan.refusals).toEqual([]);
  });

  it("that has ended is a warning until it is removed", async () => {
    const warn = jest.spyOn(console, "warn").mockImplementation();
    const { plan } = await beginRun(restored, file);
    expect(plan.actions).toEqual([]);
    expect(warn).toHaveBeenCalledWith(expect.stringContaining("fix: remove the section `restore`"));
    expect((await beginRun(restored, stacked)).plan).toMatchObject({ warnings: [], refusals: [] });
    warn.mockRestore();
  });
});
