// The guard of the nodes, with real connections and the kernel's packet filter, in network namespaces without a way out.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { nodeGuard } from "../../components/render/loadBalancer/guard";
import { managedLoadBalancerOf } from "../../config/facts/topology";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

let seen: Record<string, string>;

beforeAll(() => {
  const file = stackFile({ kind: "nginx", workers: 5 });
  const ports = [{ name: "mqtt", port: 1883, nodePort: 31883 }];
  const spec = specOf({ ...file, loadBalancer: { ...file.loadBalancer, ports } as any });
  const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-guard-"));
  writeFileSync(join(folder, "guard-nodes"), nodeGuard(spec, managedLoadBalancerOf(spec)!));
  const namespaces = ["--net", "--pid", "--mount-proc", "--kill-child"];
  const script = join(__dirname, "../support/guardedNodes.sh");
  try {
    const printed = execFileSync("unshare", [...namespaces, "bash", script], {
      cwd: folder,
      encoding: "utf8",
    });
    seen = Object.fromEntries(printed.split("\n").map((line) => line.split(/: (.*)/)));
  } finally {
    rmSync(folder, { recursive: true });
  }
}, 600_000);

it("the load balancer's idle connection to a silent node is closed within 15 seconds, and no other user's", () => {
  expect(seen).toMatchObject({
    w1: "closed",
    "other-user": "open",
    log: "w1 does not answer: closing the connections to it",
  });
  expect(Number(seen["seconds"])).toBeLessThanOrEqual(15);
});

it.each([
  ["only drops the guard's question", "w2"],
  ["drops that, and refuses new connections", "w3"],
  ["is healthy", "w4"],
  ["was away for two seconds", "w5"],
])("a node that %s keeps its connections", (_, name) => {
  expect(seen[name]).toBe("open");
});
