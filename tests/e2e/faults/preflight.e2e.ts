import { updateKnownHosts } from "../../../lab/hosts/knownHosts";
import { hostNamed, readStack } from "../../../lab/stack";
import { isolate, powerOff } from "../support/faults/machines";
import { touchedHosts, uploadsOn } from "../support/hosts/traces";
import { findingsOf } from "../support/messages/findings";
import { refusedUp } from "../support/messages/refusal";
import { failureOf } from "../support/messages/stepFailure";
import { smallHosts as hosts, small } from "../support/suite/smallCluster";

/** The hosts that the product has changed. */
const touched = (): Promise<string[]> => touchedHosts(small, hosts);

beforeAll(async () => {
  small.writeStackFile();
  await small.freshHosts();
});
/** The expected messages for each host. */
const messages: Readonly<Record<(typeof hosts)[number], { what: RegExp; fix: RegExp }>> = {
  lb: { what: /another SSH host key/, fix: /known_hosts.*run `pulumi up` again/ },
  cp1: { what: /rejects the stack's SSH key/, fix: /authorized_keys.*run `pulumi up` again/ },
  w1: { what: /does not answer/, fix: /check that it is up.*run `pulumi up` again/ },
  w2: {
    what: /nothing accepts SSH connections/,
    fix: /check that it is up.*run `pulumi up` again/,
  },
};

/** A key that no host has. */
const otherKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFF3uOtpJvj8O0d+wpTv5ox1Vd20FasRlHAmA5/hkvlc";

describe("hosts that cannot be reached", () => {
  it("are reported all at once, each with its problem and a fix", async () => {
    const stack = readStack(small.lab);
    const { port } = hostNamed(stack, "lb", small.lab);
    updateKnownHosts(stack.knownHosts, [{ port, key: otherKey }], { only: false });
    await small.outputOf("cp1", "rm ~admin/.ssh/authorized_keys");
    await isolate(small, "w1");
    await powerOff(small, "w2");
    // Afterwards the lab reconnects and starts the hosts, adds the SSH key, and records the host keys.
    const output = await refusedUp(small, "hosts that cannot be reached", 240).finally(() =>
      small.addHosts(),
    );
    for (const host of hosts) {
      const { step, what, fix } = failureOf(output, host);
      expect(step).toBe("preflight");
      expect(what).toMatch(messages[host].what);
      expect(fix).toMatch(messages[host].fix);
    }
    expect(await touched()).toEqual([]);
  });
});

const listen = (port: number): string =>
  `systemd-run --quiet --unit kha-port-${port} perl -MIO::Socket::INET -e ` +
  `'my $s = IO::Socket::INET->new(LocalPort => ${port}, Listen => 5) or die; sleep'`;

/** In a container the clock is not checked. This makes a host report that it is not a container. */
const noContainer =
  "printf '#!/bin/sh\\nexit 1\\n' > /usr/local/bin/systemd-detect-virt && chmod 0755 /usr/local/bin/systemd-detect-virt";

describe("hosts that fail the preflight", () => {
  it("are reported all at once, each with all its problems, and no host is changed", async () => {
    await small.outputOf("lb", listen(6443));
    await small.outputOf("cp1", `${listen(10250)} && ${listen(2379)}`);
    await small.outputOf("cp1", "mkdir -p /etc/kubernetes && touch /etc/kubernetes/kubelet.conf");
    await small.outputOf("w1", "sed -i 's/^VERSION_ID=.*/VERSION_ID=11/' /etc/os-release");
    await small.outputOf("w1", `ip route add prohibit ${small.addressOf("lb")}`);
    await small.outputOf("w2", "chmod 0000 /etc/sudoers.d/* && mv /etc/sudoers.d /etc/sudoers.off");
    const output = await small.failingUp();
    expect(findingsOf(output, "lb")).toMatch(/listens on port 6443: perl, process \d+/);
    expect(findingsOf(output, "cp1")).toMatch(/a Kubernetes that kubeadm-ha did not install/);
    expect(findingsOf(output, "cp1")).toMatch(
      /listens on port 2379: perl[^]*listens on port 10250: perl/,
    );
    expect(findingsOf(output, "w1")).toMatch(
      /runs debian 11;[^]*does not reach the API's endpoint \S+ port 6443: Permission denied;/,
    );
    expect(output).toContain("w2: preflight: user admin cannot use sudo without a password");
    expect(await touched()).toEqual([]);
  });

  it("are reported when they are clones or have no route to each other, and no host is changed", async () => {
    await small.outputOf("lb", "systemctl stop kha-port-6443");
    await small.outputOf(
      "cp1",
      "systemctl stop kha-port-10250 kha-port-2379; rm -r /etc/kubernetes",
    );
    await small.outputOf("w1", "sed -i 's/^VERSION_ID=.*/VERSION_ID=12/' /etc/os-release");
    await small.outputOf("w1", `ip route del prohibit ${small.addressOf("lb")}`);
    await small.outputOf("w2", "mv /etc/sudoers.off /etc/sudoers.d && chmod 0440 /etc/sudoers.d/*");
    const id = await small.outputOf("w1", "cat /etc/machine-id");
    await small.outputOf("w2", "cp /etc/machine-id /root/own && cat > /etc/machine-id", `${id}\n`);
    await small.outputOf("w2", noContainer);
    await small.outputOf("w2", `ip route add prohibit ${small.addressOf("cp1")}`);
    const output = await small.failingUp();
    expect(findingsOf(output, "w2")).toContain("has the same machine-id as w1");
    expect(findingsOf(output, "w2")).toContain(`has no route to cp1, ${small.addressOf("cp1")};`);
    const warned = output.match(/\w+: preflight: nothing synchronizes this host's clock/g);
    expect(new Set(warned)).toEqual(
      new Set(["w2: preflight: nothing synchronizes this host's clock"]),
    );
    expect(await touched()).toEqual([]);
    for (const host of hosts) expect(await uploadsOn(small, host)).toBe("");
  });

  it("join when the problems are fixed, also with one step at a time", async () => {
    await small.outputOf("w2", "cat /root/own > /etc/machine-id; rm /usr/local/bin/systemd-det*");
    await small.outputOf("w2", `ip route del prohibit ${small.addressOf("cp1")}`);
    // A hook that waited for the engine would occupy its only operation forever.
    await small.pulumiUp(["--parallel", "1"]);
    expect(await touched()).toEqual(hosts);
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
