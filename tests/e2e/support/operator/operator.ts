import type { Action } from "../../../../components/plan/plan";
import { diagnostics } from "../../../../lab/pulumiOutput";
import { damages } from "../faults/damage";
import { hostIn } from "../faults/repair";
import { balancer } from "../suite/stackedCluster";
import { drawRound, faultsOf, type Interruption, type Round } from "./draw";
import {
  judgeGap,
  judgeOutages,
  judgeOutcome,
  judgeRestarts,
  judgeSettings,
  judgeWrites,
  takesApiAway,
  type Rewind,
} from "./judge";
import type { Log } from "./log";
import { allStepsOf, decide, replacePatternsIn, type Move, type Try } from "./moves";
import { adviceOf, outcomeOf, stepsOf, type Run } from "./run";
import type { Site } from "./site";
import {
  badSettings,
  balancerAt,
  home,
  isSame,
  towardsHome,
  withInterruptible,
  withoutMaintenance,
  withRole,
  type Member,
  type Wish,
} from "./wish";

/** How many runs may be needed for a green one. Two faults, a bad value and an application that blocks each take one. */
const mostRuns = 9;

/** What has happened since the last green run. */
interface Unfinished {
  /** The files of the runs that were not refused. */
  readonly wishes: Wish[];
  /** The actions of an interrupted run. */
  readonly lingering: Action[];
  /** The addresses of members whose machines were erased. */
  readonly erased: Set<number>;
  isIrreversible: boolean;
  apiMayBeAway: boolean;
  majorityWasLost: boolean;
}

const nothingUnfinished = (): Unfinished => ({
  ...{ wishes: [], lingering: [], erased: new Set() },
  ...{ isIrreversible: false, apiMayBeAway: false, majorityWasLost: false },
});

/** Plays the rounds of a story on a cluster that has the file {@link home}, and judges each run. */
export class Operator {
  /** The file of the last green run, without its restore. */
  private settled = home;
  private unfinished = nothingUnfinished();
  private lastRunIsGreen = true;
  private runs = 0;
  /** The host that is switched off. */
  private down: Member | undefined;
  /** The member whose Node was deleted, until its join has run again. */
  private deletedNode: Member | undefined;
  /** The addresses of the hosts that a fault has hit in this round. */
  private readonly disturbed = new Set<number>();
  /** When each snapshot was begun and finished. */
  private readonly snapshots = new Map<string, readonly [number, number]>();
  /** The restore of this round, and when its first run began. */
  private rewind: Rewind | undefined;
  private restoreBegan: number | undefined;
  /** Keys whose loss was already judged. */
  private readonly missing = new Set<string>();
  /** Up to this time the client's gaps are judged. */
  private watchedUntil = 0;
  /** Up to this time the inhabitants' outages are judged. */
  private inhabitedUntil = 0;

  constructor(
    private readonly site: Site,
    private readonly log: Log,
  ) {}

  /**
   * Plays rounds, and then returns to the first file.
   *
   * @param goesOn whether a round with this number is played.
   * @throws if the cluster cannot be made to work again. Other findings are only in the log.
   */
  async play(seed: string, goesOn: (round: number) => boolean): Promise<void> {
    await this.snapshot("start");
    this.watchedUntil = this.site.now();
    this.inhabitedUntil = this.site.now();
    for (let number = 1; goesOn(number); number++) {
      await this.round(`round ${number}`, drawRound(seed, number, this.settled));
    }
    while (!isSame(this.settled, home) || !this.lastRunIsGreen) {
      const wish = towardsHome(this.settled);
      const edits = [isSame(wish, home) ? "the first file" : "a step towards the first file"];
      await this.round("the end", { edits, wish, reinstalled: [], way: "fix", reverts: false });
      if (!isSame(this.settled, wish) || !this.lastRunIsGreen) {
        throw new Error("the cluster did not return to the first file");
      }
    }
  }

  private async round(place: string, round: Round): Promise<void> {
    const { site, log } = this;
    const [begin, former] = [site.now(), this.settled];
    log.begin(place, round.edits.join("; "));
    for (const fault of faultsOf(round)) log.say(`fault: ${fault}`);
    await this.suffer(round);
    await this.prepare(round);
    await this.reach({ why: "the edits", wish: round.wish, replace: [] }, round);

    // Each round ends with all hosts at work and all applications protected, and one run both mends and reverts.
    await this.switchOn();
    const wish = round.reverts ? former : withInterruptible(withoutMaintenance(this.settled), []);
    const rejoining = wish.members.filter(({ name }) => name === this.deletedNode?.name);
    // Steps that only run again have no join credential for a worker, so a worker needs a repair.
    const repairs = rejoining.flatMap(({ name, role }) => (role === "worker" ? name : []));
    const replace = rejoining.flatMap(({ name, role }) =>
      role === "worker" ? [] : allStepsOf(name),
    );
    if (rejoining.length > 0 || !isSame(wish, this.settled)) {
      if (this.disturbed.size === 0 && isSame(withoutMaintenance(this.settled), this.settled)) {
        await this.expectWorking(former);
      }
      const why = round.reverts ? "the revert" : "all hosts back at work";
      await this.reach({ why, wish, replace, repairs }, { way: "fix" });
    }
    await this.expectWorking(former);
    this.deletedNode = undefined;
    this.disturbed.clear();
    await this.reboot(round.rebooted);
    log.say(`${place} took ${this.secondsSince(begin)} s`);
  }

  /** Reboots a node with `kubeadm-ha maintenance`, if the API and the webhook have another node. */
  private async reboot(drawn: Member | undefined): Promise<void> {
    const { site, log, settled } = this;
    const member = settled.members.find(({ name }) => name === drawn?.name);
    const isNeeded = member?.role === "controlPlane" && withRole(settled, member.role).length === 1;
    if (member === undefined || isNeeded || !this.lastRunIsGreen) return;
    log.say(`kubeadm-ha maintenance --reboot always ${member.name}`);
    const { code, output } = await site.maintain(member.name);
    log.say(output.trimEnd().slice(-1500).replace(/^/gm, "    "));
    const isRefused = /no pod there was touched[^]*--may-interrupt /.test(output);
    if (code !== 0 && isRefused) log.note(["the maintenance was refused without a fault"]);
    else if (code !== 0) log.find([`the maintenance of ${member.name} has failed`]);
    this.watchInhabitants([settled], output);
    await this.expectWorking(settled);
  }

  /** Does the damage of a round, and follows what `kubeadm-ha status` prints. The edits must not reach the cluster meanwhile. */
  private async suffer({ hits = [], wish, reinstalled }: Round): Promise<void> {
    const { site, log, settled } = this;
    // After a refused run, status stays degraded.
    if (hits.length === 0 || !this.lastRunIsGreen) return;
    // An edit of the members would change which hosts status asks.
    const pending = reinstalled.length === 0 ? { ...settled, settings: wish.settings } : settled;
    await site.write(badSettings(pending).length === 0 ? pending : settled);
    for (const hit of hits) {
      await site.damage(hit);
      this.disturbed.add(hit.member.at);
    }
    const causes = await site.causes(hits.map(({ member }) => member.name));
    for (const { host, text } of causes) log.say(`status: ${host}: ${text}`);
    for (const { damage, member } of hits) {
      const { part, code } = causes.find(({ host }) => host === member.name) ?? {};
      const wanted = damages[damage].cause;
      if (part !== wanted.part || code !== wanted.code)
        log.find([`status does not name the cause on ${member.name}: ${damages[damage].text}`]);
    }
    for (const [i, { command }] of causes.entries()) {
      if (command === null) continue;
      const host = hostIn(command);
      const { code, output } = await this.repair([host]);
      // The smoke test may fail as long as another host is damaged.
      const hasHelped = code === 0 || (i < causes.length - 1 && output.includes("works again"));
      if (!hasHelped) log.find([`the repair of ${host} has failed`]);
    }
    await site.write(settled);
    await this.expectWorking(settled);
    this.disturbed.clear();
  }

  private async repair(args: readonly string[]): Promise<Pick<Run, "code" | "output">> {
    const { site, log } = this;
    const begin = site.now();
    log.say(`kubeadm-ha repair ${args.join(" ")}`);
    const result = await site.repair(args);
    const lines = result.output.split("\n").filter((line) => line !== "" && !line.includes("…"));
    log.say(lines.join("\n").slice(-2000).replace(/^/gm, "    "));
    log.say(`  ended with ${result.code} after ${this.secondsSince(begin)} s`);
    return result;
  }

  /** Runs the repairs that a fix has asked for. @returns the patterns of the steps that they leave to Pulumi. */
  private async repairBefore({ repairs = [] }: Move): Promise<readonly string[]> {
    const patterns: string[] = [];
    for (const line of repairs) {
      const args = line.split(" ");
      const { code, output } = await this.repair(args);
      if (code === 0 && args[0] === this.deletedNode?.name) this.deletedNode = undefined;
      patterns.push(...replacePatternsIn(output));
    }
    return patterns;
  }

  /** Does all that comes before the first run of a round. */
  private async prepare({ wish, reinstalled, deletedNode, down }: Round): Promise<void> {
    if (wish.restore?.from === "round") await this.snapshot("round");
    if (deletedNode !== undefined) {
      await this.site.deleteNode(deletedNode.name);
      this.deletedNode = deletedNode;
      this.disturbed.add(deletedNode.at);
    }
    for (const member of reinstalled) await this.install(member);
    await this.provide(wish);
    // The snapshot must reach its host while that is up.
    await this.site.write(wish);
    if (down !== undefined) {
      await this.site.switchOff(down.at);
      this.down = down;
      this.disturbed.add(down.at);
    }
  }

  /** Runs Pulumi until a run is green, or until a refusal has left all as it was. */
  private async reach(first: Move, round: Pick<Round, "way" | "interruption">): Promise<void> {
    const tries: [Try, ...Try[]] = [await this.run(first, round.interruption)];
    while (!this.lastRunIsGreen) {
      const { move, findings, notes } = decide(tries, {
        former: this.settled,
        restore: first.wish.restore,
        way: round.way,
        down: this.down?.at,
        hasDeletedNode: this.deletedNode !== undefined,
        isIrreversible: this.unfinished.isIrreversible,
      });
      this.log.find(findings);
      this.log.note(notes);
      if (move === undefined || tries.length === mostRuns) {
        throw new Error("neither a printed fix nor the former file has made a run green");
      }
      const isUntouched = this.unfinished.wishes.length === 0 && this.disturbed.size === 0;
      if (isUntouched && isSame(move.wish, this.settled)) {
        this.log.say("the former file is back, and needs no run");
        return this.site.write(this.settled);
      }
      tries.push(await this.run(move));
    }
  }

  /** Runs Pulumi once, and judges the run. */
  private async run(move: Move, interruption?: Interruption): Promise<Try> {
    const { site, log, unfinished } = this;
    const { wish, replace } = move;
    log.say(
      `run ${++this.runs}: ${move.why}${replace.map((one) => ` --replace '${one}'`).join("")}`,
    );
    await this.provide(wish);
    this.noteLostMajority();
    if (move.switchesOn === true) await this.switchOn();
    await site.write(wish);
    const left = await this.repairBefore(move);
    const before = await site.look();
    const begin = site.now();
    const run = await site.up([...replace, ...left], interruption);
    const outcome = outcomeOf(run);
    this.describe(run, begin);
    this.lastRunIsGreen = outcome === "green";
    log.find(judgeOutcome(run, wish));

    const actions = outcome === "refused" ? [] : (run.plan?.actions ?? []);
    if (outcome !== "refused") this.noteBegun(wish, run, begin);
    if (outcome === "green") {
      if (badSettings(wish).length > 0) throw new Error("the cluster may have a bad value");
      // A run that needs no API can be green while the faults still keep etcd from its majority.
      if (unfinished.majorityWasLost && wish.restore === undefined) await this.switchOn();
      await site.steady();
      log.find(await this.settingsFindings(wish));
    }
    const files = [this.settled, ...unfinished.wishes];
    const stays = ({ name, at }: Member): boolean =>
      !this.disturbed.has(at) && files.every((one) => one.members.some((m) => m.name === name));
    const controlPlanes = files.flatMap((one) => withRole(one, "controlPlane"));
    log.find(
      judgeRestarts({
        ...{ before, after: await site.look(), actions, isGreen: outcome === "green" },
        hosts: [{ name: balancer, at: balancerAt }, ...this.settled.members.filter(stays)],
        lingering: unfinished.lingering,
        etcdWasShaken: !controlPlanes.every(stays),
        majorityWasLost: unfinished.majorityWasLost,
      }),
    );
    await this.watchApi();
    this.watchInhabitants(files, run.output);
    if (outcome === "interrupted") unfinished.lingering.push(...actions);
    if (outcome === "green") {
      this.settled = { members: wish.members, settings: wish.settings };
      this.unfinished = nothingUnfinished();
    }
    return { move, outcome, advice: adviceOf(run) };
  }

  private describe(run: Run, begin: number): void {
    const outcome = outcomeOf(run);
    const { log } = this;
    for (const { text } of run.plan?.actions ?? []) log.say(`  plan: ${text}`);
    for (const { problem } of run.plan?.warnings ?? []) log.say(`  warning: ${problem}`);
    log.say(`  ${outcome} after ${this.secondsSince(begin)} s and ${stepsOf(run).length} steps`);
    if (outcome === "green" || outcome === "interrupted") return;
    const advice = adviceOf(run).map(({ problem, fix }) => `${problem}\n  fix: ${fix}`);
    const text = advice.join("\n") || diagnostics(run.output) || run.output;
    log.say(text.slice(-1500).replace(/^/gm, "    "));
  }

  /** Remembers what a run that was not refused may have done. */
  private noteBegun(wish: Wish, run: Run, begin: number): void {
    const { unfinished } = this;
    const isGreen = outcomeOf(run) === "green";
    const kinds = run.plan?.actions.map(({ kind }) => kind) ?? [];
    unfinished.wishes.push(wish);
    unfinished.apiMayBeAway ||= takesApiAway(run.plan);
    unfinished.isIrreversible ||= kinds.includes("restore") || kinds.includes("erase");
    if (isGreen && stepsOf(run).includes(`${this.deletedNode?.name ?? ""}-join`)) {
      this.deletedNode = undefined;
    }
    if (wish.restore === undefined) return;
    const snapshot = this.snapshots.get(wish.restore.from);
    // Only the first run is sure to come before the restore.
    const first = (this.restoreBegan ??= begin);
    this.rewind = {
      keepsUntil: snapshot?.[0] ?? first,
      ...(isGreen && snapshot && { undoes: [snapshot[1], first] }),
    };
  }

  private noteLostMajority(): void {
    const { unfinished, down } = this;
    const members = withRole(this.settled, "controlPlane");
    const failed = members.filter(({ at }) => at === down?.at || unfinished.erased.has(at));
    if (failed.length * 2 < members.length) return;
    unfinished.majorityWasLost = true;
    unfinished.apiMayBeAway = true;
  }

  private settingsFindings(wish: Wish): Promise<readonly string[]> {
    const { site } = this;
    const excused = [this.down, this.deletedNode].flatMap((one) => one?.at ?? []);
    return site.patiently(async () =>
      judgeSettings(wish, await site.look(), await site.objects(), excused),
    );
  }

  private async watchApi(): Promise<void> {
    const [from, to] = [this.watchedUntil, this.site.now()];
    this.watchedUntil = to;
    if (!this.unfinished.apiMayBeAway) this.log.find(judgeGap(await this.site.writes(), from, to));
  }

  /** Faults and restores are the exceptions, until the end of their round. */
  private watchInhabitants(files: readonly Wish[], output = ""): void {
    const outages = this.site.outages(this.inhabitedUntil);
    this.inhabitedUntil = this.site.now();
    if (this.disturbed.size > 0 || this.rewind !== undefined) return;
    const { findings, notes } = judgeOutages(outages, files, output);
    this.log.find(findings);
    this.log.note(notes);
  }

  /** Judges the cluster while no fault is left. @param former the file before the round. @throws if the cluster does not work. */
  private async expectWorking(former: Wish): Promise<void> {
    const { site, log, settled } = this;
    // After a refusal nothing has changed, and status would only report that run.
    if (this.lastRunIsGreen) {
      const names = ({ members }: Wish): string => members.map(({ name }) => name).join();
      const hasFault = this.disturbed.size > 0;
      const probes = hasFault || this.rewind !== undefined || names(former) !== names(settled);
      const problems = await site.problems(settled, probes);
      log.find(problems);
      if (problems.length > 0) throw new Error("the cluster does not work after a green run");
      // A host that was down has not been judged yet.
      if (hasFault) log.find(await this.settingsFindings(settled));
    }
    log.find(await site.inhabitantProblems());
    this.watchInhabitants([settled]);
    await this.watchApi();
    const writes = (await site.writes()).filter(({ key }) => !this.missing.has(key));
    const { findings, missing } = judgeWrites(writes, await site.stored(), this.rewind);
    log.find(findings);
    for (const key of missing) this.missing.add(key);
    this.rewind = undefined;
    this.restoreBegan = undefined;
  }

  /** Installs the machines that a file needs. */
  private async provide(wish: Wish): Promise<void> {
    const machines = await this.site.machines();
    for (const member of wish.members) {
      if (machines.get(member.at) !== member.machine) await this.install(member);
    }
  }

  private async install(member: Member): Promise<void> {
    await this.site.install(member);
    if (this.down?.at === member.at) this.down = undefined;
    const files = [this.settled, ...this.unfinished.wishes];
    if (!files.some(({ members }) => members.some(({ at }) => at === member.at))) return;
    this.disturbed.add(member.at);
    this.unfinished.erased.add(member.at);
  }

  private async switchOn(): Promise<void> {
    const { down } = this;
    if (down === undefined) return;
    this.log.say(`${down.name} is switched on`);
    const machine = (await this.site.machines()).get(down.at) ?? down.machine;
    await this.site.switchOn({ ...down, machine });
    this.down = undefined;
  }

  private async snapshot(name: "start" | "round"): Promise<void> {
    const begin = this.site.now();
    await this.site.snapshot(name);
    this.snapshots.set(name, [begin, this.site.now()]);
  }

  private secondsSince(begin: number): string {
    return ((this.site.now() - begin) / 1000).toFixed(0);
  }
}
