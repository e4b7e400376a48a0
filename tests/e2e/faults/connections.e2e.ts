import { journal } from "../support/cluster/journal";
import { readyNodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { disturbUp, logged, type DisturbedRun } from "../support/faults/disturbedRun";
import { powerOff, powerOn } from "../support/faults/machines";
import {
  cutSessionOfStep,
  limitStartups,
  occupyStartups,
  rejectedConnections,
  unlimitStartups,
} from "../support/faults/sshServer";
import { failureOf } from "../support/messages/stepFailure";
import { small, smallNodes } from "../support/suite/smallCluster";
import type { Edit } from "../support/suite/stackFile";

/** The product's messages about such connections. */
const messages = {
  lost: { what: /was lost/, fix: /run `pulumi up` again/ },
  rejected: {
    what: /closes connections before the login/,
    fix: /MaxStartups.*run `pulumi up` again/,
  },
};

/** Seconds until a lost host is noticed: the kernel sends nine keepalives, one every 15 s. */
const silence = 9 * 15 + 15;

const further =
  (...names: ("w3" | "w4")[]): Edit =>
  (stack) => {
    const entries = names.map((name) => small.hostEntry(name, name === "w3" ? 23 : 24));
    stack.config["kubeadm-ha:workers"].push(...entries);
  };

beforeAll(() => small.ensureCluster());

describe("a new worker that is powered off while packages are installed", () => {
  let run: DisturbedRun;

  beforeAll(async () => {
    small.writeStackFile(further("w3"));
    await small.addHosts();
    run = await disturbUp(
      small,
      logged(small, "w3", "prepare-node: installing conntrack"),
      async () => {
        // apt downloads first. When dpkg unpacks, packages are partly installed.
        await small.outputOf(
          "w3",
          "timeout 60 bash -c 'until pgrep -f \"[d]pkg .*--unpack\"; do sleep 0.05; done'",
        );
        await powerOff(small, "w3");
      },
    );
  });

  it("makes the run fail within a time limit, with a message that names it", async () => {
    console.log(`power lost during prepare: ended after ${run.secondsAfter.toFixed(1)} s`);
    expect(run.code).not.toBe(0);
    expect(run.secondsAfter).toBeLessThan(silence + 60);
    const { step, what, fix } = failureOf(run.output, "w3");
    expect([step, what, fix]).toEqual([
      "prepare-node",
      expect.stringMatching(messages.lost.what),
      expect.stringMatching(messages.lost.fix),
    ]);
    expect(await readyNodes(small)).toEqual(smallNodes);
  });

  it("joins in the next run when it is back", async () => {
    await powerOn(small, "w3");
    const left = await small.outputOf("w3", "dpkg --audit; ls /var/lib/dpkg/updates");
    console.log(`unfinished work of dpkg:\n${left}`);
    expect(left).not.toBe("");
    await small.pulumiUp();
    expect(await readyNodes(small)).toEqual([...smallNodes, "w3"]);
    expect(await small.outputOf("w3", "dpkg --audit; ls /var/lib/dpkg/updates")).toBe("");
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});

describe("a connection that is lost while its step runs", () => {
  let begin: number;
  let cut: DisturbedRun;
  let next: DisturbedRun;
  /** When the old step could continue; milliseconds since 1970. */
  let released: number;

  // Another process holds dpkg's lock, so the step runs until that process ends.
  const lockDpkg =
    "systemd-run --quiet --unit kha-dpkg perl -MFcntl=:DEFAULT,:seek -e '" +
    'sysopen(my $f, "/var/lib/dpkg/lock-frontend", O_RDWR | O_CREAT) or die; ' +
    'my $lock = pack("s s x4 q q i x4", F_WRLCK, SEEK_SET, 0, 0, 0); fcntl($f, F_SETLK, $lock) or die; sleep\'';

  beforeAll(async () => {
    small.writeStackFile(further("w3", "w4"));
    await small.addHosts();
    await small.outputOf("w4", lockDpkg);
    await eventually(10, () =>
      small.outputOf("w4", "lslocks -o COMMAND,PATH | grep -E 'perl.*dpkg'"),
    );
    begin = Date.now();
    cut = await disturbUp(small, logged(small, "w4", "prepare-node: installing"), () =>
      cutSessionOfStep(small, "w4"),
    );
    const waits = (): Promise<string> => small.outputOf("w4", "pgrep -x flock");
    next = await disturbUp(small, waits, async () => {
      released = Date.now();
      await small.outputOf("w4", "systemctl stop kha-dpkg");
    });
  });

  it("makes the run fail immediately, with a message that names the host", () => {
    expect(cut.code).not.toBe(0);
    expect(cut.secondsAfter).toBeLessThan(60);
    const { step, what, fix } = failureOf(cut.output, "w4");
    expect([step, what, fix]).toEqual([
      "prepare-node",
      expect.stringMatching(messages.lost.what),
      expect.stringMatching(messages.lost.fix),
    ]);
  });

  it("does not end the step: the next run waits for it and continues", async () => {
    if (next.code !== 0) throw new Error(next.output);
    const lines = await journal(small, "w4", begin);
    const edges = lines.filter(([, text]) => /^prepare-node: (begin|end)$/.test(text));
    expect(edges.map(([, text]) => text.split(" ")[1])).toEqual(["begin", "end", "begin", "end"]);
    const [, [firstEnd = 0] = []] = edges;
    // The next run's step had started before the first one ended.
    expect(firstEnd).toBeGreaterThan(released);
    expect(await readyNodes(small)).toEqual([...smallNodes, "w3", "w4"]);
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});

describe("an SSH server that rejects connections (MaxStartups)", () => {
  beforeAll(async () => {
    small.writeStackFile();
    await limitStartups(small, "cp1");
  });
  afterAll(() => unlimitStartups(small, "cp1"));

  it("is retried, then reported, and nothing has changed", async () => {
    const begin = Date.now();
    const held = await occupyStartups(small, "cp1");
    const own = await rejectedConnections(small, "cp1", begin);
    const output = await small.failingUp().finally(() => held.close());
    const seconds = (Date.now() - begin) / 1000;
    console.log(
      `an SSH server that rejects all connections: reported after ${seconds.toFixed(1)} s`,
    );
    expect(seconds).toBeLessThan(90);
    // The first attempt and ten retries.
    expect((await rejectedConnections(small, "cp1", begin)) - own).toBeGreaterThanOrEqual(11);
    const { what, fix } = failureOf(output, "cp1");
    expect(what).toMatch(messages.rejected.what);
    expect(fix).toMatch(messages.rejected.fix);
    expect(await readyNodes(small)).toEqual([...smallNodes, "w3", "w4"]);
  });

  it("is retried until it accepts connections", async () => {
    const begin = Date.now();
    const held = await occupyStartups(small, "cp1");
    const own = await rejectedConnections(small, "cp1", begin);
    const freed = eventually(90, async () => {
      const count = await rejectedConnections(small, "cp1", begin);
      // Two connections only ask whether cp1 is up, before its firewall is to learn of the removed hosts.
      if (count < own + 2 + 3) throw new Error(`cp1 has rejected ${count - own} connections`);
    }).finally(() => held.close());
    const [run] = await Promise.all([small.pulumiUp(), freed]);
    for (const step of ["check-members", "reconcile-members", "verify"]) {
      expect(run.changed).toContain(`updated ${step}`);
    }
    expect(run.changed).toEqual(
      expect.arrayContaining(["deleted w3-teardown", "deleted w4-teardown"]),
    );
    expect(await readyNodes(small)).toEqual(smallNodes);
    await small.removeSurplus();
  });
});
