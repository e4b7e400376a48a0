import { nodes, readyNodes } from "../support/cluster/nodes";
import { failureOf } from "../support/messages/stepFailure";
import { small, smallNodes } from "../support/suite/smallCluster";

beforeAll(() => small.ensureCluster());
afterAll(() => small.writeStackFile());

/** What would change if a step logged in to w2, or if w2 were drained or had to join again. */
async function tracesOfW2(): Promise<unknown> {
  return {
    logins: await small.sshLoginsOf(["w2"]),
    kubelet: await small.outputOf("w2", "systemctl show -p ActiveState -p InvocationID kubelet"),
    uid: (await nodes(small)).get("w2")?.uid,
    cordoned: await small.kubectl("get node w2 -o jsonpath={.spec.unschedulable}"),
  };
}

describe("`pulumi up --continue-on-error` that removes w2, and adds a w3 that does not answer,", () => {
  it("leaves w2 alone; the former file gives a green run", async () => {
    const before = await tracesOfW2();
    // w3 has no machine, so known_hosts has no key for it.
    const read = "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub";
    const hostKey = await small.outputOf("cp1", read);
    small.writeStackFile(({ config }) => {
      const entry = small.hostEntry("w3", 23);
      const ssh = { ...entry.ssh, hostKey };
      config["kubeadm-ha:workers"][1] = { ...entry, ssh };
    });
    const output = await small.failingUp(["--continue-on-error"]);
    expect(failureOf(output, "w3").step).toBe("preflight");
    expect(output).toContain("w3-preflight failed, so this run removes no host");
    expect(await tracesOfW2()).toEqual(before);

    small.writeStackFile();
    await small.pulumiUp();
    expect(await tracesOfW2()).toEqual(before);
    expect(await readyNodes(small)).toEqual(smallNodes);
  });
});
