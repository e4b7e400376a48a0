import { fullName } from "../../../lab/resourceNames";
import { nodes } from "../support/cluster/nodes";
import { expectClean } from "../support/hosts/leftovers";
import { small, smallHosts, smallNodes } from "../support/suite/smallCluster";
import { networkSettings } from "../support/suite/stackFile";

/** Other pod addresses than those that are still configured on the host that was not cleaned. */
const otherPodNetwork = networkSettings({ podSubnet: "10.245.0.0/16" });

beforeAll(() => small.ensureCluster());

afterAll(() => small.removeHosts());

describe("a host that pulumi destroy cannot reach", () => {
  it("makes the run fail within a time limit; with --continue-on-error the other hosts are clean", async () => {
    await small.outputOf("w1", "systemctl stop ssh.socket ssh.service 2>/dev/null || true");
    const begin = Date.now();
    const output = await small.failingDestroy(["--continue-on-error"]);
    const seconds = (Date.now() - begin) / 1000;
    console.log(`destroy with an unreachable host: failed after ${seconds.toFixed(1)} s`);
    expect(seconds).toBeLessThan(120);
    const failed = [...output.matchAll(/Command \((\S+)\):\s+error:/g)].map((found) => found[1]);
    expect(failed).toEqual([fullName("w1-claim")]);
    expect(output).toContain("connection refused");
    await expectClean(
      small,
      smallHosts.filter((host) => host !== "w1"),
    );
    expect(await small.outputOf("w1", "pgrep -c kubelet")).toBe("1");
  });

  it("joins the next cluster, which has another pod network", async () => {
    await small.outputOf(
      "w1",
      "systemctl start ssh.socket ssh.service 2>/dev/null || systemctl start ssh",
    );
    small.writeStackFile(otherPodNetwork);
    await small.pulumiUp();
    const found = await nodes(small);
    expect([...found.keys()].sort()).toEqual([...smallNodes]);
    for (const { name, ready } of found.values()) expect([name, ready]).toEqual([name, true]);
    const bridge = await small.outputOf("w1", "ip -4 -oneline address show dev cni0");
    expect(bridge).toContain(" 10.245.");
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
