import {
  haproxyCaFile,
  haproxyConfig,
  haproxySocket,
  type HaproxySettings,
} from "../../../components/render/loadBalancer/haproxy";
import { forwardedPorts } from "../../support/forwardedPorts";
import { testGoldens } from "../../support/golden";
import { hosts } from "../../support/stackFile";

const settings: HaproxySettings = {
  port: 6443,
  check: { intervalMs: 1000, fall: 3, rise: 2 },
  metrics: { address: "127.0.0.1", port: 8405 },
};
const custom = { ...settings, port: 8443, check: { intervalMs: 1501, fall: 3, rise: 2 } };
const stacked = { etcdTopology: "stacked" } as const;
const external = { etcdTopology: "external" } as const;

const oneServer = haproxyConfig(settings, hosts("cp", 1, 20), stacked);
const threeServers = haproxyConfig(settings, hosts("cp", 3, 20), stacked);
const customCheck = haproxyConfig(custom, hosts("control-plane-", 3, 20), stacked);
const externalEtcd = haproxyConfig(settings, hosts("cp", 2, 20), external);
const withMetrics = (address: string): string =>
  haproxyConfig({ ...settings, metrics: { address, port: 9100 } }, hosts("cp", 2, 20), stacked);

testGoldens("haproxy", {
  "one-server.cfg": () => oneServer,
  "three-servers.cfg": () => threeServers,
  "custom-check.cfg": () => customCheck,
  "external-etcd.cfg": () => externalEtcd,
  "forwarded-ports.cfg": () =>
    haproxyConfig(settings, hosts("cp", 3, 20), { ...stacked, forwarded: forwardedPorts }),
  "metrics-on-loopback.cfg": () => withMetrics("127.0.0.2"),
  "metrics-everywhere.cfg": () => withMetrics("0.0.0.0"),
});

/** The configuration's lines by section, without comments, empty lines and indentation. */
function sections(text: string): Record<string, string[]> {
  const found: Record<string, string[]> = {};
  let lines: string[] = [];
  for (const line of text.split("\n")) {
    if (/^[a-z]/.test(line)) found[line] = lines = [];
    else if (line.trim() !== "" && !line.trim().startsWith("#")) lines.push(line.trim());
  }
  return found;
}

describe("the configuration", () => {
  const config = sections(threeServers);

  it("has TCP mode, TCP logs, round robin and a statistics socket", () => {
    expect(config["defaults"]).toEqual(expect.arrayContaining(["mode tcp", "option tcplog"]));
    expect(config["backend kubernetes-backend"]).toContain("balance roundrobin");
    expect(config["frontend kubernetes-frontend"]).toEqual([
      "bind *:6443",
      "default_backend kubernetes-backend",
    ]);
    expect(config["global"]).toContainEqual(
      expect.stringMatching(`^stats socket ${haproxySocket} user root group root mode 600 `),
    );
  });

  it("checks /readyz of each API server, and accepts only certificates of the cluster's CA", () => {
    const backend = config["backend kubernetes-backend"] ?? [];
    expect(backend.filter((line) => /^server .* check$/.test(line))).toEqual([
      "server cp1 192.168.1.21:6443 check",
      "server cp2 192.168.1.22:6443 check",
      "server cp3 192.168.1.23:6443 check",
    ]);
    expect(backend).toContainEqual(expect.stringContaining("uri /readyz ver HTTP/1.1"));
    expect(backend).toContain("http-check expect status 200");
    expect(backend).toContainEqual(
      expect.stringMatching(`^default-server .* verify required ca-file ${haproxyCaFile} `),
    );
  });

  it("uses all servers if every health check fails, and only healthy ones as soon as there is one", () => {
    const backend = config["backend kubernetes-backend"] ?? [];
    expect(backend.filter((line) => /^server .* backup$/.test(line))).toEqual([
      "server cp1_unchecked 192.168.1.21:6443 backup",
      "server cp2_unchecked 192.168.1.22:6443 backup",
      "server cp3_unchecked 192.168.1.23:6443 backup",
    ]);
    expect(backend).toContain("option allbackups");
    expect(backend).toContainEqual(
      expect.stringMatching(/^default-server .* on-marked-up shutdown-backup-sessions$/),
    );
  });

  it("does not check etcd through the API servers if etcd is external", () => {
    const uri = " uri /readyz?exclude=etcd&exclude=etcd-readiness ver HTTP/1.1 ";
    expect(externalEtcd).toContain(uri);
    expect(externalEtcd).toContain("  timeout check 1s\n");
    // With stacked etcd, an API server whose member has failed gets no requests.
    expect(threeServers).not.toContain("exclude");
    expect(threeServers).toContain("  timeout check 2s\n");
  });

  it("listens on the load balancer's port and connects to the API servers' port", () => {
    expect(customCheck).toContain("bind *:8443\n");
    expect(customCheck).toContain("server control-plane-1 192.168.1.21:6443 check\n");
    expect(customCheck).toContain("default-server inter 1501ms fastinter 751ms fall 3 rise 2 ");
  });

  it("serves its metrics at the host's own address with monitoring", () => {
    const binds = (address: string): string[] =>
      haproxyConfig({ ...settings, metrics: { address, port: 8405 } }, [], {
        ...stacked,
        metricsAddress: "192.168.1.11",
      }).match(/^ {2}bind .*:8405$/gm) ?? [];
    expect(binds("127.0.0.1")).toEqual(["  bind 127.0.0.1:8405", "  bind 192.168.1.11:8405"]);
    expect(binds("0.0.0.0")).toEqual(["  bind 0.0.0.0:8405"]);
  });

  it.each([
    ["127.0.0.1", ["bind 127.0.0.1:9100"]],
    ["192.168.1.11", ["bind 127.0.0.1:9100", "bind 192.168.1.11:9100"]],
    ["0.0.0.0", ["bind 0.0.0.0:9100"]],
  ])("serves its metrics at %s, and always on the loopback address", (at, binds) => {
    const frontend = sections(withMetrics(at))["frontend metrics"] ?? [];
    expect(frontend.filter((line) => line.startsWith("bind"))).toEqual(binds);
    expect(frontend).toContain("http-request use-service prometheus-exporter if { path /metrics }");
  });
});
