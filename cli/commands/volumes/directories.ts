// The nodes' side of `kubeadm-ha volumes`: the step `volume-directories` renames and copies the directories of local volumes. A worker may
// answer anything, so each answer is validated.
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
   * The directories that the node has for the volume. Pods can only mount `live`. During a move, the source's directory is `outgoing` and
   * then `sent-to-NODE`, and the target's copy is `incoming` and then `verified`.
   */
  copies: z.array(z.string()),
  disk: z.object({
    bytes: count,
    freeBytes: count,
    /** 0 if the file system has no limit. */
    inodes: count,
    freeInodes: count,
    /** The kubelet has its own directory on this file system. */
    isKubelets: z.boolean(),
    /** The volumes have a disk of their own, which is not mounted. */
    isMissing: z.boolean(),
  }),
});

const sizeSchema = z.object({ bytes: count, files: count, devices: count, mounts: count });

/** What a node has of a volume, and the file system where the node keeps volumes. */
export type Place = z.infer<typeof placeSchema>;

/** What a volume takes on its disk, and how many devices and mount points it has. */
export type Size = z.infer<typeof sizeSchema>;

/** The actions that rename or delete directories, each with the side of the move on which it runs. */
const sideOfAction = {
  // The source goes from `live` to `outgoing` (put-aside) and `sent-to-NODE` (hand-over). Then it is `live` again, or deleted.
  "put-aside": "from",
  "hand-over": "from",
  "put-back": "from",
  "drop-source": "from",
  // The target's copy goes from `incoming` to `verified` (approve) and `live` (activate), or is deleted.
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
    sender.input.end();
    // The first failure is the cause of the others.
    let firstFailure: Failure | undefined;
    // A broken pipe is no Failure, and is ignored here: the step that has broken it reports the reason.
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
      // The receiver must not see the end of a broken archive before the sender has said why it is broken.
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
