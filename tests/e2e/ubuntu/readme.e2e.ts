import { readFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../lab/lab";
import { runPrivileged } from "../support/cluster/hardening";
import { eventually } from "../support/eventually";
import { expectClean, podNetworkTraces } from "../support/hosts/leftovers";
import { followIn } from "../support/runbooks/manual";
import { Project } from "../support/suite/project";
import { prepareForReadme, readmeCommands } from "../support/suite/readme";
import {
  allRolesWork,
  machines,
  removeUbuntuMachines,
  three,
  virtualIp,
} from "../support/suite/threeMachines";

const project = new Project();

beforeAll(() =>
  prepareForReadme(project, ({ config }) => {
    config["kubeadm-ha:network"] = { cni: { plugin: "cilium" } };
    config["kubeadm-ha:metricsServer"] = true;
  }),
);

afterAll(async () => {
  project.remove();
  await removeUbuntuMachines();
});

/**
 * Runs cloud-init's last stage again, because that of the first boot would end during `npm install`. The stage goes on when a step waits
 * for it, and then holds dpkg's lock for a while.
 */
async function holdCloudInit(host: string): Promise<void> {
  const command = `#!/bin/sh
exec timeout 600 sh -c 'until pgrep -f "[t]imeout 300 cloud-init"; do sleep 1; done'
`;
  await three.outputOf(
    host,
    `cloud-init status --wait; cd /var/lib/cloud/instance && install -m 0755 /dev/stdin scripts/0-hold &&
    rm sem/config_scripts_user /run/cloud-init/result.json && systemctl restart --no-block cloud-final`,
    command,
  );
}

describe("on three machines like Ubuntu, whose cloud-init is still running", () => {
  it("the README's commands create a healthy cluster with Cilium and containerd 2", async () => {
    await Promise.all(machines.map(holdCloudInit));
    const printed = await followIn(project, readmeCommands(project));
    expect(printed).toMatch(/^prod is healthy /m);
    await allRolesWork();
    for (const host of machines) {
      const log = await three.outputOf(host, "journalctl -t kubeadm-ha -o cat");
      expect(log).toMatch(/waited \d+ s for cloud-init/);
    }
    expect(await three.kubectl("-n kube-system get daemonsets -o name")).toContain("cilium");
    const runtimes = "get nodes -o jsonpath={..containerRuntimeVersion}";
    expect((await three.kubectl(runtimes)).split(" ")).toEqual(
      machines.map(() => "containerd://2.2.1"),
    );
  });

  it("the README's lines for production give it the hardened profile and metrics", async () => {
    const readme = readFileSync(path.join(checkout, "README.md"), "utf8");
    const lines = /^profile: .*\nmetricsServer: .*\n/m.exec(readme)?.[0] ?? "";
    const file = "Pulumi.prod.yaml";
    project.write(
      file,
      project.read(file).replace(/^config:\n/m, `$&${lines.replace(/^(?=.)/gm, "  ")}`),
    );
    await project.pulumi(["up", "--yes", "--skip-preview"], { timeout: 1500 });
    await expect(runPrivileged(three, "default", "agent")).rejects.toThrow(/violates PodSecurity/);
    await eventually(180, async () => {
      const top = await three.kubectl("top nodes");
      for (const name of machines) expect(top).toMatch(new RegExp(`^${name} +\\d+m `, "m"));
    });
  });

  it("pulumi destroy cleans the machines", async () => {
    await project.pulumi(["destroy", "--yes", "--skip-preview"]);
    for (const name of machines) {
      expect([name, await podNetworkTraces(three, name)]).toEqual([name, ""]);
    }
    await expectClean(three, machines, virtualIp);
  });
});
