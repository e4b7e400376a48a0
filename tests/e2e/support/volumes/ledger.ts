// An application that writes through mmap (lab/programs/web/ledger.go), and its client.
import { setTimeout as sleep } from "node:timers/promises";

import { eventually } from "../eventually";
import { say } from "../life/stages";
import { reportOf, successesInARow, type Write } from "../writes/writes";

const nodePort = 30808;

/** A Deployment, whose next pod starts while the last one still writes. Its Service also leads to a pod that is ending. */
export const ledgerManifest = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: ledger, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ledger, namespace: shop }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: ledger } }
  template:
    metadata: { labels: { app: ledger } }
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 1234, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: ledger
          image: registry.lab/lab/web:1
          args: [ledger, /data/ledger]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: data, mountPath: /data }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: ledger } }]
---
apiVersion: v1
kind: Service
metadata: { name: ledger, namespace: shop }
spec:
  type: NodePort
  selector: { app: ledger }
  ports: [{ port: 8080, nodePort: ${nodePort} }]
`;

/** Does something while a client writes through a node, and prints the longest pause. No acknowledged write may be lost. */
export async function whileAppending(
  address: string,
  what: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const ask = (query: string): Promise<Response> =>
    fetch(`http://${address}:${nodePort}/${query}`, { signal: AbortSignal.timeout(1000) });
  const writes: Write[] = [];
  const stop = new AbortController();
  const writing = (async () => {
    while (!stop.signal.aborted) {
      const start = Date.now();
      const key = `${start}-${writes.length}`;
      const status = await ask(`?key=${key}`).then(
        (answer) => answer.status,
        () => 0,
      );
      writes.push({ key, start, end: Date.now(), status });
      await sleep(50);
    }
  })();
  const steady = (since = Date.now()): Promise<void> =>
    eventually(180, async () => expect(successesInARow(writes, since)).toBeGreaterThan(10));
  try {
    await steady();
    await work();
    await steady();
  } finally {
    stop.abort();
    await writing;
  }
  const kept = await eventually(30, async () => (await ask("")).text());
  const { gap, acknowledged, lost } = reportOf(writes, new Set(kept.split("\n")));
  say(
    `${what}: the ledger paused for ${gap.toFixed(1)} s; ${lost.length} of ${acknowledged} writes lost`,
  );
  expect(lost).toEqual([]);
}
