import { downloadsOf } from "../../../cli/shared/downloads/downloads";
import { readAssignments } from "../../../components/text/assignments";
import { allAddonsOf } from "../../../config/allAddons";
import {
  localPathHelperImage,
  localPathImage,
  traefikImage,
} from "../../../config/constants/builtInAddons";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

const plain = stackFile({ controlPlanes: 3 }, agent);
const withBoth = { ...plain, ingress: { gatewayApi: true }, localStorage: {} };
let before: State;
let after: State;
beforeAll(async () => {
  before = await stateAfter(plain);
  after = await stateAfter(withBoth, { state: before });
});

const linesOf = async (state: State, file: object): Promise<string> =>
  (await beginRun(state, file)).plan.actions.map(({ text }) => text).join("\n");

it("switching on opens the ports without a node's turn, and then nothing is left to do", async () => {
  const { plan, rollout } = await beginRun(before, withBoth);
  expect(plan.actions.map(({ text }) => text)).toContain(
    "forward port 443 (https) of the load balancers to port 10443 of cp1, cp2 and cp3",
  );
  expect(rollout.turns).toEqual([]);
  expect(await linesOf(after, withBoth)).toBe("");
});

it("switching off says what stops working, and keeps no object", async () => {
  const lines = await linesOf(after, plain);
  expect(lines).toMatch(/close port 80 [^]*close port 443 [^]*nothing serves them[^]*stay Pending/);
  expect(lines).not.toMatch(/may hold data|WITH ALL DATA/);
});

it("a new worker disturbs no node, and needs no approval", async () => {
  const grown = { ...withBoth, workers: stackFile({ workers: 3 }).workers };
  const { plan, rollout } = await beginRun(after, grown);
  expect(rollout.turns).toEqual([]);
  expect(plan.needsApproval).toEqual([]);
});

it("warns of a port that loses all its nodes", async () => {
  jest.spyOn(console, "warn").mockImplementation();
  const file = { ...withBoth, ingress: { pool: "edge" }, pools: [{ name: "edge" }] };
  const plan = JSON.stringify((await beginRun(after, file)).plan);
  expect(plan).toContain("none of its present nodes stays");
  expect(plan).toContain("add a worker to the pool edge");
});

it("tells only the nodes behind the ports what to close, and whom to ask first", () => {
  const peers = "192.168.1.22 192.168.1.23";
  expect(readAssignments(after["cp1-update"].stdin)).toMatchObject({
    SERVED_PORTS: `192.168.1.21 10080 ${peers}\n192.168.1.21 10443 ${peers}`,
  });
  expect(after["w1-update"].stdin).not.toContain("SERVED_PORTS");
});

it("lists the images for mirrors and bundles", () => {
  const imagesOf = (file: typeof plain) =>
    downloadsOf(specOf(file)).images.map(({ source }) => source);
  const usual = imagesOf(plain);
  expect(new Set(imagesOf(withBoth).filter((image) => !usual.includes(image)))).toEqual(
    new Set([traefikImage, localPathImage, localPathHelperImage]),
  );
  const image = "registry.example.com/traefik:v3.7.99";
  const withOwn = imagesOf({ ...plain, ingress: { image } });
  expect(withOwn.filter((source) => !usual.includes(source))).toEqual([image]);
});

describe("a control plane node that is also a load balancer", () => {
  const loadBalancer = {
    kind: "haproxy",
    onControlPlanes: true,
    port: 8443,
    virtualIp: "192.168.1.9",
  };
  const whole = { ...plain, loadBalancer, ingress: {} };
  const withCp2 = (entry: object, file: object = whole) =>
    edited(file, (one) => Object.assign(one.controlPlanes[1], entry));
  const gone = withCp2({ gone: true });
  const restart =
    "restart Traefik, one node at a time, because the load balancers' addresses change";
  let state: State;
  beforeAll(async () => {
    jest.spyOn(console, "warn").mockImplementation();
    state = await stateAfter(whole);
  });

  it("is reinstalled, or is lost and returns, without a restart of Traefik", async () => {
    const reinstalled = withCp2({ generation: 2 });
    expect(await linesOf(state, reinstalled)).not.toMatch(/traefik/i);
    expect(await linesOf(state, gone)).not.toMatch(/traefik/i);
    expect(await linesOf(await stateAfter(gone, { state }), reinstalled)).not.toMatch(/traefik/i);
  });

  it("restarts Traefik with a new address, and the plan says why", async () => {
    const moved = withCp2({ address: "192.168.1.99", generation: 2 });
    expect(await linesOf(state, moved)).toContain(restart);
    const lines = await linesOf(state, { ...whole, ingress: { trustedProxies: ["203.0.113.7"] } });
    expect(lines).toContain("DaemonSet/kube-system/traefik");
    expect(lines).not.toContain(restart);
  });

  const trustedWith = (edit: (file: any) => unknown) => {
    const file = edited(specOf(whole), edit);
    const [cp2] = file.controlPlanes.splice(1, 1);
    const lost = [{ role: "control-plane", path: "", host: cp2 } as const];
    const [traefik] = allAddonsOf(file, undefined, "applied", lost);
    return /proxyprotocol.trustedips=([^"]*)/.exec(traefik?.manifest ?? "")?.[1];
  };

  it("stays trusted while it is gone, if the firewall shuts its address out", () => {
    const trustedNetworks = ["192.168.2.0/24", "fd00::/64"];
    expect(trustedWith((one) => (one.firewall.trustedNetworks = trustedNetworks))).toBe(
      "192.168.1.21,192.168.1.22,192.168.1.23",
    );
  });

  it.each<[string, (file: any) => unknown]>([
    ["without the firewall", (one) => (one.firewall.enabled = false)],
    ["in a trusted network", (one) => (one.firewall.trustedNetworks = ["192.168.1.0/24"])],
    ["if a worker has its address", (one) => (one.workers[0].address = "192.168.1.22")],
    ["with a pod network of the user's", (one) => (one.network.cni = { plugin: "none" })],
    ["without kube-proxy", (one) => (one.kubernetes.cluster = { proxy: { disabled: true } })],
    [
      "with Cilium for kube-proxy",
      (one) => (one.network.cni = { plugin: "cilium", replaceKubeProxy: true }),
    ],
    ["while a firewall cannot be updated", (one) => (one.controlPlanes[2].maintenance = true)],
  ])("loses Traefik's trust when it is gone, %s", (_name, edit) => {
    expect(trustedWith(edit)).toMatch(/192.168.1.21,192.168.1.23$/);
  });
});

describe("Traefik", () => {
  const manifestOf = (settings: object) =>
    allAddonsOf(specOf({ ...stackFile(), ingress: {}, ...settings }), undefined, "applied")[0]
      ?.manifest;

  it("believes the load balancers, and the pod network only if their connections come from there", () => {
    const network = { cni: { plugin: "cilium", replaceKubeProxy: true } };
    const loadBalancer = {
      kind: "haproxy",
      onControlPlanes: true,
      port: 8443,
      virtualIp: "192.168.1.9",
    };
    expect(manifestOf({ network })).toContain('trustedips=192.168.1.11"');
    expect(manifestOf({ loadBalancer })).toContain("trustedips=192.168.1.21,");
    expect(manifestOf({ network, loadBalancer })).toContain(
      "trustedips=10.244.0.0/16,192.168.1.21,",
    );
  });

  it("follows its pool's labels and taints", () => {
    const pools = [
      { name: "edge", labels: { tier: "edge" }, taints: [{ key: "edge", effect: "NoSchedule" }] },
    ];
    expect(manifestOf({ pools, ingress: { pool: "edge" } })).toContain(
      '"tier":"edge"},"tolerations":[{"key":"edge"',
    );
  });
});

it("a default certificate changes no file that Traefik's running pods have", () => {
  const configMapOf = (ingress: object): string | undefined =>
    allAddonsOf(specOf({ ...plain, ingress }), undefined, "applied")[0]?.manifest.match(
      /.*"kind":"ConfigMap".*/,
    )?.[0];
  expect(configMapOf({})).toContain("next-pod");
  expect(configMapOf({ defaultCertificate: "wildcard" })).toBe(configMapOf({}));
});

it("asks about the Ingresses of the class nginx before Traefik changes, and while ingress-nginx runs", async () => {
  const withClass = { ...withBoth, ingress: { nginxClass: "instead" } };
  expect((await beginRun(before, withBoth)).ingresses).toBeUndefined();
  expect((await beginRun({}, withClass)).ingresses).toBeUndefined();
  expect((await beginRun(after, withClass)).ingresses).toMatchObject({ host: "cp1" });
  const served = await stateAfter(withClass, { state: after });
  expect((await beginRun(served, withClass)).ingresses).toBeUndefined();
  const both = { ...withBoth, ingress: { nginxClass: "beside" } };
  expect((await beginRun(await stateAfter(both), both)).ingresses).toBeDefined();
});

it("says that the redirect to HTTPS begins, once Kubernetes can add it", async () => {
  const at = (version: string) => ({ ...withBoth, kubernetes: { version } });
  const state = await stateAfter(at("1.35.12"));
  expect(await linesOf(state, at("1.36.7"))).toContain("redirect plain HTTP to HTTPS");
  expect(await linesOf(state, at("1.35.13"))).not.toContain("redirect plain HTTP");
});
