import type { Outage } from "../../e2e/support/applications/podHistory";
import { damages, type DamageName } from "../../e2e/support/faults/damage";
import { drawRound, type Hit, type Interruption } from "../../e2e/support/operator/draw";
import { Log } from "../../e2e/support/operator/log";
import type { Look, Objects } from "../../e2e/support/operator/look";
import { Operator } from "../../e2e/support/operator/operator";
import type { Run } from "../../e2e/support/operator/run";
import type { Site } from "../../e2e/support/operator/site";
import {
  badSettings,
  home,
  interruptible,
  isSame,
  withRole,
  type Member,
  type Wish,
} from "../../e2e/support/operator/wish";

/** A product that keeps all promises, unless it is told to keep the settings that leave the file. */
class Model implements Site {
  applied = home;
  file = home;
  readonly installed = new Map(home.members.map(({ at, machine }) => [at, machine]));
  readonly off = new Set<number>();
  readonly withoutNode = new Set<string>();
  readonly damaged = new Map<string, DamageName>();

  constructor(private readonly keepsSettings = false) {}

  now = () => 0;
  machines = async () => this.installed;
  switchOff = async (at: number) => void this.off.add(at);
  switchOn = async ({ at }: Member) => void this.off.delete(at);
  deleteNode = async (name: string) => void this.withoutNode.add(name);
  snapshot = async () => undefined;
  write = async (wish: Wish) => void (this.file = wish);
  patiently = (check: () => Promise<readonly string[]>) => check();
  writes = async () => [];
  steady = async () => undefined;
  maintain = async () => ({ code: 0, output: "" });
  outages = (): Outage[] => [];
  inhabitantProblems = async () => [];
  stored = async () => new Set<string>();
  problems = async () =>
    [...this.off, ...this.withoutNode, ...this.damaged.keys()].map((one) => `${one} does not work`);
  damage = async ({ damage, member }: Hit) => void this.damaged.set(member.name, damage);
  causes = async () =>
    [...this.damaged].map(([host, damage]) => ({
      ...{ host, ...damages[damage].cause, text: damages[damage].text },
      command: `kubeadm-ha repair ${host} --stack x`,
    }));
  repair = async ([host = ""]: readonly string[]) => {
    this.damaged.delete(host);
    this.withoutNode.delete(host);
    return { code: 0, output: "" };
  };

  async install({ at, machine }: Member): Promise<void> {
    this.installed.set(at, machine);
    this.off.delete(at);
  }

  async up(replace: readonly string[], interruption?: Interruption): Promise<Run> {
    const { file } = this;
    const plan = { cluster: "x", actions: [], needsApproval: [], warnings: [], refusals: [] };
    const run = { code: 1, plan, interrupted: false };
    const fail = (fix: string): Run => ({
      ...run,
      output: `Diagnostics:\nerror: it fails\nfix: ${fix}`,
    });
    if (withRole(file, "controlPlane").length % 2 === 0)
      return { ...run, plan: undefined, output: "nothing was changed" };
    if (interruption) return { ...run, output: "", interrupted: true };
    if (file.members.some(({ name, machine }) => name !== machine)) return fail("erase the host");
    if (file.members.some((one) => this.off.has(one.at) && !one.maintenance)) {
      return fail("check that it is up, or set `maintenance: true`");
    }
    if (badSettings(file).length > 0) return fail("correct the stack file");
    const joins = [...this.withoutNode].filter(
      (name) =>
        (name.startsWith("cp") && replace.includes(`**Command::*-${name}-*`)) ||
        !file.members.some((one) => one.name === name),
    );
    for (const name of joins) this.withoutNode.delete(name);
    this.applied = {
      ...file,
      settings: { ...(this.keepsSettings && this.applied.settings), ...file.settings },
    };
    const output = joins
      .map((name) => `command:remote:Command cluster-${name}-join updating`)
      .join("\n");
    return { ...run, code: 0, output };
  }

  async look(): Promise<Look> {
    const { members, settings } = this.applied;
    const values = {
      "kube-apiserver --event-ttl": settings["API server"],
      "kube-apiserver --profiling": settings["profile"] && "false",
      "kube-scheduler --leader-elect-retry-period": settings["scheduler"],
      "kube-controller-manager --concurrent-deployment-syncs": settings["controller manager"],
      stream_idle_timeout: settings["containerd"],
      configSyncPeriod: settings["kube-proxy"] ?? "15m0s",
    } as Record<string, string>;
    return Object.fromEntries(members.map(({ at }) => [at, { lives: {}, values }]));
  }

  async objects(): Promise<Objects> {
    const { members, settings } = this.applied;
    const nodes = members
      .filter(({ name }) => !this.withoutNode.has(name))
      .map(({ name, rack }) => [name, { rack, maxPods: settings["kubelet"] ?? "110" }] as const);
    const addons = { notes: settings["add-on notes"], prices: settings["add-on prices"] };
    return { nodes: Object.fromEntries(nodes), addons: addons as Record<string, string> };
  }
}

async function play(seed: number, site: Model): Promise<Log> {
  const log = new Log(String(seed), () => undefined);
  await new Operator(site, log)
    .play(String(seed), (round) => round <= 10)
    .catch((error: unknown) => log.find([String(error)]));
  return log;
}

it("a product that keeps its promises gets no finding, and each story ends as it began", async () => {
  for (let seed = 0; seed < 150; seed++) {
    const site = new Model();
    const log = await play(seed, site);
    expect(log.findings.length === 0 ? "" : log.end()).toBe("");
    expect([isSame(site.applied, home), isSame(site.file, home), site.off.size]).toEqual([
      true,
      true,
      0,
    ]);
    for (const { at, name } of home.members) expect(site.installed.get(at)).toBe(name);
  }
});

it.each([
  ["names no cause", { causes: async () => [] }, /status does not name the cause on/],
  [
    "does not repair",
    {
      async repair(this: Model, [host = ""]: readonly string[]) {
        // Only the damage stays.
        this.withoutNode.delete(host);
        return { code: 1, output: "" };
      },
    },
    /the repair of \w+ has failed/,
  ],
])("a product that %s gets a finding", async (_, fault, finding) => {
  const log = await play(1, Object.assign(new Model(), fault));
  expect(log.findings.join("\n")).toMatch(finding);
});

it("an application that blocks is allowed to pause, but only until the end of its round", async () => {
  const site = new Model();
  const up = site.up.bind(site);
  site.up = async (...args) => {
    const { file, applied } = site;
    const disturbs = file.settings["kubelet"] !== applied.settings["kubelet"];
    if (!disturbs || interruptible(file).length > 0) return up(...args);
    const plan = { cluster: "x", actions: [], needsApproval: [], warnings: [], refusals: [] };
    const output = "Diagnostics:\nerror: no\nfix: set kubernetes.rollout.mayInterrupt: [a/shop]";
    return { code: 1, plan, interrupted: false, output };
  };
  const seed = Array.from({ length: 999 }, (_, i) => String(i)).find((one) => {
    const { edits, way, reverts, ...round } = drawRound(one, 1, home);
    const isPlain = way === "fix" && !reverts && !round.down && !round.deletedNode;
    return isPlain && !round.interruption && /^kubelet: unset → 1\d0$/.test(edits.join());
  });
  const log = new Log("", () => undefined);
  await new Operator(site, log).play(seed ?? "", (round) => round === 1);
  expect(log.end()).toMatch(/the fix: interrupt a\/shop[^]*all hosts back at work[^]*the end/);
  expect([log.findings, isSame(site.applied, home)]).toEqual([[], true]);
});

it("an outage is found in a run and in a maintenance, but not while a host is down", async () => {
  const found = async (when: (site: Model, isMaintenance: boolean) => boolean) => {
    const site = new Model();
    const [up, outages] = [site.up.bind(site), [] as Outage[]];
    const work = (isMaintenance: boolean): void => {
      if (when(site, isMaintenance)) outages.push({ application: "a/shop", from: 0, until: 1 });
    };
    site.outages = () => outages.splice(0);
    site.up = (...args) => (work(false), up(...args));
    site.maintain = async () => (work(true), { code: 0, output: "" });
    const log = await play(1, site);
    expect(log.end()).toMatch(
      / is down[^]*kubeadm-ha maintenance|kubeadm-ha maintenance[^]* is down/,
    );
    return log.findings.join();
  };
  expect(await found((_, isMaintenance) => !isMaintenance)).toContain("a/shop had no Ready pod");
  expect(await found((_, isMaintenance) => isMaintenance)).toContain("a/shop had no Ready pod");
  expect(await found(({ off }) => off.size > 0)).toBe("");
});

it("a setting that stays after it has left the file is found, with the seed and the steps", async () => {
  const log = await play(1, new Model(true));
  expect(log.end()).toMatch(/^seed 1, round 1: [^]*run 1: the edits[^]*FINDING in .* instead of /);
});
