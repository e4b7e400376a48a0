import { stateResources } from "../../../lab/state";
import { allHosts } from "../support/suite/external";
import { killDuringUp, type Interruption } from "../support/faults/interruption";
import { journal } from "../support/cluster/journal";
import { expectClean } from "../support/hosts/leftovers";
import { suite } from "../support/suite/suites";

const faults = suite("externalFaults");
const virtualIp = "198.18.28.9";

/** A moment during the creation of a cluster. */
type Moment = Interruption & {
  readonly when: string;
  /** Whether the host's step certainly still runs when its teardown begins, which must end it. */
  readonly stillRuns: boolean;
};

/** Pulling an image hangs. Otherwise a node's preparation could end while Pulumi starts again. */
const hangingPulls = `cat > /usr/local/sbin/ctr <<'END'
#!/bin/sh
case "$*" in *"images pull"*) sleep 600 ;; esac
exec /usr/bin/ctr "$@"
END
chmod +x /usr/local/sbin/ctr`;

const endsOldStep = "teardown: ending the step of process ";
const text = ([, line]: readonly [at: number, text: string]): string => line;

const moments: readonly Moment[] = [
  {
    when: "packages are being installed",
    on: "cp1",
    line: "prepare-node: installing ",
    resource: "cp1-prepare",
    stillRuns: true,
  },
  {
    when: "etcd2 is a learner",
    on: "etcd2",
    line: "join-etcd: learner added",
    before: "join-etcd: promoted",
    resource: "etcd2-join",
    stillRuns: false,
  },
  {
    when: "kubeadm init runs",
    on: "cp1",
    line: "init: kubeadm init",
    before: "init: kubeadm init has ended",
    resource: "init",
    stillRuns: false,
  },
];

describe("destroy after kill -9 of Pulumi during the creation", () => {
  it.each(moments)("while $when: all hosts are clean", async ({ when, stillRuns, ...moment }) => {
    faults.writeStackFile();
    await faults.freshHosts();
    const before = await packages();
    if (stillRuns) await faults.outputOf(moment.on, hangingPulls);
    await killDuringUp(faults, moment);
    const begin = Date.now();
    const run = await faults.pulumiDestroy();
    const said = new Map(
      await Promise.all(
        allHosts.map(
          async (host) => [host, (await journal(faults, host, begin)).map(text)] as const,
        ),
      ),
    );
    const ended = said.get(moment.on)?.filter((line) => line.startsWith(endsOldStep)) ?? [];
    console.log(
      `destroy while ${when}: ${run.seconds.toFixed(1)} s; old step ended: ${ended.length > 0}`,
    );
    if (stillRuns) expect(ended).toHaveLength(1);
    // Positive control: every host had something to clean.
    for (const [host, lines] of said)
      expect([host, lines]).toEqual([host, expect.arrayContaining(["teardown: clean"])]);
    await expectClean(faults, allHosts, virtualIp);
    expect(await packages()).toEqual(before);
    expect(stateResources(faults.lab)).toBe(0);
  });
});

/** Each host's packages and their states. */
async function packages(): Promise<readonly (readonly [host: string, packages: string])[]> {
  const list = "dpkg-query -W -f '${Package} ${Version} ${db:Status-Abbrev}\\n'";
  return Promise.all(
    allHosts.map(async (host) => [host, await faults.outputOf(host, list)] as const),
  );
}
