import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import type { Cause } from "../../../../cli/shared/health/causes";
import type { Status } from "../../../../cli/shared/health/status";
import type { Plan } from "../../../../components/plan/plan";
import { ensureHostImages } from "../../../../lab/build/artefacts";
import { containerName, listHosts, type HostContainer } from "../../../../lab/hosts/containers";
import { switchOn, wipeHost } from "../../../../lab/hosts/fleet";
import { powerOff, removeHost } from "../../../../lab/hosts/machine";
import { podman } from "../../../../lab/hosts/podman";
import { machineOf, readMachines } from "../../../../lab/machines";
import { lines } from "../../../../lab/output";
import { clusterStatus, maintenance } from "../../../../lab/pulumi";
import { readStack, type WantedHost } from "../../../../lab/stack";
import { lockHolders } from "../../../../lab/state";
import type { Inhabitants } from "../applications/inhabitants";
import type { Outage } from "../applications/podHistory";
import { membersIn } from "../cluster/etcd";
import { etcdctlInPod } from "../cluster/stackedEtcd";
import { eventually } from "../eventually";
import { damages } from "../faults/damage";
import { killPulumi, pressCtrlC } from "../faults/interruption";
import { whileHostsReboot } from "../faults/maintenance";
import { repair, statusOf } from "../faults/repair";
import { createSnapshot, restoring } from "../restore/backup";
import { runPulumi } from "../suite/pulumiRun";
import type { Edit } from "../suite/stackFile";
import type { Suite } from "../suite/suite";
import type { Writer } from "../writes/writer";
import type { Write } from "../writes/writes";
import type { Hit, Interruption } from "./draw";
import { hostLookIn, lookScript, objectsIn, type Look, type Objects } from "./look";
import { stepBegunIn, type Run } from "./run";
import type { Site } from "./site";
import { editFor, withRole, type Member, type Wish } from "./wish";

/** Where a restore finds its snapshot on a host. */
const snapshotOnHost = "/root/operator.db";

const lastPart = (address: string): number => Number(address.split(".").at(-1));

/** The lab's hosts of a suite. */
export class LabSite implements Site {
  private runs = 0;

  /**
   * @param folder for the output of each run, and for the snapshots. It is emptied.
   * @param always what every stack file of the story has.
   */
  constructor(
    private readonly suite: Suite,
    private readonly writer: Writer,
    private readonly inhabitants: Inhabitants,
    private readonly folder: string,
    private readonly always: Edit,
  ) {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true, mode: 0o700 });
  }

  now(): number {
    return Date.now();
  }

  async install(member: Member): Promise<void> {
    const { lab } = this.suite;
    const old = (await this.containers()).get(member.at);
    if (old !== undefined) await removeHost(old);
    const host = this.wanted(member);
    const images = await ensureHostImages([host], lines());
    await wipeHost(lab, readStack(lab), host, { images }, () => undefined);
  }

  async machines(): Promise<ReadonlyMap<number, string>> {
    return new Map([...(await this.containers())].map(([at, { host }]) => [at, host]));
  }

  async switchOff(at: number): Promise<void> {
    await powerOff(await this.container(at));
  }

  async switchOn(member: Member): Promise<void> {
    const found = await this.container(member.at);
    await switchOn(readStack(this.suite.lab), this.wanted(member), found, { egress: false });
    // An API server whose etcd member was removed meanwhile never becomes ready. The checks after the next run judge that.
    const ready = "curl -skfm 3 https://127.0.0.1:6443/readyz";
    const wait = `timeout 60 bash -c 'until ${ready}; do sleep 2; done'`;
    await this.suite.onHost(
      found.host,
      `[[ ! -f /etc/kubernetes/manifests/kube-apiserver.yaml ]] || ${wait}`,
    );
  }

  async deleteNode(name: string): Promise<void> {
    await this.kubectl(`delete node ${name}`);
  }

  async damage({ damage, member }: Hit): Promise<void> {
    await this.suite.outputOf((await this.container(member.at)).host, damages[damage].script);
  }

  async causes(hosts: readonly string[]): Promise<readonly Cause[]> {
    const deadline = Date.now() + 120_000;
    for (;;) {
      const { causes = [] } = await statusOf(this.suite);
      // A part that is just failing has not logged its error yet.
      const isNamed = (name: string): boolean =>
        causes.some(
          ({ host, code, error }) =>
            host === name && (code !== "down" || error !== null || Date.now() > deadline - 90_000),
        );
      if (hosts.every(isNamed) || Date.now() > deadline) return causes;
    }
  }

  repair(args: readonly string[]): Promise<Pick<Run, "code" | "output">> {
    return repair(this.suite, [...args, "--yes"]);
  }

  async snapshot(name: "start" | "round"): Promise<void> {
    const file = await createSnapshot(this.suite);
    const host = /Z-(.+)-r\d+\.db$/.exec(file)?.[1] ?? "";
    const { container } = await this.container(lastPart(this.suite.addressOf(host)));
    const copy = path.join(this.folder, `${name}.db`);
    await podman(["cp", `${container}:/var/lib/kubeadm-ha/snapshots/${file}`, copy]);
    chmodSync(copy, 0o600);
  }

  async write(wish: Wish): Promise<void> {
    const { suite } = this;
    const { restore } = wish;
    suite.writeStackFile((stack) => {
      this.always(stack);
      editFor(wish, (name, at) => suite.hostEntry(name, at))(stack);
      if (restore === undefined) return;
      const from = restore.from === "member" ? "member" : snapshotOnHost;
      // The namespace makes the reason new when a seed runs twice on one cluster.
      const reason = `round ${restore.round} of ${this.writer.namespace}`;
      restoring({ from, host: restore.host, reason, evenIfHealthy: true })(stack);
    });
    const member = wish.members.find(({ name }) => name === restore?.host);
    if (restore === undefined || member === undefined || restore.from === "member") return;
    const { host, state } = await this.container(member.at);
    const target = `${containerName(suite.lab.stack, host)}:${snapshotOnHost}`;
    const copy = path.join(this.folder, `${restore.from}.db`);
    if (state === "running") await podman(["cp", copy, target]);
  }

  async up(replace: readonly string[], interruption?: Interruption): Promise<Run> {
    const { lab } = this.suite;
    const file = path.join(this.folder, `run-${++this.runs}`);
    const seen = { steps: new Set<string>(), interrupted: false };
    let timer: NodeJS.Timeout | undefined;
    const interrupt = (): void => {
      // The lock names the Pulumi that this run has started.
      for (const engine of lockHolders(lab).filter((pid) => existsSync(`/proc/${pid}`))) {
        (interruption?.by === "kill -9" ? killPulumi : pressCtrlC)(engine);
        seen.interrupted = true;
      }
    };
    writeFileSync(`${file}.yaml`, readFileSync(lab.stackFile));
    const onLine = (line: string): void => {
      writeFileSync(`${file}.log`, `${line}\n`, { flag: "a" });
      const step = stepBegunIn(line);
      if (step !== undefined) seen.steps.add(step);
      if (seen.steps.size !== interruption?.steps) return;
      timer ??= setTimeout(interrupt, interruption.seconds * 1000);
    };
    const flags = replace.flatMap((pattern) => ["--replace", pattern]);
    const { code, stdout, stderr } = await runPulumi(
      lab,
      ["up", "--yes", "--skip-preview", ...flags],
      { env: { KUBEADM_HA_PLAN_FILE: `${file}.plan` }, onLine },
    ).finally(() => clearTimeout(timer));
    const { interrupted } = seen;
    if (interrupted && interruption?.by === "kill -9") await runPulumi(lab, ["cancel", "--yes"]);
    const [line] = existsSync(`${file}.plan`)
      ? readFileSync(`${file}.plan`, "utf8").split("\n")
      : [];
    const plan = line === undefined ? undefined : (JSON.parse(line) as Plan);
    return { code, output: `${stdout}${stderr}`, plan, interrupted };
  }

  async maintain(name: string): Promise<Pick<Run, "code" | "output">> {
    const { code, stdout, stderr } = await whileHostsReboot(this.suite, () =>
      maintenance(this.suite.lab, ["--reboot", "always", name], {}),
    );
    const output = `${stdout}${stderr}`;
    writeFileSync(path.join(this.folder, `maintenance-after-run-${this.runs}.log`), output);
    return { code, output };
  }

  outages(since: number): readonly Outage[] {
    const { inhabitants } = this;
    writeFileSync(path.join(this.folder, "pods.log"), inhabitants.watcher.history.toString());
    return inhabitants.outages(since);
  }

  inhabitantProblems(): Promise<readonly string[]> {
    return this.inhabitants.problems(240);
  }

  async look(): Promise<Look> {
    const looks = (await this.running()).map(async ({ address, host }) => {
      const text = await this.suite.outputOf(host, lookScript);
      return [lastPart(address), hostLookIn(text)] as const;
    });
    return Object.fromEntries(await Promise.all(looks));
  }

  async objects(): Promise<Objects> {
    return objectsIn(await this.kubectl("-n default get nodes,configmaps -o json"));
  }

  async patiently(check: () => Promise<readonly string[]>): Promise<readonly string[]> {
    const deadline = Date.now() + 45_000;
    for (;;) {
      const findings = await check().catch((error: unknown) => [String(error)]);
      if (findings.length === 0 || Date.now() > deadline) return findings;
      await new Promise((resolve) => setTimeout(resolve, 3000));
    }
  }

  async problems(wish: Wish, probes: boolean): Promise<readonly string[]> {
    const args = ["--json", "--wait", "4m", ...(probes ? ["--probe"] : [])];
    const { code, stdout, stderr } = await clusterStatus(this.suite.lab, args);
    if (code > 2) return [`kubeadm-ha status has failed: ${stderr}`];
    const { state, problems } = JSON.parse(stdout) as Status;
    // A host in maintenance that is no worker costs redundancy, and must cause no other problem.
    const lacksHost = wish.members.some(
      ({ role, maintenance }) => maintenance && role !== "worker",
    );
    if (problems.some(({ name }) => name !== "RedundancyLost" || !lacksHost)) {
      return [`status: ${state}`, ...problems.map(({ name, text }) => `status: ${name}: ${text}`)];
    }
    const wanted = withRole(wish, "controlPlane").map(({ name }) => name);
    return this.patiently(async () => {
      const members = membersIn(await this.kubectl(etcdctlInPod(wanted[0] ?? "", "member list")));
      const names = members.map(({ name, learner }) => (learner ? `${name} (learner)` : name));
      const isRight = names.toSorted().join() === wanted.toSorted().join();
      return isRight ? [] : [`etcd has the members ${names.join(", ")}`];
    });
  }

  writes(): Promise<readonly Write[]> {
    return this.writer.writes();
  }

  steady(): Promise<void> {
    return this.writer.steady(Date.now(), 10);
  }

  async stored(): Promise<ReadonlySet<string>> {
    // kubectl would take many seconds to decode ten thousands of objects.
    const list = `get --raw /api/v1/namespaces/${this.writer.namespace}/configmaps`;
    const text = await this.kubectl(list);
    return new Set([...text.matchAll(/"key":"(w-\d+)"/g)].map(([, key = ""]) => key));
  }

  /** Removes the client with its keys, the inhabitants, and the machines that the stack file does not have. */
  async tidy(): Promise<void> {
    await this.writer.remove();
    await this.kubectl(`delete namespace ${this.writer.namespace} --wait=false`);
    await this.inhabitants.remove();
    await this.suite.removeSurplus();
  }

  /** Runs kubectl on the first control plane on which it works. */
  private kubectl(args: string): Promise<string> {
    return eventually(20, async () => {
      const errors: string[] = [];
      for (const { host } of await this.running()) {
        if (!host.startsWith("cp")) continue;
        const text = await this.suite
          .kubectl(args, { on: host })
          .catch((error: unknown) => void errors.push(String(error).slice(0, 500)));
        if (text !== undefined) return text;
      }
      throw new Error(`kubectl works on no control plane:\n${errors.join("\n")}`);
    });
  }

  private async containers(): Promise<ReadonlyMap<number, HostContainer>> {
    const own = (await listHosts()).filter(({ stack }) => stack === this.suite.lab.stack);
    return new Map(own.map((one) => [lastPart(one.address), one]));
  }

  private async running(): Promise<readonly HostContainer[]> {
    return [...(await this.containers()).values()].filter(({ state }) => state === "running");
  }

  private async container(at: number): Promise<HostContainer> {
    const found = (await this.containers()).get(at);
    if (found === undefined) throw new Error(`no machine has an address that ends with ${at}`);
    return found;
  }

  /** A member's machine, which the stack file need not have. */
  private wanted({ machine: name, at, role }: Member): WantedHost {
    const { address, ssh } = this.suite.hostEntry(name, at);
    return {
      name,
      address,
      port: ssh.port,
      role,
      ...machineOf(name, readMachines(this.suite.lab)),
    };
  }
}
