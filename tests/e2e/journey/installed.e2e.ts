import { copyFileSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";

import { run } from "../../../lab/process";
import { passphrase } from "../../../lab/pulumi";
import { copySources } from "../../support/package";
import { commandsBelow, followIn } from "../support/runbooks/manual";
import { Project, settingsOf } from "../support/suite/project";
import {
  allRolesWork,
  machines,
  three,
  threeMachines,
  virtualIp,
} from "../support/suite/threeMachines";

// The project's backend stays set: `pulumi login --local`, which `init` would run, ignores $HOME and uses the real one.
const project = new Project({ PULUMI_CONFIG_PASSPHRASE: undefined });
// Another folder of the same user.
const fromGit = new Project({ HOME: project.home, PULUMI_BACKEND_URL: `file://${project.home}` });

const labSettings = path.join(project.home, "lab.yaml");

/**
 * The README's commands with the lab's addresses. `init` has no terminal, and gets the settings that containers need as hosts. It would
 * propose Cilium, whose build only the shard `cilium` has.
 */
function readmeCommands(): string[] {
  return commandsBelow("README.md", "Create a cluster").map((command) =>
    command
      .replaceAll("192.168.1.", `${three.origin.network[1]}.`)
      .replace("…", passphrase)
      .replace(/ init .*/, `$& --yes --pod-network flannel --settings ${labSettings}`),
  );
}

beforeAll(async () => {
  three.writeStackFile(threeMachines);
  await Promise.all([three.freshHosts(), project.packInClone()]);
  const { ssh, kubernetes, containerd } = settingsOf(three);
  // The version is left to `init`.
  delete kubernetes.version;
  writeFileSync(labSettings, yaml.dump({ kubernetes, containerd }));
  mkdirSync(path.join(project.home, ".ssh"));
  copyFileSync(ssh.privateKeyFile, path.join(project.home, ".ssh", "id_ed25519"));
});

afterAll(async () => {
  for (const one of [project, fromGit]) one.remove();
  // The lab has no state of this cluster, so no other scenario could use it.
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await three.removeHosts();
});

describe("in an empty folder, the README's commands", () => {
  it("install the tarball, create a cluster of three machines, and find it healthy", async () => {
    const printed = await followIn(project, readmeCommands());
    expect(printed).toMatch(/^prod is healthy /m);
    await allRolesWork();
  });

  it("give kubectl a kubeconfig that works, and that only its owner can read", async () => {
    const file = path.join(project.home, ".kube", "config");
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const kubeconfig = readFileSync(file, "utf8");
    expect(kubeconfig.includes(`server: https://${virtualIp}:8443`)).toBe(true);
    const list = `file=$(mktemp -p /run); trap 'rm "$file"' EXIT; cat >"$file"
      kubectl --kubeconfig "$file" --cache-dir=/run/kubeadm-ha/kubectl get nodes -o name`;
    const nodes = await three.outputOf("cp1", list, kubeconfig);
    expect(nodes.split("\n")).toEqual(machines.map((name) => `node/${name}`));
  });
});

describe("from a git URL", () => {
  it("npm installs the same files as from the tarball", async () => {
    const { clone } = fromGit;
    await copySources(clone);
    const identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
    for (const args of [["init"], ["add", "--all"], ["commit", "--message", "Begin"]]) {
      await fromGit.output("git", ["-C", clone, ...identity, ...args]);
    }
    await fromGit.output("npm", ["install", `git+file://${clone}`]);
    const installed = [project, fromGit].map(({ folder }) => `${folder}/node_modules/kubeadm-ha`);
    await run("diff", ["--recursive", "--exclude=node_modules", ...installed]);
  });

  it("the command works, and the stack has no changes", async () => {
    for (const file of ["Pulumi.yaml", "Pulumi.prod.yaml", "index.js"]) {
      fromGit.write(file, project.read(file));
    }
    expect(await fromGit.kubeadmHa(["--help"])).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^ {2}init /m),
    });
    expect(await fromGit.kubeadmHa(["validate"])).toMatchObject({ code: 0 });
    const { output } = await fromGit.pulumi(["preview", "--stack", "prod", "--expect-no-changes"]);
    expect(output).toMatch(/^ +\d\d+ unchanged$/m);
  });
});
