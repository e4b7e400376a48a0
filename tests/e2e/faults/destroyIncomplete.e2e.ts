import { stateResources } from "../../../lab/state";
import { journal } from "../support/cluster/journal";
import { killDuringUp } from "../support/faults/interruption";
import { moments } from "../support/faults/moments";
import { expectClean } from "../support/hosts/leftovers";
import { allHosts, external, virtualIp } from "../support/suite/external";

/** Pulling an image hangs. Otherwise a node's preparation could end while Pulumi starts again. */
const hangingPulls = `cat > /usr/local/sbin/ctr <<'END'
#!/bin/sh
case "$*" in *"images pull"*) sleep 600 ;; esac
exec /usr/bin/ctr "$@"
END
chmod +x /usr/local/sbin/ctr`;

const endsOldStep = "teardown: ending the step of process ";
const text = ([, line]: readonly [at: number, text: string]): string => line;

// cp1 keeps the ctr that hangs.
afterAll(() => external.removeHosts());

describe("destroy after kill -9 of Pulumi during the creation", () => {
  it("while packages are being installed: the step is ended, and all hosts are clean", async () => {
    const moment = moments.packages("cp1");
    external.writeStackFile();
    await external.freshHosts();
    const before = await packages();
    await external.outputOf(moment.on, hangingPulls);
    await killDuringUp(external, moment);
    const begin = Date.now();
    await external.pulumiDestroy();
    const said = new Map(
      await Promise.all(
        allHosts.map(
          async (host) => [host, (await journal(external, host, begin)).map(text)] as const,
        ),
      ),
    );
    const ended = said.get(moment.on)?.filter((line) => line.startsWith(endsOldStep)) ?? [];
    expect(ended).toHaveLength(1);
    // Positive control: every host had something to clean.
    for (const [host, lines] of said)
      expect([host, lines]).toEqual([host, expect.arrayContaining(["teardown: clean"])]);
    await expectClean(external, allHosts, virtualIp);
    expect(await packages()).toEqual(before);
    expect(stateResources(external.lab)).toBe(0);
  });
});

/** Each host's packages and their states. */
async function packages(): Promise<readonly (readonly [host: string, packages: string])[]> {
  const list = "dpkg-query -W -f '${Package} ${Version} ${db:Status-Abbrev}\\n'";
  return Promise.all(
    allHosts.map(async (host) => [host, await external.outputOf(host, list)] as const),
  );
}
