// A Command's URN, scripts and standard input are stored state: a difference in these goldens runs that step on every existing cluster.
import { mkdtempSync, rmSync } from "node:fs";
import os from "node:os";
import { basename, join } from "node:path";

import { load } from "js-yaml";

import { commandsText } from "../support/commandsText";
import { furnishHome, productionKeys, withDownloadsAtHome } from "../support/examplesHome";
import { testGoldens } from "../support/golden";
import { after, firstKeys } from "../support/keyStates";
import { edited, stateOf, type State } from "../support/plans";
import { plan, type Plan } from "../support/product";
import { dualStack, hostKey } from "../support/stackFile";
import { committedStackFiles } from "../support/stackFiles";
import { manifestOf } from "../support/staticPods";

const home = mkdtempSync(join(os.tmpdir(), "kubeadm-ha-examples-"));
beforeAll(() => {
  jest.spyOn(os, "homedir").mockReturnValue(home);
  jest.spyOn(console, "warn").mockImplementation();
  furnishHome(home);
});
afterAll(() => rmSync(home, { recursive: true }));

type Edit = (file: any) => unknown;
const kubernetes = (settings: object) => (file: any) => Object.assign(file.kubernetes, settings);
const set = (settings: object) => (file: any) => Object.assign(file, settings);
const newHost = (name: string, address: string) => ({
  name,
  address,
  ssh: { hostKey: hostKey(name) },
});
const restore = set({ restore: { from: "latest", reason: "lost quorum" } });
const noFirewall = set({ firewall: { enabled: false } });
const hook = [{ name: "silence", run: "true" }];

/** Edits of some examples. An edit may also add to the state that the creation has left. */
const edits: Record<string, Record<string, Edit | [Edit, State]>> = {
  "kubeadm-guide": {
    upgrade: kubernetes({ version: "1.31.14" }),
    "new-worker": (file) => file.workers.push(newHost("worker-3", "192.168.1.23")),
    "removed-worker": (file) => file.workers.pop(),
    "lost-worker": (file) => (file.workers[1].gone = true),
    maintenance: (file) => (file.controlPlanes[0].maintenance = true),
    labels: (file) => (file.workers[0].labels = { disk: "nvme" }),
    kubelet: kubernetes({
      kubelet: { maxPods: 50, shutdownGracePeriod: "30s", serverTLSBootstrap: true },
      rollout: { workersAtOnce: 2, readySeconds: 60, beforeNode: hook, afterNode: hook },
    }),
    restore,
    ingress: set({ ingress: {}, localStorage: {} }),
    failover: (file) => {
      Object.assign(file, { failover: "fast", ingress: {} });
      file.loadBalancer.ports = [{ name: "mqtt", port: 1883, nodePort: 31883 }];
    },
    "forwarded-ports": (file) => {
      file.loadBalancer.ports = [
        { name: "mqtt", port: 1883, nodePort: 31883 },
        { name: "web", port: 80, nodePort: 30080, proxyProtocol: true, check: { port: 10254 } },
      ];
    },
  },
  "three-machines": {
    "own-settings": (file) => {
      file.controlPlanes[1].cluster = { scheduler: { extraArgs: { v: "2" } } };
      file.controlPlanes[1].kubelet = { maxPods: 50 };
    },
    "no-firewall": noFirewall,
    "default-failover": set({ failover: "default" }),
    ingress: set({ ingress: {} }),
    hardened: set({ profile: "hardened" }),
    monitoring: set({ monitoring: { scrapers: ["192.168.1.5"] }, metricsServer: true }),
    "static-pod": set({
      staticPods: [{ name: "audit", manifest: manifestOf("audit", "audit:1") }],
    }),
    endpoint: (file) => {
      const former = { ...file.loadBalancer, endpoint: "192.168.1.9", port: 8443 };
      Object.assign(file, { endpoint: "api.example.com", formerLoadBalancer: former });
    },
    keys: [
      set({ keys: { replace: { phase: "switch" } } }),
      {
        id: {},
        pki: { keys: JSON.stringify(after(["trust"])) },
        "keys-changed": { create: "run", stdin: "KEYS_STAGE='1'\n" },
      },
    ],
    credentials: [
      set({ keys: { credentials: 2 } }),
      { id: {}, pki: { keys: JSON.stringify(firstKeys) } },
    ],
  },
  "bare-metal": {
    "etcd-quota": (file) => (file.etcd.quotaMib = 4096),
    "held-pool": (file) => {
      file.pools = [{ name: "old", kubeletVersion: "1.36.8" }];
      file.workers.push({ ...newHost("w3", "172.20.0.24"), pool: "old" });
    },
    restore,
  },
};

const texts = new Map<string, string>();
const names: string[] = [];

function record(name: string, text: () => Promise<string>): void {
  names.push(name);
  beforeAll(async () => void texts.set(name, await text()));
}

for (const path of committedStackFiles("examples")) {
  const example = basename(path).split(".")[1]!;
  const file = (load(withDownloadsAtHome(path)) as any).config;
  // These goldens begin with the defaults. The edits add the profile and the monitoring.
  for (const key of productionKeys) Reflect.deleteProperty(file, key);
  let created: Plan;
  record(`${example}.txt`, async () => commandsText((created = await plan(file))));
  for (const [name, entry] of Object.entries(edits[example] ?? {})) {
    const [edit, more] = Array.isArray(entry) ? entry : [entry];
    record(`${example}.${name}.txt`, async () => {
      const state = { ...stateOf(created), ...more };
      return commandsText(await plan(edited(file, edit), { state }), created);
    });
  }
  if (example === "three-machines") {
    record(`${example}.firewall.txt`, async () => {
      const open = await plan(edited(file, noFirewall));
      return commandsText(await plan(file, { state: stateOf(open) }), open);
    });
  }
  if (example === "three-vms") {
    record(`${example}.rollback.txt`, async () => {
      const from = file.kubernetes.version;
      const former = edited(file, kubernetes({ version: "1.35.4" }));
      const first = stateOf(await plan(former));
      const upgraded = await plan(file, { state: first });
      // Pulumi keeps the first input of `init`, which says to which version a cluster can go back.
      const state = { ...stateOf(upgraded), init: first["init"] };
      const back = edited(former, kubernetes({ rollback: { from } }));
      return commandsText(await plan(back, { state }), upgraded);
    });
    record(`${example}.created-with-dual-stack.txt`, async () =>
      commandsText(await plan(dualStack(file)), created),
    );
  }
}

testGoldens("commands", Object.fromEntries(names.map((name) => [name, () => texts.get(name)!])));
