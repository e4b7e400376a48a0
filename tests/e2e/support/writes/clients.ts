// Two clients of a cluster with the first application: a pod on w1 that writes to the API, and a visitor outside of the cluster.
import { visitsDuring, type Visit } from "../applications/visitor";
import { eventually } from "../eventually";
import { say } from "../life/stages";
import type { Suite } from "../suite/suite";
import { virtualIp } from "../suite/threeMachines";
import { startWriter } from "./writer";
import { acknowledged, type WriteReport } from "./writes";

/** What the clients have seen of some work, whose times are milliseconds since 1970. */
export interface Seen extends WriteReport {
  readonly began: number;
  readonly ended: number;
  readonly visits: readonly Visit[];
}

/** The pod in whose network the writer runs. No taint evicts it. */
const pod = `
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  nodeName: w1
  tolerations: [{operator: Exists}]
  containers: [{name: client, image: "registry.lab/lab/web:1", args: [serve]}]
`;

export async function startClientPod(suite: Suite): Promise<void> {
  await suite.kubectl("apply -f -", { input: pod });
  await eventually(180, () => suite.kubectl("wait --for=condition=Ready pod/client --timeout=15s"));
}

/** The file of the network namespace of that pod, on w1. */
async function clientNetwork(suite: Suite): Promise<string> {
  const environment = "grep -lszx HOSTNAME=client /proc/[0-9]*/environ | grep -m 1 .";
  return (await suite.outputOf("w1", environment)).replace("environ", "ns/net");
}

/** Runs some work while each client begins ten requests a second, each on a new connection. @param namespace that of the writes. */
export async function withClients(
  suite: Suite,
  work: () => Promise<unknown>,
  namespace?: string,
): Promise<Seen> {
  const writer = await startWriter(suite, {
    on: "w1",
    hasNewConnections: true,
    network: await clientNetwork(suite),
    ...(namespace !== undefined && { namespace }),
  });
  const began = Date.now();
  const visits = await visitsDuring(virtualIp, "hello.example.com", work);
  const ended = Date.now();
  await writer.steady(ended, 10);
  return { ...(await writer.stop()), began, ended, visits };
}

/** Prints the failures, and returns their shares among the writes and requests that began later than these seconds into the work. */
export function failedAfter(
  what: string,
  { began, ended, writes, visits }: Seen,
  seconds: number,
): { writes: number; requests: number } {
  const shareOf = (kind: string, attempts: readonly { time: number; isFailed: boolean }[]) => {
    const own = attempts.filter(({ time }) => time >= began && time < ended - 1000);
    const late = own.filter(({ time }) => time >= began + seconds * 1000);
    const [failed, failedLate] = [own, late].map((some) => some.filter(({ isFailed }) => isFailed));
    const last = (Math.max(began, ...failed.map(({ time }) => time)) - began) / 1000;
    say(
      `${what}: ${failed.length} of ${own.length} ${kind} failed, the last after ${last.toFixed(1)} s; ${failedLate.length} of ${late.length} after ${seconds} s`,
    );
    return failedLate.length / late.length;
  };
  return {
    writes: shareOf(
      "writes",
      writes.map((write) => ({ time: write.start, isFailed: !acknowledged(write) })),
    ),
    requests: shareOf(
      "requests",
      visits.map(({ begin, failure }) => ({ time: begin, isFailed: failure !== undefined })),
    ),
  };
}
