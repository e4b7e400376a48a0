import type { Status } from "../../../cli/shared/health/status";
import { clusterStatus } from "../../../lab/pulumi";
import { addGpuRuntime, gpuDropIn, runGpuPod } from "../support/cluster/gpuDropIn";
import { expectPodNetwork } from "../support/cluster/podNetwork";
import { eventually } from "../support/eventually";
import { maintain, whileHostsReboot } from "../support/faults/maintenance";
import { driftOf, expectNoDrift } from "../support/hosts/drift";
import { publishSecurityUpdate, upgradeUnattended } from "../support/hosts/securityUpdate";
import {
  allRolesWork,
  machines,
  removeUbuntuMachines,
  three,
  threeMachines,
  ubuntuMachines,
  virtualIp,
} from "../support/suite/threeMachines";
import { startWriter } from "../support/writes/writer";

const onAll = (command: string): Promise<string[]> =>
  Promise.all(machines.map((host) => three.outputOf(host, command)));

async function status(): Promise<Status> {
  return JSON.parse((await clusterStatus(three.lab, ["--json"])).stdout) as Status;
}

/** A line `host service id` for each running service. The id is new after a restart. */
async function services(): Promise<string[]> {
  const list = `systemctl list-units --type=service --state=running --plain --no-legend | while read -r unit _; do
    echo "$(hostname) \${unit%.service} $(systemctl show --value -p InvocationID "$unit")"; done`;
  return (await onAll(list)).flatMap((lines) => lines.split("\n"));
}

beforeAll(async () => {
  three.writeStackFile((stack) => {
    threeMachines(stack);
    delete stack.config["kubeadm-ha:monitoring"];
  });
  await ubuntuMachines();
});

afterAll(removeUbuntuMachines);

describe("three machines like Ubuntu", () => {
  it("with ufw become a cluster after the commands that the preflight prints", async () => {
    await onAll("ufw allow 22/tcp && ufw --force enable");
    // Without its dependents, the run ends after the preflights.
    const { output } = await three.pulumiUp([
      "--exclude",
      "**::cluster-hosts-ready",
      "--exclude-dependents",
    ]);
    for (const host of machines) {
      const advice = new RegExp(
        `${host}: .*ufw is active[^]*?where that is not so yet: (.*) \\(kubeadm-ha/docs`,
      );
      await three.outputOf(host, `set -e; ${advice.exec(output)?.[1] ?? "false"}`);
    }
    await three.pulumiUp();
    expect(
      await onAll(
        "ufw status verbose | grep -c '^Status: active\\|^Default: deny .*deny (routed)'",
      ),
    ).toEqual(["2", "2", "2"]);
    await allRolesWork();
  });

  it("take a drop-in of version 3, and give pods all the files that the lab allows", async () => {
    expect(await addGpuRuntime(three, "cp2")).toBe(3);
    // containerd's own unit would give 1024. The default is higher than the lab's hosts can go.
    expect(await runGpuPod(three, "cp2")).toBe(20_000);
    await expectNoDrift(three, machines);
  });

  it("start containerd with a drop-in that undoes a setting, and status and drift report it", async () => {
    const change = (from: string, to: string): Promise<string> =>
      three.outputOf(
        "cp2",
        `sed -i "s|conf_dir = '${from}'|conf_dir = '${to}'|" ${gpuDropIn} && systemctl restart containerd`,
      );
    await change("/etc/cni/net.d", "/etc/cni/net.d/");
    const undone = expect.stringMatching(/undoes settings of kubeadm-ha: \S*cni\.conf_dir$/);
    await eventually(30, async () => {
      expect((await status()).problems).toMatchObject([
        { name: "ContainerdDropInConflict", text: undone },
      ]);
    });
    expect((await driftOf(three)).hosts.flatMap(({ differences }) => differences)).toMatchObject([
      { kind: "drop-in", found: undone },
    ]);
    await change("/etc/cni/net.d/", "/etc/cni/net.d");
  });

  it("keep the API through an unattended update and a restart of networkd on all of them", async () => {
    const holders = await onAll(`ip -4 -oneline address show to ${virtualIp}`);
    const network = "ip -4 route; ip -4 -brief address";
    const [before, routes] = [await services(), await onAll(network)];
    await publishSecurityUpdate(three, machines);
    const writer = await startWriter(three, { on: machines[holders.indexOf("")] ?? "" });
    await upgradeUnattended(three, machines);
    const after = await services();
    await onAll(
      "systemctl daemon-reload && networkctl reload && systemctl restart systemd-networkd",
    );
    await writer.steady(Date.now(), 100);
    const { lost, gap, acknowledged, attempted } = await writer.stop();
    const gone = before.filter((line) => !after.includes(line));
    const restarted = [...new Set(gone.map((line) => line.split(" ")[1]))].sort();
    console.log(
      `gap: ${gap.toFixed(1)} s, ${acknowledged} of ${attempted} acknowledged; restarted: ${restarted.join(", ")}`,
    );
    expect(lost).toEqual([]);
    expect(gap).toBeLessThan(10);
    // Positive control: needrestart has done its work.
    expect(restarted).toContain("rsyslog");
    // The approver of the kubelets' certificates may restart at any time.
    const protectedServices = /^(containerd|kubelet|haproxy|keepalived)|networkd/;
    expect(restarted.filter((name) => protectedServices.test(name ?? ""))).toEqual([]);
    expect(await onAll(network)).toEqual(routes);
    const updated = await onAll("dpkg-query -W libc6 containerd | grep security1 | cut -f 1");
    expect(updated).toEqual(machines.map(() => expect.stringMatching(/^libc6(:\w+)?$/)));
    await expectPodNetwork(three, machines.length);
  });

  it("show in the status what is waiting, and get it from the maintenance", async () => {
    const waitingOnAll = (facts: object): Promise<void> =>
      eventually(60, async () => {
        const { state, waiting } = await status();
        expect([state, waiting?.hosts]).toMatchObject([
          "healthy",
          machines.map((name) => ({ name, ...facts })),
        ]);
      });
    await waitingOnAll({
      updates: ["containerd"],
      restarts: expect.arrayContaining(["haproxy", "keepalived"]),
    });
    console.log((await clusterStatus(three.lab, [])).stdout);
    await whileHostsReboot(three, () => maintain(three, []));
    await waitingOnAll({ updates: [], restarts: [], reboot: false });
    expect(await onAll("dpkg-query -W containerd")).toEqual(
      machines.map(() => expect.stringContaining("security1")),
    );
    expect(await runGpuPod(three, "cp2")).toBe(20_000);
  });
});
