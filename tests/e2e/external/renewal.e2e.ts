import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { etcdPki } from "../support/cluster/etcd";
import { stepTimes } from "../support/cluster/journal";
import { controlPlanes, etcdHosts, external, healthy } from "../support/suite/external";
import { exportState, importState } from "../support/suite/stateCopy";
import { startWriter } from "../support/writes/writer";

/** Lets Pulumi's state say that etcd's certificates expire in a day, as it does when nobody has run Pulumi for a year. */
async function letCertificatesBeDue(): Promise<void> {
  const file = path.join(external.lab.directory, "certificates-due.json");
  await exportState(external, file);
  const state = JSON.parse(readFileSync(file, "utf8")) as {
    deployment: { resources: { type: string; outputs: Record<string, unknown> }[] };
  };
  const tomorrow = new Date(Date.now() + 24 * 3_600_000).toISOString();
  for (const { type, outputs } of state.deployment.resources) {
    if (type.endsWith(":LocallySignedCert")) outputs["validityEndTime"] = tomorrow;
  }
  writeFileSync(file, JSON.stringify(state));
  await importState(external, file);
}

const ports = { server: 2379, peer: 2380 } as const;

/** The fingerprint of the certificate that a member serves. */
async function served(host: string, kind: keyof typeof ports): Promise<string> {
  const to = `${external.addressOf(host)}:${ports[kind]}`;
  const client = `-cert ${etcdPki}/client.crt -key ${etcdPki}/client.key`;
  return external.outputOf(
    host,
    `openssl s_client -connect ${to} ${client} </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256`,
  );
}

/** The fingerprints of all members' certificates, and of those with which the API servers log in to etcd. */
async function inUse(): Promise<Map<string, string>> {
  const shown = new Map<string, string>();
  for (const host of etcdHosts) {
    for (const kind of ["server", "peer"] as const) {
      shown.set(`${host} ${kind}`, await served(host, kind));
    }
  }
  const client = "/etc/kubernetes/pki/apiserver-etcd-client.crt";
  for (const host of controlPlanes) {
    const fingerprint = `openssl x509 -in ${client} -noout -fingerprint -sha256`;
    shown.set(`${host} client`, await external.outputOf(host, fingerprint));
  }
  return shown;
}

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
  await letCertificatesBeDue();
});

describe("etcd's certificates, due for renewal", () => {
  it("are renewed one member at a time, with a short interruption of writes", async () => {
    const before = await inUse();
    const writer = await startWriter(external, { on: "w1" });
    const begin = Date.now();
    const run = await external.pulumiUp();
    await writer.steady(Date.now());
    const { lost, acknowledged, gap } = await writer.stop();
    console.log(
      `etcd's certificates renewed: ${run.seconds.toFixed(1)} s; gap: ${gap.toFixed(1)} s, ${acknowledged} acknowledged, ${lost.length} lost`,
    );
    expect(lost).toEqual([]);
    expect(gap).toBeLessThan(10);
    const after = await inUse();
    for (const [which, fingerprint] of before) expect(after.get(which)).not.toBe(fingerprint);
    const times = await Promise.all(
      etcdHosts.map((host) => stepTimes(external, host, "join-etcd", begin)),
    );
    const inTurn = times.sort((a, b) => a.begin - b.begin);
    for (const [i, { begin: next }] of inTurn.entries()) {
      expect(inTurn[i - 1]?.end ?? 0).toBeLessThanOrEqual(next);
    }
    await healthy();
  });

  it("are not due any more", async () => {
    expect((await external.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
