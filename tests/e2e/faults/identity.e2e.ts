import { expectCorednsReady } from "../support/cluster/coredns";
import { journal } from "../support/cluster/journal";
import { nodes } from "../support/cluster/nodes";
import { withoutState } from "../support/faults/lostState";
import {
  changedBetween,
  expectOnlyPreflights,
  footprintOf,
  type Footprint,
} from "../support/hosts/footprint";
import { findingsOf } from "../support/messages/findings";
import { smallHosts as hosts, small, smallNodes } from "../support/suite/smallCluster";
import type { Edit, HostEntry, StackFile } from "../support/suite/stackFile";

/** The time limit for a run that is refused, in seconds. */
const limit = 120;

function workersOf(stack: StackFile): readonly [HostEntry, HostEntry] {
  const [first, second] = stack.config["kubeadm-ha:workers"];
  if (first === undefined || second === undefined) throw new Error("there are not two workers");
  return [first, second];
}

const footprint = (): Promise<Footprint> => footprintOf(small, hosts);

/** Writes a changed stack file. */
const write = (edit: Edit): void => small.writeStackFile(edit);

let before: Footprint;

beforeAll(async () => {
  await small.ensureCluster();
  await expectCorednsReady(small);
  before = await footprint();
  // Positive control: the footprint contains these.
  const seen = Object.keys(before);
  for (const host of hosts) expect(seen).toContain(`${host} /var/lib/kubeadm-ha/marker`);
  for (const host of smallNodes) {
    expect(seen).toEqual(expect.arrayContaining([`${host} kubelet`, `cluster Node/${host}`]));
    const said = (await journal(small, host, 0)).map(([, text]) => text);
    expect(said).toContain("join: end");
  }
});

/** Expects that no host was reset or restarted, and that none joined again. */
async function expectUntouched(): Promise<void> {
  expect(changedBetween(before, await footprint())).toEqual([]);
  for (const node of (await nodes(small)).values())
    expect([node.name, node.ready]).toEqual([node.name, true]);
}

/** Runs `pulumi up`, which must fail after the preflight, without any other step on any host. */
async function refused(): Promise<string> {
  const begin = Date.now();
  const output = await small.failingUp();
  const seconds = (Date.now() - begin) / 1000;
  console.log(`failed after ${seconds.toFixed(1)} s`);
  expect(seconds).toBeLessThan(limit);
  await expectOnlyPreflights(small, hosts, begin);
  await expectUntouched();
  return output;
}

/** Restores the stack file: nothing is to do, and no host is contacted. */
async function putBack(): Promise<void> {
  const logins = await small.sshLoginsOf(hosts);
  small.writeStackFile();
  await small.pulumiUp();
  expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  expect(await small.sshLoginsOf(hosts)).toEqual(logins);
  await expectUntouched();
}

describe("refused without any change:", () => {
  it("two workers with swapped addresses", async () => {
    write((stack) => {
      const [first, second] = workersOf(stack);
      const { address, ssh } = first;
      Object.assign(first, { address: second.address, ssh: second.ssh });
      Object.assign(second, { address, ssh });
    });
    const output = await refused();
    expect(findingsOf(output, "w1")).toContain("is w2 (worker) of this cluster, or a copy of it");
    expect(findingsOf(output, "w2")).toContain("is w1 (worker) of this cluster, or a copy of it");
    await putBack();
  });
});

describe("a lost state", () => {
  it("makes the preflight refuse every host, with a fix; nothing is initialized again", async () => {
    small.writeStackFile();
    const output = await withoutState(small, refused);
    for (const host of hosts) {
      expect(findingsOf(output, host)).toMatch(
        new RegExp(
          `belongs to another cluster of kubeadm-ha \\(id \\S+, host ${host}\\);.*restore or rebuild its state`,
        ),
      );
    }
  });

  it("has nothing to do after it was restored", async () => {
    await putBack();
  });
});
