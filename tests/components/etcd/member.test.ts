import {
  etcdEnvironment,
  etcdEnvironmentFile,
  etcdStartFile,
  etcdUnit,
  type EtcdMember,
} from "../../../components/render/etcd/member";
import { testGoldens } from "../../support/golden";

const member: EtcdMember = {
  name: "etcd2",
  address: "192.168.1.32",
  version: "3.7.5",
  quotaMib: 8192,
  heartbeatIntervalMs: 100,
  electionTimeoutMs: 1000,
  isMonitored: false,
};

testGoldens("etcd", {
  "member-3.5.37.env": () => etcdEnvironment({ ...member, version: "3.5.37" }),
  "member-3.6.16.env": () => etcdEnvironment({ ...member, version: "3.6.16" }),
  "member-3.7.5.env": () => etcdEnvironment(member),
  "etcd.service": () => etcdUnit({ version: "3.7.5", service: {} }),
  "etcd-lab.service": () => etcdUnit({ version: "3.7.5", service: { LimitNOFILE: "20000" } }),
});

describe("a member's settings", () => {
  it("let other hosts read its metrics only with monitoring", () => {
    const urls = (isMonitored: boolean): string | undefined =>
      /^ETCD_LISTEN_METRICS_URLS=(.*)$/m.exec(etcdEnvironment({ ...member, isMonitored }))?.[1];
    expect(urls(false)).toBe("http://127.0.0.1:2381");
    expect(urls(true)).toBe("http://127.0.0.1:2381,http://192.168.1.32:2381");
  });

  it("cannot initialize a cluster without those of init-etcd", () => {
    expect(etcdEnvironment(member)).toContain("\nETCD_INITIAL_CLUSTER_STATE=existing\n");
    expect(etcdEnvironment(member)).not.toContain("new");
  });

  it("follow the stack file", () => {
    const text = etcdEnvironment({
      ...member,
      quotaMib: 4096,
      heartbeatIntervalMs: 250,
      electionTimeoutMs: 2500,
    });
    expect(text).toContain("\nETCD_QUOTA_BACKEND_BYTES=4294967296\n");
    expect(text).toContain("\nETCD_HEARTBEAT_INTERVAL=250\n");
    expect(text).toContain("\nETCD_ELECTION_TIMEOUT=2500\n");
  });

  it("are the same for all patch releases of a minor version", () => {
    expect(etcdEnvironment({ ...member, version: "3.7.4" })).toBe(etcdEnvironment(member));
  });
});

describe("the unit", () => {
  it("has the directives of the stack file, which override its own", () => {
    const text = etcdUnit({
      version: "3.7.5",
      service: { LimitNOFILE: "20000", CPUWeight: "500" },
    });
    expect(text).toContain("\nLimitNOFILE=20000\n");
    expect(text).not.toContain("65536");
    expect(text.split("[Install]")[0]).toContain("\nCPUWeight=500\n");
  });

  it("reads the optional settings for a single start last", () => {
    const files = etcdUnit({ version: "3.7.5", service: {} })
      .split("\n")
      .filter((line) => line.startsWith("EnvironmentFile="));
    expect(files).toEqual([
      `EnvironmentFile=${etcdEnvironmentFile}`,
      `EnvironmentFile=-${etcdStartFile}`,
    ]);
  });
});
