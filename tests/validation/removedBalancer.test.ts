// The removal of a load balancer, with the real keepalived and the step's real program in network namespaces.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { programOf } from "../../components/programs/bundle";
import { keepalivedConfig } from "../../components/render/loadBalancer/keepalived";
import { loadBalancerCheckFile } from "../../components/render/loadBalancer/loadBalancerCheck";
import { assignments } from "../../components/text/assignments";
import { hosts } from "../support/stackFile";

const virtualIp = "192.168.1.9";
const balancers = hosts("lb", 3, 10);
let seen: Record<string, string>;
/** The changes of each host's addresses while lb1 is removed. */
let changes: string[][];

beforeAll(() => {
  const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-vrrp-"));
  const writeConfigs = (group: typeof balancers, suffix: string): void => {
    for (const [position, own] of group.entries()) {
      const peers = group.filter((host) => host !== own);
      const settings = { routerId: 51, advertIntervalMs: 250, virtualIp, own, peers, position };
      const text = keepalivedConfig(settings)
        .replaceAll("@INTERFACE@", "eth0")
        .replaceAll(loadBalancerCheckFile, "/usr/bin/true");
      writeFileSync(join(folder, `${own.name}${suffix}.conf`), text);
    }
  };
  writeConfigs(balancers, "");
  writeConfigs(balancers.slice(1), "-later");
  for (const { name } of balancers) {
    const values = { CLUSTER_ID: "c1", VIRTUAL_IP: virtualIp, PORT: "6443", TAKEOVER_SECONDS: "1" };
    const input = assignments({ HOST_NAME: name, ...values }) + programOf("leave-load-balancer");
    writeFileSync(join(folder, `${name}.leave`), input);
  }
  const namespaces = ["--net", "--pid", "--mount-proc", "--kill-child"];
  const script = join(__dirname, "../support/removedBalancer.sh");
  try {
    const printed = execFileSync("unshare", [...namespaces, "bash", script], {
      cwd: folder,
      encoding: "utf8",
    });
    seen = Object.fromEntries(printed.split("\n").map((line) => line.split(/: (.*)/)));
    changes = balancers.map(
      ({ name }) => readFileSync(join(folder, `${name}.handover`), "utf8").match(/^\[.+/gm) ?? [],
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
}, 600_000);

it("two hosts have the virtual IP if the others only forget its holder", () => {
  expect(seen).toMatchObject({ "at first": "lb1", "forgotten without the step": "lb1 lb2" });
});

it("with the step, the address moves once, and within a second", () => {
  expect(seen).toMatchObject({
    "set back": "lb1",
    "step of the holder": "0 ",
    "forgotten after the step": "lb2",
  });
  expect(changes).toEqual([
    [expect.stringMatching(/\] Deleted .* inet 192\.168\.1\.9\//)],
    [expect.stringMatching(/\] \d+: eth0 +inet 192\.168\.1\.9\//)],
    [],
  ]);
  const [givenUp = NaN, taken = NaN] = changes.flat().map((line) => Date.parse(line.slice(1, 24)));
  expect(Math.abs(taken - givenUp)).toBeLessThan(1000);
});

it("the holder keeps the address if nobody takes it over", () => {
  expect(seen["step without a successor"]).toBe(
    `1 lb2: leave-load-balancer: no other load balancer takes over the virtual IP ${virtualIp}, so this host keeps it`,
  );
  expect(seen["at last"]).toBe("lb2");
});
