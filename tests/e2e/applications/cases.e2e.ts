// Applications and their volumes survive planned changes, or the change stops first and says why. The objects are in cases/.
// The cluster has 1.34, because up to that version a kubelet that starts reports each pod with a probe as not Ready.
//
// After a run with KUBEADM_HA_KEEP=1, one test runs again on the same cluster with:
//
//   KUBEADM_HA_KEEP=1 lab/with-node.sh npx jest --config jest.e2e.config.mjs applications/cases -t app-last-worker
import { existsSync, readFileSync } from "node:fs";
import path from "node:path";

import { listHosts } from "../../../lab/hosts/containers";
import { attempt } from "../../../lab/process";
import { productCommand } from "../../../lab/pulumi";
import { watchPods, type PodWatcher } from "../support/applications/podWatcher";
import { readyNodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { whileHostsReboot } from "../support/faults/maintenance";
import { bootsOf } from "../support/faults/reboots";
import { changesIn, runPulumi } from "../support/suite/pulumiRun";
import { small, smallNodes } from "../support/suite/smallCluster";
import { kubernetes, read, type Edit } from "../support/suite/stackFile";
import { kubernetesVersion } from "../support/upgrade";

const keepsHosts = process.env["KUBEADM_HA_KEEP"] === "1";
const workers = ["w1", "w2"];

/** What the tests change for good, so that none needs a run to set it back. */
const lasting = { maxPods: 110, extensions: 0 };
/** Whether the last run has succeeded, and has left both workers. */
let isWhole = false;
let pods: PodWatcher;
let watchers: PodWatcher[] = [];

function write(rollout: object = {}, edit?: Edit): void {
  small.writeStackFile((stack) => {
    const { maxPods, extensions } = lasting;
    kubernetesVersion("1.34.3")(stack);
    kubernetes({ kubelet: { maxPods }, rollout })(stack);
    if (extensions > 0) stack.config["kubeadm-ha:keys"] = { extensions };
    edit?.(stack);
  });
}

const withoutW2: Edit = ({ config }) => void config["kubeadm-ha:workers"].pop();

function print(line: string): void {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);
}

/** Runs `pulumi up`, and prints its lines. @returns them. */
async function up(expected: "succeeds" | "fails", ...flags: string[]): Promise<string> {
  const args = ["up", "--yes", "--skip-preview", ...flags];
  print(`$ pulumi ${args.join(" ")}`);
  isWhole = false;
  const { code, stdout, stderr } = await runPulumi(small.lab, args, { onLine: print });
  isWhole = code === 0 && read(small.lab.stackFile).config["kubeadm-ha:workers"].length === 2;
  expect(code === 0 ? "succeeds" : "fails").toBe(expected);
  return stdout + stderr;
}

async function expectNoChanges(): Promise<void> {
  expect(changesIn(await up("succeeds", "--expect-no-changes"))).toEqual([]);
}

/** Runs a command of kubeadm-ha, which must end with this status, and prints its lines. */
async function kubeadmHa(status: number, line: string, onLine = print) {
  const [name = "", ...words] = line.split(" ");
  const { program, args, options } = await productCommand(small.lab, name, words);
  print(`$ kubeadm-ha ${line}`);
  const result = await attempt(program, args, { ...options, onLine, timeout: 900 });
  expect(result.code).toBe(status);
  return { text: result.stdout + result.stderr, json: (): any => JSON.parse(result.stdout) };
}

/** A maintenance that reboots these hosts. Also a wrong one must find its hosts again. @returns its lines. */
async function reboot(status: number, words: string, onLine = print): Promise<string> {
  const line = `maintenance --yes --reboot always ${words}`;
  return (await whileHostsReboot(small, () => kubeadmHa(status, line, onLine))).text;
}

async function apply(name: string): Promise<void> {
  const input = readFileSync(path.join(__dirname, "cases", `${name}.yaml`), "utf8");
  await small.kubectl("apply -f -", { input });
}

/** Creates a Deployment without a budget, whose pods need ten seconds to become Ready. */
async function deployProbed(app: string, replicas: number, more: object = {}): Promise<void> {
  const readinessProbe = { tcpSocket: { port: 8080 }, initialDelaySeconds: 10, periodSeconds: 2 };
  const web = { name: "web", image: "registry.lab/lab/web:1", args: ["serve"], readinessProbe };
  const template = { metadata: { labels: { app } }, spec: { containers: [web], ...more } };
  const spec = { replicas, selector: { matchLabels: { app } }, template };
  const object = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: app }, spec };
  await small.kubectl("apply -f -", { input: JSON.stringify(object) });
  await pods.whenReady(app, replicas);
}

/** The Deployment `shop`, on nodes that no longer have the label that it selects. */
async function deployRelabelled(): Promise<void> {
  await small.kubectl("label node w1 w2 tier=old");
  await apply("app-relabelled-nodes");
  await pods.whenReady("shop", 4);
  await small.kubectl("label node w1 w2 tier=new --overwrite");
}

/** The Deployment `front` on w1, and no other node for it. */
async function deployOnLastWorker(): Promise<void> {
  await small.kubectl("cordon w2");
  await apply("app-last-worker");
  await pods.whenReady("front", 3);
}

/** Chooses whether the containers that start from now on answer. */
async function setMode(mode: "serve" | "wait"): Promise<void> {
  await small.kubectl(`patch configmap mode -p '{"data":{"MODE":"${mode}"}}'`);
}

/** Lets only this worker take new pods. */
async function scheduleOn(worker: "w1" | "w2"): Promise<void> {
  await small.kubectl(`cordon ${worker === "w1" ? "w2" : "w1"}`);
  await small.kubectl(`uncordon ${worker}`);
}

/** For each node, a text that changes when its kubelet restarts. */
function kubeletsOf(names: readonly string[]): Promise<string[]> {
  const command = "systemctl show --value --property InvocationID kubelet";
  return Promise.all(names.map((name) => small.outputOf(name, command)));
}

async function restartedSince(before: readonly string[]): Promise<string[]> {
  const now = await kubeletsOf(smallNodes);
  return smallNodes.filter((_, i) => now[i] !== before[i]);
}

async function expectMaxPods(): Promise<void> {
  const found = await small.kubectl("get nodes -o jsonpath='{.items[*].status.capacity.pods}'");
  expect(found).toBe(smallNodes.map(() => lasting.maxPods).join(" "));
}

const cordoned = (): Promise<string> =>
  small.kubectl("get nodes --field-selector spec.unschedulable=true -o name");

async function expectNoPodEnded(): Promise<void> {
  expect((await pods.caughtUp()).ended).toEqual([]);
}

/** Removes what any test may have left, also one that has failed. */
async function tidy(): Promise<void> {
  await Promise.all(
    workers.map((name) =>
      small.outputOf(name, "! test -f /etc/kubernetes/kubelet.conf || systemctl start kubelet"),
    ),
  );
  const policies = "validatingadmissionpolicybindings,validatingadmissionpolicies";
  await small.kubectl(`delete ${policies} hold-broker team-label --ignore-not-found`);
  await small.kubectl("delete deployments,statefulsets,daemonsets,pdb,pvc --all --wait=false");
  await small.kubectl("delete pv --all --wait=false");
  await small.kubectl("label nodes --all tier-");
  await small.kubectl("uncordon --selector kubernetes.io/hostname");
  await eventually(120, async () => {
    expect(await small.kubectl("get pods,pvc,pv -o name")).toBe("");
  });
}

beforeAll(async () => {
  const { stack, stackFile } = small.lab;
  const isKept =
    keepsHosts &&
    existsSync(stackFile) &&
    readFileSync(stackFile, "utf8").includes("version: 1.34.3") &&
    (await listHosts()).some((host) => host.stack === stack);
  if (isKept) {
    const config: any = read(stackFile).config;
    lasting.maxPods = config["kubeadm-ha:kubernetes"].kubelet.maxPods ?? lasting.maxPods;
    lasting.extensions = config["kubeadm-ha:keys"]?.extensions ?? 0;
  }
  write();
  await (isKept ? small.addHosts() : small.freshHosts());
  if (!isKept) await up("succeeds");
});

beforeEach(async () => {
  print(`=== ${expect.getState().currentTestName}`);
  await tidy();
  write();
  // Kept hosts also get today's scripts.
  if (!isWhole) await up("succeeds");
  await eventually(120, async () => expect(await readyNodes(small)).toEqual(smallNodes));
  pods = await watchPods(small, "fieldSelector=metadata.namespace%3Ddefault");
  watchers.push(pods);
});

afterEach(async () => {
  for (const watcher of watchers) {
    print(`the applications of this test:\n${watcher.history.toString()}`);
    await watcher.stop();
  }
  watchers = [];
});

// The next scenarios expect another version of Kubernetes.
afterAll(async () => {
  if (!keepsHosts) await small.removeHosts();
});

describe("a kubelet setting", () => {
  it("app-relabelled-nodes: stops before the first restart that would end a pod, and the former file ends none", async () => {
    await deployRelabelled();
    const kubelets = await kubeletsOf(workers);
    const reason = /the Deployment default\/shop\b.*no longer has the label tier=old/;
    const wayOn = "set kubernetes.rollout.mayInterrupt: [default/shop]";
    write({}, kubernetes({ kubelet: { maxPods: lasting.maxPods + 10 } }));

    const { text } = await kubeadmHa(1, "plan --live");
    expect(text).toMatch(reason);
    expect(text).toContain(wayOn);

    const output = await up("fails");
    expect(output).toMatch(reason);
    expect(output).toContain(wayOn);
    expect(await kubeletsOf(workers)).toEqual(kubelets);
    expect(await cordoned()).toBe("");
    await expectNoPodEnded();

    write();
    await up("succeeds");
    await expectNoPodEnded();
    expect(pods.history.readyPods("shop")).toHaveLength(4);
    await expectMaxPods();
    await expectNoChanges();
  });

  it("afterNode: a command that fails stops at the first node, the next run goes on there, and editing it restarts nothing", async () => {
    const log = "/run/kha-after-node";
    const afterNode = (run: string) => ({ afterNode: [{ name: "mine", run, timeoutSeconds: 5 }] });
    await small.outputOf("cp1", `rm -f ${log}`);
    const before = await kubeletsOf(smallNodes);
    lasting.maxPods += 1;
    write(afterNode('echo "$NODE is not whole"; exit 3'));
    const output = await up("fails");
    expect(output).toContain(
      "the command mine of kubernetes.rollout.afterNode has not passed for cp1",
    );
    expect(output).toContain("cp1 is not whole");
    expect(await restartedSince(before)).toEqual(["cp1"]);

    const stopped = await kubeletsOf(smallNodes);
    write(afterNode(`kubectl get node "$NODE"; echo "$NODE $DISTURBANCE" >>${log}`));
    await up("succeeds");
    expect(await restartedSince(stopped)).toEqual(workers);
    const calls = await small.outputOf("cp1", `uniq ${log}`);
    expect(calls.split("\n")).toEqual(smallNodes.map((name) => `${name} restart`));
    await expectMaxPods();
    await expectNoChanges();

    const done = await kubeletsOf(smallNodes);
    write(afterNode("exit 4"));
    await up("succeeds");
    expect(await restartedSince(done)).toEqual([]);
  });

  it("workersAtOnce: an application with a replica on each worker keeps a Ready one, and one in mayInterrupt stops nothing", async () => {
    const apart = {
      labelSelector: { matchLabels: { app: "pair" } },
      topologyKey: "kubernetes.io/hostname",
    };
    const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [apart] };
    await deployRelabelled();
    // mayInterrupt does not lift a budget.
    await small.kubectl("delete pdb shop");
    await deployProbed("pair", 2, { affinity: { podAntiAffinity } });
    expect(pods.history.readyPods("pair")).toEqual(workers);
    const begin = Date.now();
    lasting.maxPods += 1;
    write({ workersAtOnce: 2, mayInterrupt: ["default/shop"] });

    expect(await up("succeeds")).toContain("the Deployment default/shop ends");
    const history = await pods.caughtUp();
    expect(history.fewestReady("pair", begin)).toBeGreaterThan(0);
    expect(history.ended.map(({ application }) => application)).toEqual(Array(4).fill("shop"));
    expect(await cordoned()).toBe("");
    await expectMaxPods();
    await expectNoChanges();
  });
});

describe("a maintenance", () => {
  it("app-last-worker: is refused if no other node takes the pods, and goes on with --may-interrupt", async () => {
    await deployOnLastWorker();
    const boots = await bootsOf(small, ["w1"]);
    const reason = /the Deployment default\/front\b.*all its Ready pods are on w1/;
    const wayOn = "--may-interrupt default/front";

    const { text } = await kubeadmHa(1, "maintenance --reboot always w1 --dry-run");
    for (const said of [text, await reboot(1, "w1")]) {
      expect(said).toMatch(reason);
      expect(said).toContain(`add ${wayOn}`);
    }
    await expectNoPodEnded();
    expect(await cordoned()).toBe("node/w2");
    expect(await bootsOf(small, ["w1"])).toEqual(boots);

    expect(await reboot(0, `w1 ${wayOn}`)).toContain("the Deployment default/front pauses");
    expect(await bootsOf(small, ["w1"])).not.toEqual(boots);
    await pods.whenReady("front", 3);
    expect(await cordoned()).toBe("node/w2");
  });

  it("app-last-worker: is refused if the kubelet is down, and the containers run", async () => {
    await deployOnLastWorker();
    await small.kubectl("create pdb front --selector app=front --min-available 3");
    const boots = await bootsOf(small, ["w1"]);
    await small.outputOf("w1", "systemctl stop kubelet");

    const said = await reboot(1, "w1");
    expect(said).toMatch(/the Deployment default\/front\b.*whose kubelet does not run/);
    expect(said).toContain("add --may-interrupt default/front");
    expect(await bootsOf(small, ["w1"])).toEqual(boots);
    await expectNoPodEnded();
  });

  it("app-flapping: is refused if the other pod is only Ready between its crashes", async () => {
    await scheduleOn("w1");
    await apply("app-flapping");
    await pods.whenReady("flap", 1);
    await setMode("wait");
    await scheduleOn("w2");
    await small.kubectl("scale deployment flap --replicas 2");
    await pods.whenReady("flap", 2);
    await small.kubectl("uncordon w1");
    const begin = Date.now();
    const boots = await bootsOf(small, ["w1"]);

    // The command waits through the new pod's first runs, and stops after its second restart.
    const said = await reboot(1, "w1");
    const { text } = await kubeadmHa(1, "maintenance --reboot always w1 --dry-run");
    const reason = /default\/flap\b.* is its last Ready pod; flap-\S+ keeps crashing/;
    expect(said).toMatch(reason);
    expect(text).toMatch(reason);
    await expectNoPodEnded();
    // The crashing pod may restart so fast that it is never reported as not Ready.
    expect(pods.history.fewestReady("flap", begin)).toBeGreaterThan(0);
    expect(await cordoned()).toBe("");
    expect(await bootsOf(small, ["w1"])).toEqual(boots);
  });

  it("app-sick-ordinal, app-daemon: is refused if a pod would not be created again, and the dry run names all that blocks", async () => {
    await scheduleOn("w2");
    for (const name of ["app-sick-ordinal", "app-daemon", "app-tolerates-cordon"])
      await apply(name);
    await pods.whenReady("db", 3);
    await pods.whenReady("edge", 2);
    await scheduleOn("w1");
    await small.kubectl("delete pod db-1");
    await eventually(120, async () =>
      expect((await pods.caughtUp()).readyPods("db")).toEqual(["w1", "w2", "w2"]),
    );
    await scheduleOn("w2");
    await setMode("wait");
    await small.kubectl("delete pod --selector app=edge --field-selector spec.nodeName=w2");
    await small.kubectl("delete pod db-0");
    await eventually(120, async () => {
      const running = "get pods --field-selector spec.nodeName=w2,status.phase=Running -o name";
      expect((await small.kubectl(running)).split("\n")).toHaveLength(3);
    });
    await setMode("serve");
    await small.kubectl("uncordon w1");
    const ended = [...(await pods.caughtUp()).ended];
    const boots = await bootsOf(small, ["w1"]);
    // For so long, db-0 counts as starting, and the command waits.
    write({ readySeconds: 30 });

    const reason = "db-1 would not be created again while db-0 is not Ready";
    const said = await reboot(1, "w1 --may-interrupt default/edge");
    expect(said).toContain(`the StatefulSet default/db: ${reason}`);
    expect(said).not.toMatch(/--may-interrupt \S*default\/db/);

    await small.kubectl("create pdb operator --selector app=operator --min-available 1");
    await small.kubectl("wait pdb/operator --for=jsonpath='{.status.expectedPods}'=1");
    const { text } = await kubeadmHa(1, "maintenance --reboot always w1 --dry-run");
    expect(text).toContain(`the StatefulSet default/db blocks: ${reason}`);
    expect(text).toMatch(/the DaemonSet default\/edge blocks: edge-\S+ is its last Ready pod/);
    expect(text).toContain(
      "the Deployment default/operator blocks: the PodDisruptionBudget operator needs 1 of 1 pods Ready",
    );
    const history = await pods.caughtUp();
    expect(history.ended).toEqual(ended);
    expect(history.readyPods("db")).toEqual(workers);
    expect(await cordoned()).toBe("");
    expect(await bootsOf(small, ["w1"])).toEqual(boots);
  });

  it("app-tolerates-cordon, app-eviction-refused: drains a pod that returns, waits for a policy, and moves one of three replicas first", async () => {
    await small.kubectl("cordon w2");
    await apply("app-tolerates-cordon");
    await apply("app-eviction-refused");
    await deployProbed("three", 3);
    await pods.whenReady("operator", 1);
    await pods.whenReady("broker", 1);
    await small.kubectl("uncordon w2");
    expect(pods.history.readyPods("three")).toEqual(["w1", "w1", "w1"]);
    const begin = Date.now();
    const refusal = "partitions are still moving";
    let released: Promise<number> | undefined;
    const release = async (): Promise<number> => {
      const at = Date.now();
      await small.kubectl("delete validatingadmissionpolicybinding hold-broker --ignore-not-found");
      return at;
    };

    // The policy holds the broker until the command has shown the policy's message.
    const said = await reboot(0, "w1", (line) => {
      print(line);
      if (line.includes(refusal)) released ??= release();
    });
    expect(said).toContain(refusal);
    expect(said).toContain("the Deployment default/broker pauses");
    expect(said).toContain("w1: back in service");
    const history = await pods.caughtUp();
    const endsOf = (app: string) => history.ended.filter(({ application }) => application === app);
    expect(endsOf("operator")).not.toEqual([]);
    expect(endsOf("broker")[0]?.at).toBeGreaterThan((await released) ?? Infinity);
    expect(history.readyPods("broker")).toEqual(["w1"]);
    expect(history.fewestReady("three", begin)).toBeGreaterThan(0);
    const hadMoved = endsOf("three").map(({ at }) => history.readyPods("three", at).includes("w2"));
    expect(hadMoved).toEqual([false, true, true]);
    expect(history.readyPods("three")).toHaveLength(3);
    expect(await cordoned()).toBe("");
  });

  it("app-slow-replicas: keeps one replica Ready at all times", async () => {
    await apply("app-slow-replicas");
    await pods.whenReady("store", 2);
    const begin = Date.now();

    const { turns } = (
      await kubeadmHa(0, "maintenance --reboot always w1 w2 --dry-run --json")
    ).json();
    const store = expect.objectContaining({ application: "default/store", effect: "returns" });
    expect(turns).toEqual(
      workers.map((name) => ({
        nodes: [name],
        kind: "drain",
        applications: expect.arrayContaining([store]),
      })),
    );
    await expectNoPodEnded();

    await reboot(0, "w1 w2");
    const history = await pods.caughtUp();
    expect(history.ended).toHaveLength(2);
    expect(history.fewestReady("store", begin)).toBe(1);
    expect(history.readyPods("store")).toEqual(workers);
  });
});

it("policy-needs-label: the ConfigMap of the clients' CAs is never missing while the CAs are extended", async () => {
  const configMap = async (): Promise<any> =>
    JSON.parse(
      await small.kubectl(
        "-n kube-system get configmap extension-apiserver-authentication -o json",
      ),
    );
  await apply("policy-needs-label");
  await eventually(60, () =>
    expect(small.kubectl("create configmap bare --dry-run=server")).rejects.toThrow(
      "a ConfigMap needs the label team",
    ),
  );
  const before = await configMap();
  lasting.extensions += 1;
  write();

  await up("succeeds");
  const after = await configMap();
  // One that was deleted and created again would have another UID.
  expect(after.metadata.uid).toBe(before.metadata.uid);
  expect(after.data["client-ca-file"]).not.toBe(before.data["client-ca-file"]);
});

it("app-local-volume: the worker with a volume's only copy does not leave until the claim is in mayLoseVolumes", async () => {
  await apply("app-local-volume");
  await pods.whenReady("ledger", 1);
  const claim = "default/data-ledger-0";
  write({}, withoutW2);

  const { plans } = (await kubeadmHa(1, "plan --live --json")).json();
  expect(plans[0].live.volumes).toEqual([
    { claim, volume: "ledger-w2", nodes: ["w2"], effect: "blocks" },
  ]);

  const output = await up("fails");
  expect(output).toContain(`${claim} (the volume ledger-w2 on w2)`);
  expect(output).toContain(`set kubernetes.rollout.mayLoseVolumes: [${claim}]`);
  expect(await cordoned()).toBe("");
  await expectNoPodEnded();

  write();
  await up("succeeds");
  expect(await readyNodes(small)).toEqual(smallNodes);
  await expectNoPodEnded();

  write({ mayLoseVolumes: [claim] }, withoutW2);
  expect(await up("succeeds")).toContain(`the cluster loses the data of these claims: ${claim}`);
  expect(await readyNodes(small)).toEqual(["cp1", "w1"]);
});
