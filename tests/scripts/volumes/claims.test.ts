// The step `volume-claims`, and volume-move.jq.
import { ClusterClaims, type PodCheck } from "../../../cli/commands/volumes/claims";
import { volumeAt } from "../../../cli/commands/volumes/volume";
import { rulesParameter } from "../../../components/render/turns/rules";
import type { Values } from "../../../components/steps/steps";
import { term, type Applications, type Template } from "../../support/applications";
import type { FakeCluster } from "../../support/fakeCluster";
import { InhabitedCluster } from "../../support/inhabitedCluster";
import { succeeded, type Outcome } from "../../support/sandbox";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

jest.setTimeout(120_000);

let host: InhabitedCluster;
let cluster: FakeCluster;
let applications: Applications;
beforeEach(() => {
  host = new InhabitedCluster();
  ({ cluster, applications } = host);
});
afterEach(() => host.remove());

function step(ACTION: Values<"volume-claims">["ACTION"], request: object): Outcome {
  const own = { ACTION, REQUEST: JSON.stringify(request), DRAIN_SECONDS: "20" };
  return host.step("volume-claims", { HOST_NAME: "cp1", ...own, ...rulesParameter(host.rules) });
}

/** Adds a StatefulSet whose pods have local volumes. */
function add(name: string, nodes: readonly string[], template: Template = {}): void {
  applications.add(name, nodes, { kind: "StatefulSet", localVolumes: true, ...template });
}

const claimsOf = (...pods: readonly string[]): string[] => pods.map((pod) => `shop/data-${pod}`);

function judge(...pods: readonly string[]): PodCheck {
  const { code, stdout, stderr } = step("judge", { node: "w1", claims: claimsOf(...pods) });
  expect([code, stderr]).toEqual([0, ""]);
  return JSON.parse(stdout) as PodCheck;
}

const effects = (...pods: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    judge(...pods).applications.map(({ application, effect, why }) => [
      application.replace("shop/", ""),
      why === undefined ? effect : `${effect}: ${why}`,
    ]),
  );

it("lists the volumes of the claims that last, their pods, and the unfinished moves", async () => {
  add("db", ["w1"]);
  const claims = {
    "data-db-0": {},
    scratch: { ownerReferences: [{ kind: "Pod" }] },
    deleted: { deletionTimestamp: "today" },
  };
  for (const uid of Object.keys(claims)) {
    const object = {
      metadata: { name: uid },
      spec: { claimRef: { namespace: "shop", name: uid, uid } },
    };
    host.write(`/cluster/volumes/${uid}`, JSON.stringify(volumeAt(object, "w1", "/srv/a")));
  }
  const items = Object.entries(claims).map(([uid, more]) => ({ metadata: { uid, ...more } }));
  host.extendStub(
    "kubectl",
    `case $* in
      *persistentvolumeclaims*) echo '${JSON.stringify({ items })}'; exit ;;
      *volume-move*) echo '${JSON.stringify({ items: [{ data: { move: '{"to":"w2"}' } }] })}'; exit ;;
    esac`,
  );
  const run = (): Promise<string> => Promise.resolve(step("list", {}).stdout);
  expect(await new ClusterClaims(specOf(stackFile()), { run }, {}).list()).toEqual({
    volumes: [{ claim: "shop/data-db-0", node: "w1", path: "/srv/a", object: expect.anything() }],
    pods: [
      {
        name: "db-0",
        claims: ["shop/data-db-0"],
        application: "shop/db",
        isEnding: false,
        isPending: false,
        isReady: true,
      },
    ],
    moves: [{ to: "w2" }],
    claims: new Set(["data-db-0"]),
  });
});

describe("stopping the pods of a volume", () => {
  it("is judged by the kind of each application, and by its Ready pods", () => {
    add("single", ["w1"]);
    add("other", ["w1"]);
    add("together", ["w1", "w1"]);
    for (const name of ["pair", "half", "starting"]) add(name, ["w1", "w2"]);
    applications.setPod("half-1", "w2", "broken");
    applications.setPod("starting-1", "w2", "starting");
    add("ordered", ["w2", "w1", "w2"], { owner: { podManagementPolicy: "OrderedReady" } });
    applications.setPod("ordered-0", "w2", "broken");
    add("bare", ["w1"], { kind: "Pod" });
    add("report", ["w1"], { kind: "Job" });
    add("agent", ["w1"], { kind: "DaemonSet" });
    const first = ["single", "together", "pair", "half", "starting", "bare", "report", "agent"];
    expect(effects(...first.map((name) => `${name}-0`), "together-1", "ordered-1")).toEqual({
      single: "pauses: it has a single replica",
      pair: "moves",
      together: expect.stringMatching(/^blocks: all its Ready pods/),
      half: "blocks: half-0 is its last Ready pod",
      starting: "waits: starting-0 is its last Ready pod",
      ordered: "blocks: ordered-1 would not be created again while ordered-0 is not Ready",
      "bare-0": "blocks: the pod has no owner that would create it again",
      report: "blocks: its pod would be ended before it has finished",
      agent: "blocks: its pod belongs to its node",
    });
  });

  it("may take the last Ready pod with the user's consent, but no pod that would not return", () => {
    add("half", ["w1", "w2"]);
    applications.setPod("half-1", "w2", "broken");
    add("ordered", ["w2", "w1"], { owner: { podManagementPolicy: "OrderedReady" } });
    applications.setPod("ordered-0", "w2", "broken");
    host.rules = { mayInterrupt: ["shop/half", "shop/ordered"] };
    expect(effects("half-0", "ordered-1")).toEqual({
      half: expect.stringMatching(/^pauses/),
      ordered: expect.stringMatching(/^blocks: ordered-1 would not be created again/),
    });
  });

  it("needs a budget that allows all evictions at once", () => {
    add("single", ["w1"]);
    applications.addMinAvailable("single", 1, [1, 1]);
    for (const name of ["one", "two"]) {
      add(name, ["w1", "w1", "w2"]);
      applications.addMinAvailable(name, 2, [3, 3]);
    }
    expect(effects("single-0", "one-0", "two-0", "two-1")).toEqual({
      single: expect.stringMatching(/^blocks: .*PodDisruptionBudget single/),
      one: "moves",
      two: expect.stringMatching(/^blocks: .*PodDisruptionBudget two/),
    });
  });

  it("is possible on a source that is cordoned and tainted for its retirement, but not on a dead one", () => {
    add("single", ["w1"]);
    add("pair", ["w1", "w2"]);
    host.write("/cluster/nodes/w1/cordoned", "");
    cluster.setEntries("w1", "taint", ["retired=:NoSchedule"]);
    expect(effects("single-0", "pair-0")).toEqual({
      single: "pauses: it has a single replica",
      pair: "moves",
    });
    cluster.addNode("w1", { ready: "Unknown" });
    expect(effects("single-0")).toEqual({
      single: expect.stringMatching(/^blocks: its node is not Ready/),
    });
  });
});

describe("a target", () => {
  const onHost = (app: string, more: object = {}): object => ({
    ...{ topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app } } },
    ...more,
  });
  const requiring = (kind: string, rule: object): Template => ({
    spec: { affinity: { [kind]: { requiredDuringSchedulingIgnoredDuringExecution: [rule] } } },
  });
  const spread = (whenUnsatisfiable: string): Template => ({
    spec: { topologySpreadConstraints: [onHost("web", { maxSkew: 1, whenUnsatisfiable })] },
  });
  const port = (hostPort: number): Template => ({
    container: { ports: [{ hostPort, protocol: "TCP" }] },
  });
  const cpu = (cpu: string): Template => ({ container: { resources: { requests: { cpu } } } });
  const volumes = ["data-db-0", "other"].map((claimName) => ({
    persistentVolumeClaim: { claimName },
  }));

  it.each<[string | null, Template, Template]>([
    ["it lacks the label disk=ssd for db-0", { spec: { nodeSelector: { disk: "ssd" } } }, {}],
    [
      "an anti-affinity keeps db-0 away from shop/web-0",
      requiring("podAntiAffinity", onHost("web")),
      {},
    ],
    [
      "an anti-affinity keeps db-0 away from shop/web-0",
      {},
      requiring("podAntiAffinity", onHost("db")),
    ],
    [null, requiring("podAntiAffinity", onHost("web", { namespaces: ["other"] })), {}],
    [null, requiring("podAntiAffinity", onHost("db")), {}],
    ["an affinity keeps db-0 with shop/cache-0", requiring("podAffinity", onHost("cache")), {}],
    [null, requiring("podAffinity", onHost("web")), {}],
    ["a topology spread constraint keeps db-0 away", spread("DoNotSchedule"), {}],
    [null, spread("ScheduleAnyway"), {}],
    ["another pod has the host port 80/TCP", port(80), port(80)],
    [null, port(81), port(80)],
    ["it has too little cpu left for the pods' requests", cpu("2100m"), cpu("1")],
    [null, cpu("2"), cpu("1")],
    ["db-0 also has the claim shop/other, which it cannot use", { spec: { volumes } }, {}],
    [
      "the template of db-0 names the node w1",
      { owner: { template: { spec: { nodeName: "w1" } } } },
      {},
    ],
  ])("has the obstacle %j (%#)", (obstacle, own, neighbor) => {
    add("db", ["w1"], own);
    applications.add("web", ["w2", "w2"], neighbor);
    applications.add("cache", ["w1"]);
    applications.addVolume("other", term("kubernetes.io/hostname", "In", "w1", "cp1"));
    expect(judge("db-0").obstacles["w2"]).toBe(obstacle);
  });

  it("must be Ready, and have no cordon or taint that keeps the pods away", () => {
    add("db", ["w1"], { spec: { tolerations: [{ key: "team", operator: "Exists" }] } });
    cluster.setEntries("w2", "taint", ["team=db:NoSchedule", "slow=:PreferNoSchedule"]);
    cluster.addNode("w3", { ready: "False" });
    cluster.addNode("w4");
    host.write("/cluster/nodes/w4/cordoned", "");
    expect(judge("db-0").obstacles).toEqual({
      cp1: "db-0 does not tolerate its taint node-role.kubernetes.io/control-plane",
      ...{ w1: null, w2: null, w3: "it is not Ready", w4: "it is cordoned" },
    });
  });

  // The scheduler only counts the pod itself if the constraint selects it.
  it("may have one more pod of a spread than others if the moving pod is none of them", () => {
    add("db", ["w1"], spread("DoNotSchedule"));
    applications.add("web", ["w2"]);
    expect(judge("db-0").obstacles["w2"]).toBeNull();
  });
});

describe("the pods of a volume", () => {
  const request = { node: "w2", claims: claimsOf("db-0"), running: 1, ready: 1 };
  beforeEach(() => add("db", ["w1", "w1"]));

  it("are evicted, and their successors are not", () => {
    applications.afterEviction("db-0", "db-0", "w1", "starting");
    expect(step("stop", request).code).toBe(0);
    expect(applications.evicted()).toEqual(["db-0"]);
  });

  it("are awaited until they are Ready on the target", () => {
    expect(step("await", request).stderr).toContain("600 s after the move");
    applications.setPod("db-0", "w2", "starting", "starting", "ready");
    expect(step("await", request)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("shop/db-0 is not Ready"),
    });
  });
});

describe("binding a claim to another node", () => {
  const claimRef = { namespace: "shop", name: "data", uid: "1" };
  const spec = { claimRef, persistentVolumeReclaimPolicy: "Delete" };
  const object = { metadata: { name: "pvc-1", finalizers: ["kubernetes.io/pv-protection"] }, spec };
  const on = (node: string) => volumeAt(object, node, "/srv/volumes/pvc-1_shop_data");

  // The API has one PersistentVolume, in /pv. The provisioner deletes the data of one that is deleted with the policy `Delete`.
  const kubectl = `while [[ $1 == -* ]]; do if [[ $1 == *=* ]]; then shift; else shift 2; fi; done
    if [[ -e /calls-left ]]; then
      left=$(</calls-left); echo $((left - 1)) >/calls-left
      ((left > 0)) || { echo 'the step is cut off' >&2; exit 1; }
    fi
    change() { local json; json=$(jq -c "$@" </pv) && echo "$json" >/pv; }
    case $* in
      'get pv '*) [[ ! -e /pv ]] || cat /pv ;;
      'patch pv '*) change --argjson patch "\${!#}" '. * $patch | del(.metadata.annotations[] | nulls)' ;;
      'delete pv '*) [[ $(</pv) == *Retain* ]] || : >/data-deleted; change '.metadata.deletionTimestamp = "today"' ;;
      'create -f -') [[ ! -e /pv ]] && cat >/pv ;;
      'get --raw '*) echo '{"status":{"phase":"Bound"}}' ;;
      'annotate pvc '*) echo "\${!#}" >/annotation ;;
      *) false ;;
    esac || exit
    if [[ -e /pv && $(</pv) == *'"finalizers":null'* && $(</pv) == *deletionTimestamp* ]]; then rm /pv; fi`;

  it.each(["w2", "w1"])(
    "can be cut off at each request, and then ends on %s with the data",
    (node) => {
      host.stub("kubectl", kubectl);
      host.stub("curl", "exit 7");
      for (let calls = 0; calls <= 5; calls++) {
        host.write("/pv", JSON.stringify(on("w1")));
        host.write("/calls-left", String(calls));
        expect(step("bind", { node: "w2", volumes: [on("w2")] }).code).toBe(1);
        host.delete("/calls-left");
        expect(step("bind", { node, volumes: [on(node)] })).toEqual(succeeded);
        expect([JSON.parse(host.read("/pv") ?? ""), host.has("/data-deleted")]).toEqual([
          on(node),
          false,
        ]);
        expect(host.read("/annotation")).toBe(`volume.kubernetes.io/selected-node=${node}\n`);
      }
    },
  );

  it("keeps the policy Retain that the user has set during the move", () => {
    host.stub("kubectl", kubectl);
    host.stub("curl", "exit 7");
    host.write("/pv", JSON.stringify(on("w1")).replace("Delete", "Retain"));
    expect(step("bind", { node: "w2", volumes: [on("w2")] })).toEqual(succeeded);
    expect(host.read("/pv")).toBe(`${JSON.stringify(on("w2")).replace("Delete", "Retain")}\n`);
  });

  it("is not recorded if the API would refuse the new PersistentVolume", () => {
    host.stub("kubectl", "echo 'denied by the policy no-local' >&2; exit 1");
    const { code, stderr } = step("record", { name: "move", move: {}, volumes: [on("w2")] });
    expect([code, stderr]).toEqual([1, expect.stringMatching(/nothing was changed: .*no-local/)]);
    expect(host.calls("kubectl")).toEqual(["kubectl create --dry-run=server -f -"]);
  });
});
