// Where the virtual IP goes, with the real keepalived, HAProxy and nftables in network namespaces without a way out.
import { execFile, execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { haproxyCaFile, haproxyConfig } from "../../components/render/loadBalancer/haproxy";
import { keepalivedConfig } from "../../components/render/loadBalancer/keepalived";
import { loadBalancerCheck } from "../../components/render/loadBalancer/loadBalancerCheck";
import { hosts } from "../support/stackFile";

const virtualIp = "192.168.1.9";
const port = 8443;
const metrics = { address: "127.0.0.1", port: 8405 };
const script = join(__dirname, "../support/virtualIp.sh");
const step = join(
  __dirname,
  "../../components/scripts/steps/load-balancer/configure-load-balancer.sh",
);

const threeMachines = { balancers: hosts("lb", 3, 10), servers: hosts("lb", 3, 10) };
const twoDedicated = { balancers: hosts("lb", 2, 10), servers: hosts("other", 2, 20) };

/** Plays a function of virtualIp.sh, and returns what it has seen. */
async function play(
  scenario: string,
  { balancers, servers }: typeof threeMachines,
): Promise<Record<string, string>> {
  const cwd = mkdtempSync(join(tmpdir(), "kubeadm-ha-virtual-ip-"));
  const certificate = "req -x509 -newkey ed25519 -nodes -subj /CN=ca -keyout /dev/null -out ca.crt";
  execFileSync("openssl", certificate.split(" "), { cwd, stdio: "pipe" });
  const check = { intervalMs: 1000, fall: 3, rise: 2 };
  const haproxy = haproxyConfig({ port, check, metrics }, servers, { etcdTopology: "stacked" });
  writeFileSync(join(cwd, "haproxy.cfg"), haproxy.replace(haproxyCaFile, join(cwd, "ca.crt")));
  for (const [position, own] of balancers.entries()) {
    const peers = balancers.filter((host) => host !== own);
    const vrrp = { routerId: 51, advertIntervalMs: 250, virtualIp, own, peers, position };
    const config = keepalivedConfig(vrrp).replaceAll("@INTERFACE@", "eth0");
    writeFileSync(join(cwd, `${own.name}.conf`), config);
    const network = {
      virtualIp,
      port,
      own: own.address,
      peers: peers.map(({ address }) => address),
      apiServers: servers.map(({ address }) => address),
    };
    const program = loadBalancerCheck({ kind: "haproxy", metrics }, network);
    writeFileSync(join(cwd, `${own.name}.check`), program);
  }
  const namespaces = ["--net", "--pid", "--mount-proc", "--kill-child"];
  try {
    const command = [...namespaces, "bash", script, scenario, step];
    const { stdout } = await promisify(execFile)("unshare", command, { cwd });
    const seen = Object.fromEntries(stdout.split("\n").map((line) => line.split(": ")));
    expect(seen["at first"]).toBe("lb1");
    return seen;
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

jest.setTimeout(600_000);
const unmoved = "lb1 after 0 takeovers";

it("a lossy holder gives the address up, and is a standby after a minute", async () => {
  const seen = await play("lossy_holder", threeMachines);
  expect(seen).toMatchObject({
    "with a lossy holder": "lb2 after 0 takeovers",
    "verdicts with a lossy holder": "lossy good good",
    "after its recovery": "lb2 after 0 takeovers",
  });
  expect(Number(seen["seconds until the move"])).toBeLessThan(60);
  expect(Number(seen["seconds until it is a standby"])).toBeGreaterThan(50);
  expect(Number(seen["seconds until it is a standby"])).toBeLessThan(90);
});

it("of two dedicated hosts, the lossy one only holds it if nobody does", async () => {
  expect(await play("last_resort", twoDedicated)).toMatchObject({
    "with a lossy holder": "lb2",
    "without another load balancer": "lb1",
    alone: unmoved,
  });
});

it("a lossy worker or standby moves nothing", async () => {
  expect(await play("lossy_others", threeMachines)).toMatchObject({
    "with a lossy worker": unmoved,
    "verdicts with a lossy worker": "good good good",
    "verdicts with a lossy standby": "good lossy good",
    "with a lossy standby": unmoved,
  });
});

it("nothing moves if all links lose packets, whatever a stranger offers", async () => {
  expect(await play("all_lossy", threeMachines)).toMatchObject({
    verdicts: "lossy lossy lossy",
    "with a stranger's offers": unmoved,
  });
});

it("a firewall that drops or limits pings is no loss", async () => {
  expect(await play("firewalls", threeMachines)).toMatchObject({
    "without pings": unmoved,
    "verdicts without pings": "good good good",
    "with limited pings": unmoved,
    "verdicts with limited pings": "good good good",
  });
});

it("a standby stays out without routes, and takes over with a new interface", async () => {
  expect(await play("standby_faults", twoDedicated)).toMatchObject({
    "with a standby without routes": unmoved,
    "with a new interface": unmoved,
    "after the holder's death": "lb2",
  });
});

it("the update that brings the check of the link moves nothing", async () => {
  expect(await play("update", twoDedicated)).toMatchObject({ "after an update": unmoved });
});

it("an overload moves nothing, but a frozen HAProxy does", async () => {
  expect(await play("overload", threeMachines)).toMatchObject({
    "in an overload": unmoved,
    "verdicts in an overload": "good good good",
    "with a frozen HAProxy": "lb2",
  });
});
