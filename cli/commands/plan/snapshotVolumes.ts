// Says which claims of a snapshot have no directory any more. Only an etcd can read a snapshot, so the step `rehearse-restore` starts a
// second one for a moment. It prints the PersistentVolumes as the API server stores them, in protobuf.
import { z } from "zod";

import {
  missingAmong,
  uncheckedVolumes,
  type BoundVolume,
  type MissingVolumes,
} from "../../../components/ssh/missingVolumes";
import { asFailure, Failure } from "../../../config/common/failure";
import { jsonIn } from "../../../config/common/json";
import type { Spec } from "../../../config/schema/spec";
import type { StackHosts } from "../../shared/hosts/stackHosts";

/** What `etcdctl get -w json` prints. */
const answerSchema = z.object({ kvs: z.array(z.object({ value: z.base64() })).default([]) });

/** Reads the volumes in the snapshot `FROM` on this host, and asks their nodes for the directories. */
export async function missingInSnapshot(
  spec: Spec,
  hosts: Pick<StackHosts, "run">,
  host: string,
  FROM: string,
  lostNodes: readonly string[] = [],
): Promise<MissingVolumes> {
  const unread = (why: string): MissingVolumes =>
    uncheckedVolumes(`the snapshot's volumes: ${why.split("\n")[0]}`);
  const printed = await hosts
    .run(host, "rehearse-restore", { FROM, ONLY_VOLUMES: "yes" })
    .catch(asFailure);
  if (printed instanceof Failure) return unread(printed.problem);
  const { data } = answerSchema.safeParse(jsonIn(/^\{.*/m.exec(printed)?.[0] ?? ""));
  if (data === undefined) return unread(`${host} has the scripts of an older kubeadm-ha`);
  const stored = data.kvs.map(({ value }) => Buffer.from(value, "base64"));
  if (stored.some((bytes) => bytes.toString("latin1", 0, 4) !== "k8s\0"))
    return unread("the API server encrypts them");
  return missingAmong(
    spec,
    stored.flatMap(boundVolumeIn),
    (node, values, timeLimit) => hosts.run(node, "volume-directories", values, timeLimit),
    lostNodes,
  );
}

/** The numbers that lead to each field of a PersistentVolume. They are in k8s.io/api/core/v1/generated.proto, and never change. */
const fieldNumbers = {
  /** status.phase */
  phase: [3, 1],
  /** spec.persistentVolumeSource.local.path */
  path: [2, 2, 20, 1],
  /** spec.nodeAffinity.required.nodeSelectorTerms.matchExpressions.values */
  node: [2, 9, 1, 1, 1, 3],
} as const;

function boundVolumeIn(stored: Buffer): BoundVolume[] {
  // After four magic bytes comes an envelope, whose field 2 is the object.
  const object = fieldIn(stored.subarray(4), 2);
  const textAt = (numbers: readonly number[]): string => numbers.reduce(fieldIn, object).toString();
  if (textAt(fieldNumbers.phase) !== "Bound") return [];
  return [{ node: textAt(fieldNumbers.node), path: textAt(fieldNumbers.path) }];
}

/** Returns the bytes of the first field with this number, or none. The objects of Kubernetes have only integers and fields with a length. */
function fieldIn(message: Buffer, wanted: number): Buffer {
  let offset = 0;
  const readInteger = (): number => {
    const byte = message[offset++] ?? 0;
    return byte < 128 ? byte : byte - 128 + 128 * readInteger();
  };
  while (offset < message.length) {
    const [tag, integerOrLength] = [readInteger(), readInteger()];
    const start = offset;
    if (tag % 8 === 2) offset += integerOrLength;
    if (tag === wanted * 8 + 2) return message.subarray(start, offset);
  }
  return Buffer.alloc(0);
}
