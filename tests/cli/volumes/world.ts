// The nodes' directories and the cluster's objects in memory, behind the two steps that `kubeadm-ha volumes` calls.
import { Writable } from "node:stream";

import type { PodCheck, Move } from "../../../cli/commands/volumes/claims";
import { createCommand } from "../../../cli/commands/volumes/command";
import type { Place, Size } from "../../../cli/commands/volumes/directories";
import type { PersistentVolume } from "../../../cli/commands/volumes/volume";
import type { StepStream } from "../../../cli/shared/hosts/stackHosts";
import { Failure } from "../../../config/common/failure";
import { localPathProvisioner } from "../../../config/constants/builtInAddons";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

let current: World;
jest.mock("../../../cli/shared/project/stack", () => ({
  readStack: () => Promise.resolve({ settings: { spec: current.spec } }),
}));
jest.mock("../../../cli/shared/hosts/stackHosts", () => ({
  StackHosts: function () {
    return current;
  },
}));
jest.mock("../../../cli/shared/terminal/print", () => {
  const print = (...lines: string[]) => (current.printed += `${lines.join("\n")}\n`);
  return { print, write: print, warn: print, note: () => undefined };
});

export const gib = 1024 ** 3;
const directory = "/srv/volumes";
const spec = {
  ...specOf(stackFile({ workers: 3 }, { localStorage: { directory } })),
  name: "prod",
};

/** `data` counts the writes that a directory has. It is -1 in a partial copy. */
interface Directory {
  readonly claim: string;
  readonly path: string;
  readonly node: string;
  copy: string;
  data: number;
}

/** What a snapshot of etcd has. The UID of a claim is its name. */
export interface Objects {
  readonly volumes: readonly PersistentVolume[];
  readonly claims: readonly string[];
  readonly moves: readonly Move[];
}

interface Pod {
  readonly name: string;
  readonly claims: readonly string[];
  /** Empty while the pod is Pending. */
  mounts: readonly Directory[];
}

interface Request {
  readonly claims: readonly string[];
  readonly volumes: readonly PersistentVolume[];
  readonly move: Move;
  readonly name: string;
  readonly node: string;
  readonly running: number;
}

type Values = Readonly<Partial<Record<"ACTION" | "REQUEST" | "PATHS" | "TARGET", string>>>;

/** No Failure, so that nothing catches it. */
class Killed extends Error {}

const claimOf = (text: string): string => text.split("_").at(-1) ?? "";
const nodeOf = ({ spec }: PersistentVolume): string | undefined =>
  spec.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0];

/**
 * A cluster with the workers w1 to w3, whose claims are in the namespace `shop` and are named with hexadecimal digits. At each moment of a
 * command, each pod that can start does, and each that runs writes. A moment throws if a pod could get older data than the newest.
 */
export class World {
  spec = spec;
  objects: Objects = { volumes: [], claims: [], moves: [] };
  directories: Directory[] = [];
  readonly pods: Pod[] = [];
  /** By claim: how many writes were acknowledged. */
  readonly newest = new Map<string, number>();
  /** Each state of the objects so far. */
  readonly snapshots = new Set<Objects>();
  readonly unreachable = new Set<string>();
  readonly disks: Record<string, Partial<Place["disk"]>> = {};
  size: Size = { bytes: gib, files: 10, devices: 0, mounts: 0 };
  judgement: PodCheck = { applications: [], obstacles: { w1: null, w2: null, w3: null } };
  /** What a node answers to `NODE ACTION` instead of doing it. */
  readonly answers: Record<string, string | Failure> = {};
  /** What the last command has printed, with its failure. */
  printed = "";
  /** What the last command has done, as `NODE ACTION`. */
  calls: string[] = [];
  private countdown = Infinity;
  private event = (): void => undefined;
  private isKilled = false;

  /** Adds a pod, and those of its claims that do not exist yet. */
  addPod(name: string, claims: readonly string[], node = "w1"): this {
    for (const claim of claims) if (!this.newest.has(claim)) this.addVolume(claim, node);
    this.pods.push({ name, claims, mounts: [] });
    this.live();
    return this;
  }

  addVolume(claim: string, node = "w1", more: object = {}, metadata: object = {}): this {
    const path = `${directory}/pvc-${claim}_shop_${claim}`;
    const annotations = { "pv.kubernetes.io/provisioned-by": localPathProvisioner };
    const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
    const volume = {
      metadata: { name: `pvc-${claim}`, annotations, ...metadata },
      spec: {
        claimRef: { namespace: "shop", name: claim, uid: claim },
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
        ...more,
      },
    };
    const { volumes, claims } = this.objects;
    this.change({ volumes: [...volumes, volume], claims: [...claims, claim] });
    this.directories.push({ claim, path: volume.spec.local.path, node, copy: "live", data: 0 });
    this.newest.set(claim, 0);
    return this;
  }

  /** Changes the objects, as a user or a restore of etcd does. */
  change(objects: Partial<Objects>): void {
    this.objects = { ...this.objects, ...objects };
  }

  /** Takes a node out of the stack file, with its disk. */
  lose(node: string): void {
    this.spec = { ...spec, workers: spec.workers.filter(({ name }) => name !== node) };
    this.unreachable.add(node);
    this.directories = this.directories.filter((one) => one.node !== node);
    for (const pod of this.pods) if (pod.mounts[0]?.node === node) pod.mounts = [];
  }

  /** Lets something happen at a moment of the next command. Default: the command is killed. */
  at(moment: number, event = (): void => void (this.isKilled = true)): this {
    [this.countdown, this.event] = [moment, event];
    return this;
  }

  /** Runs `kubeadm-ha volumes`. @returns the exit status. */
  async command(line: string, yes = !line.startsWith("list")): Promise<number | "killed"> {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- The mocks above are made before any world.
    current = this;
    [this.printed, this.calls] = ["", []];
    try {
      await createCommand().parseAsync([...line.split(" "), ...(yes ? ["--yes"] : [])], {
        from: "user",
      });
      return Number(process.exitCode ?? 0);
    } catch (error) {
      if (error instanceof Killed) return "killed";
      if (!(error instanceof Failure)) throw error;
      this.printed += error.message;
      return 1;
    } finally {
      [process.exitCode, this.countdown, this.isKilled] = [undefined, Infinity, false];
      this.live();
    }
  }

  /** The commands that the last command has printed, without `kubeadm-ha volumes`. */
  advice(): string[] {
    return [...this.printed.matchAll(/`[^`]*kubeadm-ha volumes ([^`]*)`/g)].map(
      ([, line = ""]) => line,
    );
  }

  /** Each directory, as `NODE CLAIM COPY`. */
  places(): string[] {
    return this.directories.map(({ node, claim, copy }) => `${node} ${claim} ${copy}`).sort();
  }

  /** The claims whose newest data a directory has. */
  kept(): string[] {
    const newest = this.directories.filter(({ claim, data }) => data === this.newest.get(claim));
    return [...new Set(newest.map(({ claim }) => claim))].sort();
  }

  lock(): Promise<void> {
    this.calls.push("lock");
    return Promise.resolve();
  }

  async run(node: string, step: string, values: Values): Promise<string> {
    await Promise.resolve();
    const { ACTION = "", REQUEST = "", PATHS = "", TARGET = "" } = values;
    const told = this.call(node, ACTION);
    if (told !== undefined) return told;
    const lines =
      step === "volume-claims"
        ? (this.onCluster(ACTION, JSON.parse(REQUEST) as Request) ?? [])
        : PATHS.split("\n").flatMap((path) => this.onNode(node, ACTION, path, TARGET) ?? []);
    return lines.map((line) => (typeof line === "string" ? line : JSON.stringify(line))).join("\n");
  }

  stream(node: string, _: string, { ACTION = "", PATHS: path = "" }: Values): StepStream {
    let failure: Failure | undefined;
    let archive = "";
    let end = (): void => undefined;
    const copy = { claim: claimOf(path), path, node, copy: "incoming", data: -1 };
    try {
      const told = this.call(node, ACTION);
      if (ACTION === "send") archive = told ?? String(this.send(node, path));
      else {
        this.onNode(node, "drop-copy", path, "");
        this.directories.push(copy);
        this.moment();
      }
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      failure = error;
    }
    const ended = new Promise<void>((resolve) => (end = resolve));
    const input = new Writable({
      write(part: Buffer, _, done) {
        copy.data = Number(part.toString());
        done();
      },
    }).on("close", end);
    if (failure !== undefined) end();
    async function* output(): AsyncGenerator<Buffer> {
      if (archive !== "") yield await Promise.resolve(Buffer.from(archive));
    }
    return { input, output: output(), failure: ended.then(() => failure), stop: end };
  }

  private call(node: string, action: string): string | undefined {
    if (this.isKilled) throw new Killed();
    if (this.unreachable.has(node))
      throw new Failure("no connection", { host: node, code: "unreachable" });
    if (!["list", "judge", "look", "measure"].includes(action)) {
      this.moment();
      this.calls.push(`${node} ${action}`);
    }
    const told = this.answers[`${node} ${action}`];
    if (told instanceof Failure) throw told;
    return told;
  }

  private moment(): void {
    this.live();
    if (this.countdown-- === 0) this.event();
    if (this.isKilled) throw new Killed();
  }

  private live(): void {
    this.snapshots.add(this.objects);
    const live = this.directories.filter(({ copy }) => copy === "live");
    const twice = new Set(live.map(({ claim }) => claim)).size < live.length;
    if (twice || live.some(({ claim, data }) => data !== this.newest.get(claim)))
      throw new Error(`pods could get old data: ${JSON.stringify(this.directories)}`);
    for (const pod of this.pods) {
      const mounts = live.filter(({ claim, node, path }) => {
        const volume = this.objects.volumes.find(({ spec }) => spec.local?.path === path);
        const isBound = volume && nodeOf(volume) === node && this.objects.claims.includes(claim);
        return isBound && pod.claims.includes(claim);
      });
      const isTogether = new Set(mounts.map(({ node }) => node)).size === 1;
      if (pod.mounts.length === 0 && isTogether && mounts.length === pod.claims.length)
        pod.mounts = mounts;
      for (const mount of pod.mounts) this.newest.set(mount.claim, ++mount.data);
    }
  }

  private onCluster(action: string, request: Request): object[] | undefined {
    const { volumes, claims, moves } = this.objects;
    const users = (): Pod[] =>
      this.pods.filter((pod) => pod.claims.some((one) => request.claims.includes(`shop/${one}`)));
    switch (action) {
      case "list":
        return [
          ...this.pods.map(({ name, claims, mounts: { length } }) => ({
            pod: {
              ...{ name, claims: claims.map((one) => `shop/${one}`), application: `shop/${name}` },
              ...{ isEnding: false, isPending: length === 0, isReady: length > 0 },
            },
          })),
          ...volumes.map((volume) => ({ volume })),
          ...claims.map((uid) => ({ claim: { uid, isScratch: false } })),
          ...moves.map((move) => ({ move })),
        ];
      case "judge":
        return [this.judgement];
      case "record":
        this.change({ moves: [...moves, request.move] });
        return;
      case "forget":
        this.change({
          moves: moves.filter(
            ({ volumes: [one] }) => !request.name.endsWith(`-${one?.object.metadata.name}`),
          ),
        });
        return;
      case "bind":
        for (const volume of request.volumes) {
          const { name } = volume.metadata;
          const others = this.objects.volumes.filter(({ metadata }) => metadata.name !== name);
          const old = this.objects.volumes.find(({ metadata }) => metadata.name === name);
          if (old !== undefined && nodeOf(old) !== nodeOf(volume)) {
            this.change({ volumes: others });
            this.moment();
          }
          this.change({ volumes: [...others, volume] });
          this.moment();
        }
        return;
      case "await":
        if (
          users().filter(({ mounts }) => mounts[0]?.node === request.node).length >= request.running
        )
          return;
        throw new Failure("the pods have not started", "see why");
      default:
        for (const pod of users())
          if (action === "stop" || pod.mounts[0]?.node !== request.node) pod.mounts = [];
        return;
    }
  }

  private find(node: string, path: string, copy: string): Directory | undefined {
    return this.directories.find(
      (one) => one.node === node && one.path === path && one.copy === copy,
    );
  }

  private need(node: string, path: string, copy: string): Directory {
    const found = this.find(node, path, copy);
    if (found === undefined) throw new Failure(`${path} has no ${copy} directory`, { host: node });
    return found;
  }

  private send(node: string, path: string): number {
    const found = this.need(node, path, "outgoing");
    if (this.pods.some(({ mounts }) => mounts.includes(found))) throw new Failure("still mounted");
    return found.data;
  }

  private onNode(
    node: string,
    action: string,
    path: string,
    target: string,
  ): Place | Size | string | undefined {
    const sent = `sent-to-${target}`;
    const rename = (from: string, to: string): void => {
      if (!this.find(node, path, to)) this.need(node, path, from).copy = to;
    };
    const drop = (copy: string): void => {
      this.directories = this.directories.filter((one) => one !== this.find(node, path, copy));
    };
    const digest = (copy: string): string =>
      String(this.need(node, path, copy).data + 1).padStart(64, "0");
    if (action === "measure") return this.size;
    if (action === "look") {
      const here = this.directories.filter((one) => one.node === node && one.path === path);
      const disk = { bytes: 100 * gib, freeBytes: 50 * gib, inodes: 0, freeInodes: 0 };
      return {
        copies: here.map(({ copy }) => copy),
        disk: { ...disk, isKubelets: false, isMissing: false, ...this.disks[node] },
      };
    }
    if (action === "digest-source") return digest("outgoing");
    if (action === "digest-copy") return digest("incoming");
    if (action === "put-aside") rename("live", "outgoing");
    if (action === "hand-over") rename("outgoing", sent);
    if (action === "approve") rename("incoming", "verified");
    if (action === "activate") rename("verified", "live");
    if (action === "put-back")
      for (const copy of ["outgoing", sent]) if (this.find(node, path, copy)) rename(copy, "live");
    if (action === "drop-copy") ["incoming", "verified"].forEach(drop);
    if (action === "drop-source") drop(sent);
    this.moment();
    return undefined;
  }
}
