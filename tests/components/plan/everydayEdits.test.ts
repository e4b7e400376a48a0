import * as pulumi from "@pulumi/pulumi";

import { holderVariable } from "../../../components/lock/holder";
import type { Plan } from "../../../components/plan/plan";
import { planMarkdown, planText } from "../../../components/plan/text";
import { testGoldens } from "../../support/golden";
import { beginRun, edited, planWritten, stateAfter, type State } from "../../support/plans";
import { plan as register } from "../../support/product";
import { late, onNewMachines, runProgram } from "../../support/program";
import { agent, hostKey, hosts, stackFile, withOwnSettings } from "../../support/stackFile";

const apiServer = (extraArgs: object) => ({ apiServer: { extraArgs } });
const file = edited(stackFile({}, agent), (one) => {
  one.kubernetes = { version: "1.36.4", cluster: apiServer({ "event-ttl": "1h" }) };
});
const restore = { from: "20261217T094912Z-cp1-r4711.db", reason: "a namespace was deleted" };

const edits: Record<string, (file: any) => unknown> = {
  "no-edit": () => undefined,
  "add-worker": (one) => (one.workers = hosts("w", 3, 100)),
  "remove-worker": (one) => one.workers.pop(),
  "reinstall-control-plane": (one) => (one.controlPlanes[1].ssh.hostKey = hostKey("new")),
  "replace-lost-control-plane": (one) => {
    one.controlPlanes[2].gone = true;
    one.controlPlanes.push(hosts("cp", 4, 20)[3]);
  },
  "lost-nodes": (one) => {
    for (const host of [one.controlPlanes[2], one.workers[1]]) host.gone = true;
  },
  "new-name-at-old-address": (one) => (one.controlPlanes[2].name = "cp4"),
  "api-server-argument": (one) => (one.kubernetes.cluster = apiServer({ "event-ttl": "2h" })),
  "kubelet-setting": (one) => {
    Object.assign(one.kubernetes, { kubelet: { maxPods: 200 }, rollout: { workersAtOnce: 2 } });
  },
  "labels-and-taints": ({ workers }) => {
    workers[0].labels = { disk: "ssd" };
    workers[1].taints = [{ key: "gpu", value: "yes", effect: "NoExecute" }];
  },
  "patch-upgrade": (one) => (one.kubernetes.version = "1.36.5"),
  "minor-upgrade": (one) => (one.kubernetes.version = "1.37.2"),
  "hardened-profile": (one) => (one.profile = "hardened"),
  "containerd-package": (one) => (one.containerd = { package: "containerd.io" }),
  "restore-with-other-edits": (one) => {
    Object.assign(one, { restore, workers: [] });
    one.kubernetes.cluster = apiServer({ "event-ttl": "2h" });
  },
};

let state: State;
const plans: Record<string, Plan> = {};
beforeAll(async () => {
  state = await stateAfter(file);
  for (const [name, edit] of Object.entries(edits))
    plans[name] = (await beginRun(state, edited(file, edit))).plan;
  plans["new-cluster"] = (await beginRun({}, file)).plan;
  const encrypting = (is: boolean) => edited(file, (one) => (one.kubernetes.encryptSecrets = is));
  plans["encrypt-secrets"] = (
    await beginRun(await stateAfter(encrypting(false)), encrypting(true))
  ).plan;
});

testGoldens("plan", {
  ...Object.fromEntries(
    [...Object.keys(edits), "new-cluster", "encrypt-secrets"].map((name) => [
      `${name}.txt`,
      () => `${planText(plans[name]!)}\n`,
    ]),
  ),
  "restore-with-other-edits.md": () => `${planMarkdown(plans["restore-with-other-edits"]!)}\n`,
  "api-server-argument.json": () =>
    `${JSON.stringify(plans["api-server-argument"], undefined, 2)}\n`,
});

const restartsOf = ({ actions }: Plan): string[] =>
  actions.flatMap(({ restarts }) => restarts.map(({ host, service }) => `${host} ${service}`));

it.each([
  [{}, [/`protect: true` and `profile: hardened`/]],
  [{ profile: "hardened" }, [/needs: `protect: true`$/]],
  [{ profile: "hardened", protect: true }, []],
])("a creation with %j names what production lacks", async (settings, lines) => {
  const { actions } = (await beginRun({}, { ...file, ...settings })).plan;
  expect(actions.map(({ text }) => text).filter((text) => text.includes("production"))).toEqual(
    lines.map((line) => expect.stringMatching(line)),
  );
});

it("none of these edits is refused", () => {
  expect(Object.values(plans).flatMap(({ refusals }) => refusals)).toEqual([]);
});

it.each([
  ["no-edit", []],
  ["new-cluster", []],
  ["add-worker", []],
  ["remove-worker", ["erases", "interrupts"]],
  ["api-server-argument", ["interrupts"]],
  ["labels-and-taints", ["interrupts"]],
  ["restore-with-other-edits", ["erases", "restores", "interrupts"]],
])("the edit %s needs an approval for %j", (name, reasons) => {
  expect(plans[name]?.needsApproval).toEqual(reasons);
});

it("a preview ends with its plan", async () => {
  await register(edited(file, edits["remove-worker"]!), { state, preview: true });
  expect(pulumi.log.info).toHaveBeenLastCalledWith(planText(plans["remove-worker"]!));
});

describe("the last message of a run", () => {
  afterEach(() => delete process.env[holderVariable]);

  it.each([
    ["remove-worker", /has the changes of this run.\n {2}next: `kubeadm-ha status`/],
    ["restore-with-other-edits", /is restored.\n {2}next: remove the section `restore`/],
  ])("names the next step after %s", async (name, text) => {
    await register(edited(file, edits[name]!), { state });
    expect(pulumi.log.info).toHaveBeenLastCalledWith(expect.stringMatching(text));
  });

  it("is left to the command that drives the run", async () => {
    process.env[holderVariable] = "kubeadm-ha restore";
    await register(edited(file, edits["remove-worker"]!), { state });
    expect(jest.mocked(pulumi.log.info).mock.lastCall?.[0]).toMatch(/^ {2}restart none/);
  });
});

describe("the losses", () => {
  const withVolumes = { ...file, localStorage: {} };
  const volumesOn = "the data of all local volumes on";
  let before: State;
  beforeAll(async () => void (before = await stateAfter(withVolumes)));

  it.each([
    ["add-worker", undefined],
    ["reinstall-control-plane", [`${volumesOn} cp2, unless the disk stays`]],
    ["lost-nodes", [`${volumesOn} cp3 and w2`]],
    ["new-name-at-old-address", [`${volumesOn} cp3`]],
  ])("of %s with local volumes are %j", async (name, losses) => {
    const { plan } = await beginRun(before, edited(withVolumes, edits[name]!));
    expect(plan.losses).toEqual(losses);
  });

  it("of a restore from one member are the writes that it lacks", async () => {
    const fromMember = { from: "member", host: "cp3", reason: "no quorum" };
    expect((await beginRun(state, { ...file, restore: fromMember })).plan.losses).toEqual([
      "the writes that have not reached the etcd member on cp3",
    ]);
  });
});

describe("an entry that is edited for a new machine", () => {
  const address = "192.168.1.50";
  const planWith = async (changes: object, before = state): Promise<Plan> => {
    const next = edited(file, (one) => Object.assign(one.controlPlanes[1], changes));
    return (await beginRun(before, next)).plan;
  };
  const replace = { fix: expect.stringContaining("`kubeadm-ha replace cp2 --with LOGIN`") };

  it.each([{ address }, { address, name: "cp4" }])(
    "is refused with the old host key: %j",
    async (changes) => expect((await planWith(changes)).refusals).toMatchObject([replace]),
  );

  it.each([
    { address, generation: 2 },
    { address, machineId: "new" },
    { address, ssh: { hostKey: hostKey("new") } },
  ])("is accepted as %j", async (changes) => {
    expect(await planWith(changes)).toMatchObject({ refusals: [], warnings: [] });
  });

  it("is accepted with a key that several members have", async () => {
    const clones = edited(file, (one) => (one.workers[0].ssh = one.controlPlanes[1].ssh));
    expect((await planWith({ address }, await stateAfter(clones))).refusals).toEqual([]);
  });

  it("gets a warning with a new name and a new key, because the old host may be dead", async () => {
    const plan = await planWith({ address, name: "cp4", ssh: { hostKey: hostKey("new") } });
    expect(plan).toMatchObject({ refusals: [], warnings: [replace] });
  });
});

it.each([
  ["external etcd and a virtual IP", stackFile({ etcd: 3, balancers: 2, virtualIp: true }, agent)],
  ["nginx", stackFile({ kind: "nginx" }, agent)],
  ["monitoring", stackFile({ etcd: 3 }, { ...agent, monitoring: { scrapers: ["192.168.1.5"] } })],
  [
    "the profile and Cilium",
    stackFile(
      {},
      {
        ...agent,
        profile: "hardened",

        network: { cni: { plugin: "cilium" } },
      },
    ),
  ],
  [
    "files, patches and settings of single nodes",
    {
      ...withOwnSettings({
        kubernetes: {
          files: {
            "a.yaml":
              "# it's\napiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: None }]\n",
          },
          cluster: apiServer({ "audit-policy-file": "/etc/kubernetes/files/a.yaml" }),
        },
        cp1: {
          cluster: apiServer({ v: "3" }),
          patches: { etcd: { metadata: { labels: { a: "b" } } } },
          schedulable: true,
        },
        w1: {
          kubelet: { maxPods: 50 },
          kubeletArguments: { v: "2" },
          containerdSettings: { max_concurrent_downloads: 5 },
          zone: "a",
        },
      }),
      ...agent,
    },
  ],
])("an unchanged stack file with %s has an empty plan", async (_name, same) => {
  const { plan } = await beginRun(await stateAfter(same), same);
  expect(plan).toEqual({
    cluster: "test",
    actions: [],
    needsApproval: [],
    warnings: [],
    refusals: [],
  });
});

it("a setting of one node restarts only that node's service", async () => {
  const { plan } = await beginRun(
    state,
    edited(file, ({ controlPlanes, workers }) => {
      controlPlanes[1].cluster = { scheduler: { extraArgs: { v: "4" } } };
      workers[0].containerdSettings = { max_concurrent_downloads: 5 };
    }),
  );
  expect(restartsOf(plan)).toEqual(["cp2 kube-scheduler", "w1 containerd", "w1 kubelet"]);
});

it("after a run that has failed, the plan has only what is left", async () => {
  const wanted = edited(file, edits["api-server-argument"]!);
  const partly = { ...state, "cp1-update": (await stateAfter(wanted))["cp1-update"] };
  expect(restartsOf((await beginRun(partly, wanted)).plan)).toEqual([
    "cp2 kube-apiserver",
    "cp3 kube-apiserver",
  ]);
  expect(restartsOf((await beginRun(partly, file)).plan)).toEqual(["cp1 kube-apiserver"]);
});

it("a host in maintenance is left out, and the API is away when one API server is left", async () => {
  const two = stackFile({ controlPlanes: 2, etcd: 3 }, agent);
  const { plan } = await beginRun(
    await stateAfter(two),
    edited(two, (one) => {
      one.controlPlanes[0].maintenance = true;
      one.kubernetes.cluster = apiServer({ v: "2" });
      one.etcd.quotaMib = 4096;
    }),
  );
  expect(plan.actions.map(({ text }) => text)).toEqual([
    "restart the API server of cp2: v default → 2; the API is away meanwhile",
    expect.stringMatching(
      /^restart the etcd members of etcd1, etcd2 and etcd3, one at a time: quota-backend-bytes \d+ → 4294967296$/,
    ),
  ]);
});

it("a changed secret file is named, and neither it nor a password is shown", async () => {
  const reading = edited(file, (one) => {
    one.kubernetes.cluster = apiServer({ "token-auth-file": "/etc/kubernetes/files/t.csv" });
  });
  const secrets = (text: string) => ({
    secrets: { secretFiles: JSON.stringify({ "t.csv": text }) },
  });
  const before = await stateAfter(reading, secrets("hunter1"));
  expect((await beginRun(before, reading, secrets("hunter1"))).plan.actions).toEqual([]);
  const { plan } = await beginRun(
    before,
    edited(reading, ({ kubernetes }) => {
      kubernetes.cluster.apiServer.extraArgs["oidc-issuer-url"] = "https://me:hunter3@example.com";
      kubernetes.cluster.apiServer.extraEnvs = [{ name: "A", value: "hunter4" }];
    }),
    secrets("hunter2"),
  );
  expect(plan.actions[0]?.text).toMatch(/: oidc-issuer-url, extraEnvs, the file t.csv$/);
  expect(JSON.stringify(plan)).not.toContain("hunter");
});

it("the objects that leave an add-on are named, with what happens to their data", async () => {
  const object = (kind: string, name: string, more = "") =>
    `{ apiVersion: v1, kind: ${kind}, metadata: { name: ${name}, namespace: shop }${more} }`;
  const withAddon = (objects: string[], addonsMayDelete: string[] = []) => ({
    ...file,
    metricsServer: true,
    addons: [{ name: "shop", manifest: objects.join("\n---\n") }],
    addonsMayDelete,
  });
  const settings = (text: string) => object("ConfigMap", "login", `, data: { a: "${text}" }`);
  const claims = ["data", "logs"].map((name) => object("PersistentVolumeClaim", name));
  const first = withAddon([settings("1"), object("Service", "web"), ...claims]);
  const before = await stateAfter(first);
  expect((await beginRun(before, first)).plan.actions).toEqual([]);
  const second = withAddon(
    [settings("2"), object("ConfigMap", "new")],
    ["PersistentVolumeClaim/shop/logs", "Namespace/old"],
  );
  const { plan } = await beginRun(before, second);
  expect(plan.needsApproval).toEqual(["erases", "interrupts"]);
  expect(plan.actions.map(({ text }) => text)).toEqual([
    "DELETE WITH ALL DATA: PersistentVolumeClaim/shop/logs and Namespace/old",
    "delete Service/shop/web",
    "create ConfigMap/shop/new",
    "change ConfigMap/shop/login; a changed workload restarts its pods",
    "keep what has left the add-ons and may hold data: PersistentVolumeClaim/shop/data",
    "apply the whole add-on shop again; fields that others have changed are reverted",
  ]);
});

it("certificates that are due are named", async () => {
  const due = structuredClone(state);
  for (const step of ["cp1-update", "cp2-update", "cp3-update"])
    due[step].stdin = due[step].stdin.replace(
      /^CERTIFICATES_UNTIL='\d+/m,
      "CERTIFICATES_UNTIL='2020",
    );
  const { plan } = await beginRun(due, file);
  expect(plan.actions.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^renew the certificates of cp1, cp2 and cp3/),
  ]);
});

it("a program's preview does not take an unknown endpoint for a changed one", async () => {
  const outputsInState = Object.fromEntries(
    Object.entries(state).map(([name, one]) => [`cluster-${name}`, one]),
  );
  const args = () => ({
    ...file,
    loadBalancer: {
      kind: "haproxy",
      hosts: [{ ...file.loadBalancer.hosts[0], address: late("address", "192.168.1.11") }],
    },
    workers: [...file.workers, ...onNewMachines(hosts("w", 3, 100).slice(2))],
  });
  const plan = await planWritten(() =>
    runProgram(args, { preview: true, inState: Object.keys(outputsInState), outputsInState }),
  );
  expect(plan.refusals).toEqual([]);
  expect(plan.actions.map(({ text }) => text)).toContain("add the worker w3");
});

it("a program's preview does not take unknown secret files for unchanged ones", async () => {
  const outputsInState = Object.fromEntries(
    Object.entries(state).map(([name, one]) => [`cluster-${name}`, one]),
  );
  const args = () => ({ ...file, secretFiles: { "t.csv": late("token", "a") } });
  const plan = await planWritten(() =>
    runProgram(args, { preview: true, inState: Object.keys(outputsInState), outputsInState }),
  );
  expect(plan.actions.map(({ text }) => text)).toEqual([
    "restart the components that change on cp1, cp2 and cp3, one at a time: secretFiles (not known yet)",
  ]);
});
