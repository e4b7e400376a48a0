// `kubeadm-ha volumes` moves local volumes from one node (the source) to another (the target). This file calls the step
// `volume-directories` on those nodes, which inspects, renames and copies the volumes' directories. A compromised worker could print
// anything, so each answer is validated.
import { pipeline } from "node:stream/promises";

import { z } from "zod";

import type { DirectoryAction } from "../../../components/steps/volume";
import { Failure } from "../../../config/common/failure";
import { jsonIn } from "../../../config/common/json";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import type { Move, MovingVolume } from "./claims";

const count = z.number().nonnegative();

const placeSchema = z.object({
  /**
   * The stages in which the node has a directory of the volume. Pods can only mount a `live` directory. During a move, the source's
   * directory is `outgoing` and then `sent-to-NODE`, and the target's copy is `incoming` and then `verified`.
   */
  copies: z.array(z.string()),
  disk: z.object({
    bytes: count,
    freeBytes: count,
    /** 0 if the file system has no limit. */
    inodes: count,
    freeInodes: count,
    /** Whether the kubelet's directory is on the same file system. */
    isKubelets: z.boolean(),
    /** Whether the volumes should be on a separate disk that is not mounted. */
    isMissing: z.boolean(),
  }),
});

const sizeSchema = z.object({ bytes: count, files: count, devices: count, mounts: count });

/** What a node has of a volume, and the file system where the node keeps volumes. */
export type Place = z.infer<typeof placeSchema>;

/** A volume's bytes and number of files, and how many device files and mount points it contains. */
export type Size = z.infer<typeof sizeSchema>;

/** The actions that rename or delete directories, each with the side of the move on which it runs. */
const sideOfAction = {
  // On the source, put-aside turns `live` into `outgoing`, and hand-over turns that into `sent-to-NODE`. put-back makes the directory
  // `live` again, and drop-source deletes it.
  "put-aside": "from",
  "hand-over": "from",
  "put-back": "from",
  "drop-source": "from",
  // On the target, approve turns `incoming` into `verified`, and activate turns that into `live`. drop-copy deletes the copy.
  approve: "to",
  activate: "to",
  "drop-copy": "to",
} as const satisfies Partial<Record<DirectoryAction, "from" | "to">>;

/** Reads, renames and copies the directories of volumes. Each method throws a Failure if a step fails. */
export class Directories {
  constructor(private readonly hosts: Pick<StackHosts, "run" | "stream">) {}

  /** Returns for each path which directories the node has, and the state of their disk. */
  look(node: string, paths: readonly string[]): Promise<Place[]> {
    return this.read(node, "look", paths, placeSchema);
  }

  /** Returns the size of each path. */
  measure(node: string, paths: readonly string[]): Promise<Size[]> {
    return this.read(node, "measure", paths, sizeSchema);
  }

  /** Renames or deletes a directory of each volume of a move. */
  async change(action: keyof typeof sideOfAction, move: Move): Promise<void> {
    const side = sideOfAction[action];
    const paths = move.volumes.map(({ path, targetPath }) => (side === "to" ? targetPath : path));
    const values = { ACTION: action, PATHS: paths.join("\n"), TARGET: move.to };
    await this.hosts.run(move[side], "volume-directories", values);
  }

  /**
   * Sends a volume's archive through this process, so that the nodes need no keys to each other.
   *
   * @param onBytes gets the length of each chunk of the archive. It may throw a Failure, which ends the copy.
   */
  async copy(move: Move, volume: MovingVolume, onBytes: (bytes: number) => void): Promise<void> {
    const step = "volume-directories";
    const sender = this.hosts.stream(move.from, step, { ACTION: "send", PATHS: volume.path });
    const receiver = this.hosts.stream(move.to, step, {
      ACTION: "receive",
      PATHS: volume.targetPath,
    });
    // The sender reads no input.
    sender.input.end();
    // When one side fails, the other is stopped and fails too. Only the first failure is the cause, so only that one is reported.
    let firstFailure: Failure | undefined;
    // `outcome` is a step's `failure`, which resolves when the step ends, or an error of the pipeline. A broken pipe is no Failure, and is
    // ignored here: the step that has broken the pipe reports the reason.
    const stopIfFailed = (outcome: unknown): void => {
      if (!(outcome instanceof Failure)) return;
      firstFailure ??= outcome;
      sender.stop();
      receiver.stop();
    };
    async function* countedChunks(): AsyncGenerator<Buffer> {
      for await (const chunk of sender.output) {
        onBytes(chunk.length);
        yield chunk;
      }
      // If the sender has failed, the receiver would complain of a truncated archive. So its input stays open until the sender has ended,
      // and the sender's reason becomes the first failure.
      stopIfFailed(await sender.failure);
    }
    await Promise.all([
      pipeline(countedChunks, receiver.input).catch(stopIfFailed),
      receiver.failure.then(stopIfFailed),
    ]);
    if (firstFailure !== undefined) throw firstFailure;
  }

  /** Flushes a copy to the target's disk, and compares it with the source. */
  async verify({ from, to }: Move, { claim, path, targetPath }: MovingVolume): Promise<void> {
    const step = "volume-directories";
    const [source, copy] = await Promise.all([
      this.hosts.run(from, step, { ACTION: "digest-source", PATHS: path }),
      this.hosts.run(to, step, { ACTION: "digest-copy", PATHS: targetPath }),
    ]);
    const [digest] = /^[0-9a-f]{64}/.exec(source) ?? [];
    if (digest !== undefined && copy.startsWith(digest)) return;
    throw new Failure(
      `the copy of ${claim} on ${to} differs from the data on ${from}`,
      `see that no program on ${from} writes to the volume, and look for errors of both disks (journalctl -k); then try again`,
    );
  }

  /** Runs an action that prints one line of JSON for each path, and validates the lines. */
  private async read<T>(
    node: string,
    ACTION: DirectoryAction,
    paths: readonly string[],
    schema: z.ZodType<T>,
  ): Promise<T[]> {
    const values = { ACTION, PATHS: paths.join("\n") };
    const lines = (await this.hosts.run(node, "volume-directories", values)).trimEnd().split("\n");
    const { data } = z.array(schema).length(paths.length).safeParse(lines.map(jsonIn));
    if (data !== undefined) return data;
    throw new Failure("its answer about its volumes cannot be read", {
      host: node,
      fix: `see \`kubeadm-ha logs ${node} steps\``,
    });
  }
}
