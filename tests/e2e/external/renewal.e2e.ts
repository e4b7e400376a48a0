import { etcdPki } from "../support/cluster/etcd";
import { stepTimes } from "../support/cluster/journal";
import { controlPlanes, etcdHosts, external, healthy } from "../support/suite/external";
import { startWriter } from "../support/writes/writer";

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
  // Releases before 2.0.0 issued the certificates for three years.
  external.writeStackFile(({ config }) => {
    const etcd = config["kubeadm-ha:etcd"];
    etcd.certificates = { ...etcd.certificates, validityHours: 3 * 365 * 24 };
  });
  await external.pulumiUp();
  await healthy();
  external.writeStackFile();
});

describe("etcd's certificates of three years", () => {
  it("are replaced one member at a time, with a short interruption of writes", async () => {
    const before = await inUse();
    const writer = await startWriter(external, { on: "w1" });
    const begin = Date.now();
    const run = await external.pulumiUp();
    await writer.steady(Date.now());
    const { lost, acknowledged, gap } = await writer.stop();
    console.log(
      `etcd's certificates renewed: ${run.seconds.toFixed(1)} s; gap: ${gap.toFixed(1)} s, ${acknowledged} acknowledged, ${lost.length} lost`,
    );
    expect(run.output).toContain("certificates that last as long as etcd's CA");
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

  it("then last as long as their CA", async () => {
    const endOf = async (host: string, file: string): Promise<number> => {
      const printed = await external.outputOf(host, `openssl x509 -in ${file} -noout -enddate`);
      return Date.parse(printed.replace("notAfter=", ""));
    };
    const caEnd = await endOf("etcd1", `${etcdPki}/ca.crt`);
    for (const name of ["server", "peer", "client"])
      expect(await endOf("etcd1", `${etcdPki}/${name}.crt`)).toBeGreaterThanOrEqual(caEnd);
    const client = "/etc/kubernetes/pki/apiserver-etcd-client.crt";
    expect(await endOf("cp1", client)).toBeGreaterThanOrEqual(caEnd);
  });

  it("are not replaced again", async () => {
    expect((await external.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
