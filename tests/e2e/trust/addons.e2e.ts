// A cluster of version 1.1.0 with all add-ons takes today's code. Afterwards its workers and its namespaces have the least power.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import type { Status } from "../../../cli/shared/health/status";
import { ensure } from "../../../lab/build/recipe";
import { gatewayApiCrds } from "../../../lab/build/recipes/gatewayApi";
import { checkout } from "../../../lab/lab";
import { lines } from "../../../lab/output";
import { clusterStatus } from "../../../lab/pulumi";
import { reserved } from "../../../lab/stack";
import { ingressOf, unsafeManifest } from "../../support/ingresses";
import { eleventhRelease, eleventhReleaseFolder } from "../../support/lastRelease";
import { documentedRights } from "../../support/workerTokens";
import { addStranger, answeringPorts, expectOnlyOpen, stranger } from "../support/cluster/firewall";
import { eventually } from "../support/eventually";
import { rebooted } from "../support/faults/reboots";
import { expectNoDrift } from "../support/hosts/drift";
import { say, Stages } from "../support/life/stages";
import { tasks } from "../support/manual/tasks";
import { unpackForLab } from "../support/suite/earlierCommit";
import { succeed } from "../support/suite/pulumiRun";
import { small, smallHosts } from "../support/suite/smallCluster";
import { committed, read, save } from "../support/suite/stackFile";
import {
  expectVisit,
  publishApplication,
  readAsNobody,
  undisturbed,
  writeVolume,
} from "../support/trust/application";
import {
  accountsOfPodsOn,
  duringHelperPod,
  expectDocumentedRights,
  expectNoSecretsFor,
  tokensOn,
} from "../support/trust/tokens";

const workers = ["w1", "w2"];
const exposed = ["allow-list", "deny-list", "login", "login-without-secret"];
const powerful = ["kube-system/cilium-operator", "kube-system/local-path-provisioner"];

const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-trust-"));
const stages = new Stages(path.join(folder, "passed.json"), () =>
  small.kubectl("get pods,ingresses,persistentvolumeclaims -A -o wide").catch(String),
);

afterAll(async () => {
  rmSync(folder, { recursive: true });
  // The other scenarios of this stack have flannel.
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await small.removeHosts();
});

/** The release's own stack file, with every switch that puts a token on a worker, or gives such a token more rights. */
async function writeStackFile(): Promise<void> {
  const crds = (await ensure([gatewayApiCrds], lines())).get(gatewayApiCrds.name) ?? "";
  const file = committed(
    { ...small.origin, keepsVersion: true },
    path.join(checkout, eleventhReleaseFolder, "Pulumi.dev.yaml"),
  );
  file.config["kubeadm-ha:controlPlanes"].splice(1);
  Object.assign(file.config, {
    "kubeadm-ha:network": { cni: { plugin: "cilium" } },
    "kubeadm-ha:ingress": { enabled: true },
    "kubeadm-ha:localStorage": { enabled: true },
    "kubeadm-ha:metricsServer": true,
    "kubeadm-ha:monitoring": { scrapers: [reserved.gateway] },
    "kubeadm-ha:addons": [{ name: "gateway-api", file: path.join(crds, "standard-install.yaml") }],
  });
  save(small.lab.stackFile, file);
}

const refusalOf = (input: string): Promise<string> =>
  small.kubectl("apply -f -", { input }).then(() => "", String);

stages.add("version 1.1.0 creates the cluster, with an application and a volume", async () => {
  const release = path.join(folder, "release");
  await unpackForLab(eleventhRelease, release);
  await writeStackFile();
  await small.freshHosts();
  await succeed({ ...small.lab, root: release }, ["up", "--yes", "--skip-preview"]);
  await Promise.all([publishApplication(small), writeVolume(small, "old", "w1")]);
});

stages.add("the checks of this scenario see the faults of that release", async () => {
  expect(await tokensOn(small, workers)).toContain("kube-system/cilium-operator");
  expect(await readAsNobody(small, "old", "w1")).toBe("hello");
  await small.kubectl("apply -f -", { input: unsafeManifest("protected") });
  for (const name of exposed) await expectVisit(small, name);
});

stages.add("with one control plane node, the plan asks where Traefik is to run", async () => {
  expect(await small.failingUp()).toContain("cp1 alone would serve the ingress");
  const file = read(small.lab.stackFile);
  const labels = { "node-restriction.kubernetes.io/ingress": "true" };
  file.config["kubeadm-ha:pools"] = [{ name: "ingress", labels }];
  for (const entry of [file.config["kubeadm-ha:ingress"], ...file.config["kubeadm-ha:workers"]])
    entry.pool = "ingress";
  // A later stage shows what the firewall closes.
  file.config["kubeadm-ha:firewall"] = { enabled: false };
  save(small.lab.stackFile, file);
});

stages.add("the exposed Ingresses stop today's run, and status names them", async () => {
  let printed = "";
  await undisturbed(small, "the run that stops", async () => (printed = await small.failingUp()));
  const { stdout } = await clusterStatus(small.lab, ["--json"]);
  const problems = (JSON.parse(stdout) as Status).problems.filter(
    ({ name }) => name === "IngressUnsafe",
  );
  const named = problems.map(({ text }) => /the Ingress default\/(\S+)/.exec(text)?.[1]);
  expect([...new Set(named)].sort()).toEqual(exposed);
  for (const name of exposed) {
    expect(printed).toContain(`of the Ingress default/${name} asks for`);
    expect(problems.map(({ text }) => text).join()).toContain(`default/${name} asks for`);
  }
});

stages.add("without them the run replaces Traefik, and no request fails", async () => {
  const pods = async (): Promise<string[]> =>
    (await small.kubectl("-n kube-system get pods -l k8s-app=traefik -o name")).split("\n");
  const before = await pods();
  await small.kubectl(`delete ingress ${exposed.join(" ")}`);
  await undisturbed(small, "the update", () => small.pulumiUp());
  expect((await pods()).filter((pod) => !before.includes(pod))).toHaveLength(workers.length);
});

stages.add("unsafe Ingresses are refused, and an ordinary one beside them is served", async () => {
  await undisturbed(small, "the unsafe Ingresses", async () => {
    const said = await refusalOf(`${unsafeManifest("health")}---\n${unsafeManifest("protected")}`);
    expect(said).toContain("would replace the health check");
    expect(said.match(/denied request: the annotation/g)).toHaveLength(exposed.length + 1);
    await small.kubectl("apply -f -", { input: ingressOf("ordinary") });
    await expectVisit(small, "ordinary");
    for (const name of exposed) await expectVisit(small, name, "status 404");

    const { manifest } = tasks.gateway();
    expect(await refusalOf(manifest.replace("port: 80 ", "port: 8081 "))).toContain(
      "belongs to the health check",
    );
    await small.kubectl("apply -f -", { input: manifest });
    const ask = `curl -fsS -m 5 -H 'Host: route.example.com' http://${small.addressOf("lb")}`;
    await eventually(60, () => small.outputOf("cp1", ask));
  });
});

stages.add("each token on a worker has the rights that SECURITY.md lists", async () => {
  const helper = await duringHelperPod(small, "w2", () => writeVolume(small, "new", "w2"));
  expect(helper.account).toBe("kube-system/local-path-helper");
  expect(helper.tokens).toContain("kube-system/traefik");
  expect(helper.tokens).not.toContain(helper.account);

  const tokens = [...helper.tokens, ...(await tokensOn(small, workers))];
  const accounts = [...tokens, helper.account, ...(await accountsOfPodsOn(small, workers))];
  say(`the accounts on the workers: ${[...new Set(accounts)].sort().join(", ")}`);
  expect(accounts.filter((account) => powerful.includes(account))).toEqual([]);
  expect(await tokensOn(small, ["cp1"])).toEqual(expect.arrayContaining(powerful));
  // The scheduler may have put both pods of CoreDNS on the control plane node.
  const listed = Object.keys(documentedRights()).filter((account) => !account.includes("flannel"));
  await expectDocumentedRights(small, [...accounts, ...listed]);
});

stages.add(
  "nobody reads the old or the new volume, and a claim still deletes its data",
  async () => {
    expect(await readAsNobody(small, "old", "w1")).toContain("Permission denied");
    expect(await readAsNobody(small, "new", "w2")).toContain("Permission denied");
    await small.kubectl("delete job/old persistentvolumeclaim/old --wait=false");
    await eventually(120, async () =>
      expect(await small.outputOf("w1", "ls /var/lib/local-storage")).toBe(""),
    );
  },
);

stages.add("the firewall keeps a stranger from Cilium's ports, also after a reboot", async () => {
  await addStranger(small);
  const worker = small.addressOf("w1");
  expect(await answeringPorts(small, stranger, worker, [4240, 10080])).toEqual([4240, 10080]);
  const file = read(small.lab.stackFile);
  file.config["kubeadm-ha:firewall"] = { enabled: true };
  save(small.lab.stackFile, file);
  await undisturbed(small, "the firewall", () => small.pulumiUp());
  const open = [22, 80, 443, 6443];
  expect(await answeringPorts(small, stranger, small.addressOf("lb"), open)).toEqual(open);
  await expectOnlyOpen(small, "cp1", small.addressOf("cp1"), [22, 6443]);
  await rebooted(small, ["w1"]);
  await eventually(300, async () => {
    const { code, stdout } = await clusterStatus(small.lab, ["--probe"]);
    expect({ code, stdout }).toMatchObject({ code: 0 });
  });
  await expectOnlyOpen(small, "w1", worker, [22]);
});

stages.add("without the pool, Traefik moves, and no token on a worker reads Secrets", async () => {
  const file = read(small.lab.stackFile);
  file.config["kubeadm-ha:ingress"] = { enabled: true, onOneControlPlane: true };
  save(small.lab.stackFile, file);
  await small.pulumiUp();
  await expectVisit(small, "ordinary");
  // The former pods finish their requests first.
  await eventually(120, async () =>
    expect(await tokensOn(small, workers)).not.toContain("kube-system/traefik"),
  );
  await eventually(60, () => expectNoSecretsFor(small, workers));
});

stages.add("the cluster is healthy, and nothing has drifted", async () => {
  const { code, stdout } = await clusterStatus(small.lab, ["--wait", "3m"]);
  expect({ code, stdout }).toMatchObject({ code: 0 });
  await expectNoDrift(small, smallHosts);
});
