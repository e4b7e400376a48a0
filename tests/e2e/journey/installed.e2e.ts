import { readFileSync, statSync } from "node:fs";
import path from "node:path";

import { run } from "../../../lab/process";
import { copySources } from "../../support/package";
import { commandsBelow, followIn } from "../support/runbooks/manual";
import { Project } from "../support/suite/project";
import { prepareForReadme, readmeCommands } from "../support/suite/readme";
import {
  allRolesWork,
  machines,
  removeUbuntuMachines,
  three,
  virtualIp,
} from "../support/suite/threeMachines";

// The project's backend stays set: `pulumi login --local`, which `init` would run, ignores $HOME and uses the real one.
// npm asks the registry, because its cache may not know the newest SDK of Pulumi.
const online = { npm_config_prefer_offline: undefined };
const project = new Project({ ...online, PULUMI_CONFIG_PASSPHRASE: undefined });
// Another folder of the same user.
const fromGit = new Project({ HOME: project.home, PULUMI_BACKEND_URL: `file://${project.home}` });

beforeAll(() => prepareForReadme(project));

afterAll(async () => {
  for (const one of [project, fromGit]) one.remove();
  // The lab has no state of this cluster, so no other scenario could use it.
  await removeUbuntuMachines();
});

describe("in an empty folder, the README's commands", () => {
  it("install the tarball, create a cluster of three machines, and find it healthy", async () => {
    // `init` would propose Cilium, which only the shards build that need it.
    const printed = await followIn(project, readmeCommands(project, "--pod-network flannel"));
    expect(printed).toMatch(/^prod is healthy /m);
    await allRolesWork();
  });

  it("bring the newest SDK of Pulumi that the registry has", async () => {
    const newest = await project.output("npm", ["view", "@pulumi/pulumi", "version"]);
    const installed = JSON.parse(project.read("node_modules/@pulumi/pulumi/package.json"));
    expect(installed.version).toBe(newest.trim());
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
    const commands = commandsBelow("docs/reference/project.md", "Install from a git URL");
    await followIn(
      fromGit,
      commands.map((command) => command.replace(/git\+ssh:[^']+/, `git+file://${clone}`)),
    );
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
