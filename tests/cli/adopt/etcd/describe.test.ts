import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Description, Finding } from "../../../../cli/commands/adopt/description";
import { etcd as schema } from "../../../../config/schema/etcd";
import { issue } from "../../../support/companyPki";
import { authority, certificateFor, client, FakeCluster, type FakeMember } from "./fakeEtcd";

let cluster: FakeCluster;
beforeEach(() => (cluster = new FakeCluster()));

const texts = ({ findings }: Description, kind: Finding["kind"]): string[] =>
  findings.flatMap((one) => (one.kind === kind ? [`${one.hosts.join()}: ${one.problem}`] : []));
const onAll = (change: (member: FakeMember) => unknown): void => cluster.members.forEach(change);
const usual = { topology: "external", version: "3.5.37", quotaMib: 2048 };

describe("an etcd that we can manage", () => {
  it("has its hosts, its version, etcd's own quota and its CA, and loses nothing", async () => {
    const found = await cluster.describe();
    expect(found.settings).toEqual({ etcd: usual });
    expect(found.hosts?.map(({ name }) => name)).toEqual(["etcd1", "etcd2", "etcd3"]);
    expect(cluster.reached[0]).toBe("192.168.1.31");
    expect(found.secrets?.["pki"]).toEqual({
      "etcd/ca.crt": authority.certificate,
      "etcd/ca.key": expect.stringContaining("PRIVATE KEY"),
    });
    expect([...texts(found, "loss"), ...texts(found, "obstacle")]).toEqual([]);
    expect(texts(found, "restart")).toEqual(["etcd1,etcd2,etcd3: etcd, as our service"]);
  });

  it("needs checksums, and the obstacle has the command", async () => {
    const { findings } = await cluster.describe([]);
    expect(findings[0]?.fix).toMatch(/curl -fLo etcd-SHA256SUMS https:\S+\/v3.5.37\/SHA256SUMS`/);
  });

  it("keeps settings from flags, variables and the unit, in a valid section", async () => {
    onAll(({ flags, sections }) => {
      Object.assign(flags, { "quota-backend-bytes": "8589934592", "election-timeout": "2500" });
      sections["variables"] = "ETCD_ELECTION_TIMEOUT=9\nETCD_MAX_REQUEST_BYTES=3000000\nGOGC=50";
      sections["definition"] +=
        "\nNice=1\n# /etc/systemd/system/etcd.service.d/a.conf\n[Service]\nNice=-5";
    });
    const { settings, hosts } = await cluster.describe();
    expect(settings["etcd"]).toEqual({
      ...{ topology: "external", version: "3.5.37", electionTimeoutMs: 2500 },
      service: { Nice: "-5", Environment: "ETCD_MAX_REQUEST_BYTES=3000000 GOGC=50" },
    });
    const entries = hosts?.map(({ name, address }) => ({ name, address }));
    expect(
      schema.safeParse({ ...(settings["etcd"] as object), hosts: entries }).error,
    ).toBeUndefined();
  });

  it("reads only the configuration file of a member that has one", async () => {
    const { flags, sections } = cluster.member(2);
    flags["heartbeat-interval"] = "999";
    const tls =
      "{ cert-file: etcd/member.pem, key-file: k, trusted-ca-file: etcd/ca.pem, auto-tls: false, allowed-cn: }";
    sections["folder"] = "/etc";
    sections["configuration"] =
      `name: etcd2\nwal-dir:\nlog-outputs: [stderr]\nproxy: 'off'\nquota-backend-bytes: 0
listen-client-urls: https://0.0.0.0:2379\nclient-transport-security: ${tls}\npeer-transport-security: ${tls}`;
    const found = await cluster.describe();
    expect([found.settings, texts(found, "loss")]).toEqual([{ etcd: usual }, []]);
  });

  it("keeps the names that clients use in the members' certificates", async () => {
    cluster.endpoints = ["https://A.example.com:2379"];
    cluster.names = "a.example.com 192.168.1.32\n";
    const names =
      "IP:192.168.1.32,IP:10.0.0.9,IP:::1,DNS:a.example.com,DNS:*.etcd.test,DNS:etcd2,DNS:_srv.test";
    cluster.member(2).files["/etc/etcd/member.pem"] = certificateFor(names).certificate;
    const found = await cluster.describe();
    const serverNames = ["*.etcd.test", "10.0.0.9", "a.example.com"];
    expect(found.settings["etcd"]).toEqual({ ...usual, certificates: { serverNames } });
    expect(texts(found, "loss")).toEqual([expect.stringMatching(/^etcd2: .* _srv.test$/)]);
    expect(texts(found, "restart")[1]).toMatch(
      /^cp1: kube-apiserver, to reach etcd at https:..192/,
    );
  });

  it("names what no setting expresses, without its values", async () => {
    const { flags, sections, files } = cluster.member(1);
    Object.assign(flags, { "auto-compaction-retention": "1h", "auth-token": "jwt,secret" });
    Object.assign(flags, { "log-level": "warn", "listen-metrics-urls": "http://0.0.0.0:9379" });
    sections["definition"] += "\nExecStartPre=/bin/unlock \\\n  secret";
    files["/etc/etcd/ca.pem"] += issue("/CN=other").certificate;
    cluster.member(2).flags["heartbeat-interval"] = "150";
    const found = await cluster.describe();
    expect(found.settings["etcd"]).toEqual({ ...usual, heartbeatIntervalMs: 150 });
    expect(texts(found, "loss")).toEqual(
      [
        /^etcd1: .* further CAs/,
        /^etcd1: .*: auto-compaction-retention, auth-token, Service.ExecStartPre$/,
        /^etcd1: .* differ between them: log-level, heartbeat-interval$/,
        /^etcd1: .* no longer at: http:..192.168.1.31:9379$/,
        /^etcd3: .* differ between them: heartbeat-interval$/,
      ].map((one) => expect.stringMatching(one)),
    );
  });

  it("gives members names that a stack file allows, and says what moves", async () => {
    cluster.member(1).name = "Store_1.example.com";
    cluster.member(2).name = "cp1";
    Object.assign(cluster.member(3).sections, { unit: "store.service", data: "/var/lib/store" });
    const found = await cluster.describe();
    expect(found.hosts?.map(({ name }) => name)).toEqual([
      "etcd-192-168-1-32",
      "etcd3",
      "store-1-example-com",
    ]);
    const notes = texts(found, "note").join("\n");
    expect(notes).toContain("etcd-192-168-1-32: the member cp1 gets this name");
    expect(notes).toMatch(
      /etcd3: .* store.service is masked[^]*etcd3: etcd's data move from \/var\/lib\/store/,
    );
  });

  it("may be a single member", async () => {
    cluster.members.splice(0, 2);
    cluster.endpoints.splice(0, 2);
    const found = await cluster.describe();
    expect(found.settings["etcd"]).toMatchObject({ ...usual, allowSingle: true });
    expect(texts(found, "restart")[0]).toContain("the API is unavailable");
  });

  it("takes the CA's key from --etcd-ca-key, but no other key", async () => {
    delete cluster.member(3).files["/etc/etcd/ca-key.pem"];
    const folder = mkdtempSync(join(tmpdir(), "etcd-ca-"));
    const given = (key: string): Promise<Description> => {
      writeFileSync(join(folder, "ca.key"), key);
      return cluster.describe(undefined, join(folder, "ca.key"));
    };
    try {
      expect((await given(authority.key)).settings).toEqual({ etcd: usual });
      await expect(given(client.key)).rejects.toThrow("is not the key of etcd's CA, CN=etcd");
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

describe("an etcd that stays the user's", () => {
  const pki = {
    "etcd/ca.crt": authority.certificate,
    "apiserver-etcd-client.crt": client.certificate,
    "apiserver-etcd-client.key": client.key,
  };
  const other = certificateFor("IP:192.168.1.32", issue("/CN=etcd")).certificate;

  it.each<[string, () => unknown]>([
    [
      "no host has the key of its CA",
      () => (cluster.member(3).files["/etc/etcd/ca-key.pem"] = client.key),
    ],
    ["not all from one CA", () => (cluster.member(2).files["/etc/etcd/member.pem"] = other)],
    [
      "etcd3 has a server certificate without its address",
      () => (cluster.member(3).files["/etc/etcd/member.pem"] = other),
    ],
    [
      "etcd2 has no etcd that is a systemd service",
      () => (cluster.member(2).sections["unit"] = ""),
    ],
    ["etcd2 runs rhel 9", () => (cluster.member(2).sections["hindrances"] = "runs rhel 9")],
    ["etcd2 has the setting wal-dir", () => (cluster.member(2).flags["wal-dir"] = "/wal")],
    [
      "etcd2 has the setting peer-cert-allowed-cn",
      () => (cluster.member(2).flags["peer-cert-allowed-cn"] = "a"),
    ],
    [
      "no certificate as its peer-cert-file",
      () => delete cluster.member(1).flags["peer-cert-file"],
    ],
    [
      "does not serve clients at",
      () => (cluster.member(1).flags["listen-client-urls"] = "https://10.0.0.1:2379"),
    ],
    ["does not have the port 2379", () => (cluster.endpoints = ["https://192.168.1.31:4001"])],
    [
      "192.168.1.11 is no dedicated host",
      () => (cluster.endpoints = ["https://192.168.1.11:2379"]),
    ],
    [
      "192.168.1.9 is no member's address",
      () => cluster.endpoints.push("https://192.168.1.9:2379"),
    ],
    [
      "has the peer URL https://etcd3:2380",
      () => (cluster.member(3).peerUrl = "https://etcd3:2380"),
    ],
    ["it has 2 members", () => [cluster.members.shift(), cluster.endpoints.shift()]],
    ["authentication", () => (cluster.authentication = "Error: etcdserver: user name not found")],
    ["different versions", () => (cluster.member(1).version = "3.5.30")],
    ["needs a release from 3.5.11 on", () => onAll((member) => (member.version = "3.5.9"))],
    ["3.6.2, is not safe", () => onAll((member) => (member.version = "3.6.2"))],
  ])("says why: %s", async (reason, change) => {
    change();
    const { settings, secrets, hosts, findings } = await cluster.describe([]);
    expect(settings).toEqual({ etcd: { topology: "existing", endpoints: cluster.endpoints } });
    expect([secrets, hosts]).toEqual([{ pki }, undefined]);
    expect(findings[0]).toMatchObject({
      kind: "note",
      problem: expect.stringContaining(reason),
      fix: expect.any(String),
    });
  });

  it("is not contacted if the user has chosen so", async () => {
    const found = await cluster.describe(["etcd.topology=existing"]);
    expect([found.secrets, cluster.reached]).toEqual([{ pki }, []]);
  });

  it.each<[string, () => unknown]>([
    ["cannot connect to 192.168.1.32", () => (cluster.member(2).isReachable = false)],
    ["192.168.1.32 does not answer", () => (cluster.member(2).version = "")],
    ["192.168.1.33 has not finished its join", () => (cluster.member(3).isLearner = true)],
    ["does not list its alarms", () => (cluster.alarms = "Error: context deadline exceeded")],
    ["alarm:NOSPACE", () => (cluster.alarms = "memberID:1 alarm:NOSPACE")],
    ["has the setting wal-dir", () => (cluster.member(2).flags["wal-dir"] = "/wal")],
  ])("is not chosen for a user who may want otherwise: %s", async (reason, change) => {
    change();
    await expect(cluster.describe()).rejects.toThrow(
      new RegExp(`${reason}[^]*\n  fix: .*--set etcd.topology=existing`),
    );
  });

  it("needs TLS", async () => {
    cluster.endpoints = ["http://192.168.1.31:2379"];
    await expect(cluster.describe()).rejects.toThrow("are not all like https://HOST:PORT");
  });
});
