import { clusterStatus } from "../../../../lab/pulumi";
import {
  expectAnnouncedRoute,
  expectBothFamilies,
  expectNothingLeft,
  explained,
  ipv6Sysctls,
} from "../cluster/dualStack";
import { eventually } from "../eventually";
import { rebooted } from "../faults/reboots";
import { expectNoDrift } from "../hosts/drift";
import { takeSnapshots, type Snapshots } from "../hosts/hostSnapshot";
import type { Edit } from "./stackFile";
import type { Suite } from "./suite";

const nodes = ["cp1", "w1"];

/** What differs between the scenarios. */
export interface DualStackCluster {
  readonly edit: Edit;
  /**
   * Whether only one node starts at a time: w1 joins in a second run, and only cp1 restarts. Cilium compiles its programs at each start,
   * and for both families the lab's two cores take too long for that on two nodes at once. Default: false.
   */
  readonly oneAtATime?: boolean;
}

/**
 * Declares the life of a cluster with dual stack, from its creation to its destruction. On cp1 the kernel reads the router's
 * advertisements, and on w1 systemd-networkd does.
 *
 * @param more declares further tests, which run before the nodes restart.
 */
export function dualStackTests(
  pair: Suite,
  { edit, oneAtATime = false }: DualStackCluster,
  more: (expectDualStack: () => Promise<void>) => void,
): void {
  const restarted = oneAtATime ? ["cp1"] : nodes;
  let before: Snapshots;
  let sysctlsBefore: string[];

  beforeAll(async () => {
    await pair.removeHosts();
    pair.writeMachines({ w1: { system: "ubuntu-like" } });
    pair.writeStackFile(edit);
    await pair.addHosts();
    sysctlsBefore = await ipv6Sysctls(pair, nodes);
    before = await takeSnapshots(pair, nodes);
    for (const workers of oneAtATime ? [0, 1] : [1]) {
      pair.writeStackFile((stack) => {
        edit(stack);
        stack.config["kubeadm-ha:workers"].splice(workers);
      });
      const { seconds } = await explained(pair, pair.pulumiUp());
      console.log(`the run with ${workers + 1} of 2 nodes took ${seconds.toFixed(0)} s`);
    }
  });

  afterAll(async () => {
    if (process.env["KUBEADM_HA_KEEP"] !== "1") await pair.removeHosts();
    pair.writeMachines();
  });

  async function expectDualStack(): Promise<void> {
    await explained(pair, expectBothFamilies(pair, nodes));
    expect(await ipv6Sysctls(pair, nodes)).toEqual(["1 1 2", "1 1 0"]);
    await expectAnnouncedRoute(pair, nodes);
  }

  it("pods and a Service answer in both families, and the nodes keep the announced route", () =>
    expectDualStack());

  it("status is healthy, and nothing has drifted", async () => {
    await eventually(60, async () => {
      expect(await clusterStatus(pair.lab, ["--probe"])).toMatchObject({ code: 0 });
    });
    await expectNoDrift(pair, ["lb", ...nodes]);
  });

  more(expectDualStack);

  it(`the same holds after a restart of ${restarted.join(" and ")}`, async () => {
    await rebooted(pair, restarted);
    await expectDualStack();
  });

  it("pulumi destroy leaves nothing, and the hosts keep the announced route", async () => {
    await pair.pulumiDestroy();
    expect(await ipv6Sysctls(pair, nodes)).toEqual(sysctlsBefore);
    await expectAnnouncedRoute(pair, nodes);
    await expectNothingLeft(pair, before);
  });
}
