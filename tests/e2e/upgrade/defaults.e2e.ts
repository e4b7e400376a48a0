// A cluster of version 1.2.0 that has only had the former defaults follows the changelog to 2.0, while clients use its application.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { backup, clusterStatus } from "../../../lab/pulumi";
import { lastRelease } from "../../support/lastRelease";
import { addStranger, expectClosedToStranger } from "../support/cluster/firewall";
import { storedSecret } from "../support/cluster/hardening";
import { expectNoJoiners } from "../support/cluster/joinCredential";
import { expectSafeKubelets } from "../support/cluster/safeDefaults";
import { eventually } from "../support/eventually";
import { expectNoDrift } from "../support/hosts/drift";
import { say, Stages } from "../support/life/stages";
import { unpackForLab } from "../support/suite/earlierCommit";
import { planOf } from "../support/suite/plan";
import { succeed } from "../support/suite/pulumiRun";
import { kubernetes, read, save, type Edit } from "../support/suite/stackFile";
import { machines, three, virtualIp } from "../support/suite/threeMachines";
import { publishApplication, undisturbed, writeVolume } from "../support/trust/application";
import { expectNoSecretsFor, tokensOn } from "../support/trust/tokens";

const workers = ["w1", "w2"];
const password = "open-sesame";

const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-defaults-"));
const stages = new Stages(path.join(folder, "passed.json"), () =>
  three.kubectl("get pods,ingresses,persistentvolumeclaims -A -o wide").catch(String),
);

afterAll(async () => {
  rmSync(folder, { recursive: true });
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await three.removeHosts();
});

function edit(change: Edit): void {
  const file = read(three.lab.stackFile);
  change(file);
  save(three.lab.stackFile, file);
}

const withFlannel: Edit = ({ config }) => {
  config["kubeadm-ha:network"] = { cni: { plugin: "flannel" } };
};

/** The status and the target of the answer to a plain request for the Ingress with `tls`. */
const plainAnswer = (): Promise<string> =>
  three.outputOf(
    "cp1",
    `curl -sS -m 5 -o /dev/null -w '%{http_code} %{redirect_url}' -H 'Host: shop.example.com' http://${virtualIp}/`,
  );

stages.add("version 1.2.0 creates the cluster, with an application and a volume", async () => {
  const release = path.join(folder, "release");
  three.writeStackFile(({ config }) => {
    const balancer = { hosts: [], onControlPlanes: true, port: 8443, virtualIp };
    Object.assign(config["kubeadm-ha:loadBalancer"], balancer);
    config["kubeadm-ha:ingress"] = { enabled: true };
    config["kubeadm-ha:localStorage"] = { enabled: true };
  });
  await Promise.all([unpackForLab(lastRelease, release), three.freshHosts()]);
  edit(({ config }) => delete config["kubeadm-ha:network"]);
  await succeed({ ...three.lab, root: release }, ["up", "--yes", "--skip-preview"]);
  await Promise.all([publishApplication(three), writeVolume(three, "old", "w1")]);
  await three.kubectl(`create secret generic old --from-literal=password=${password}`);
  await three.kubectl("create ingress shop --rule 'shop.example.com/*=hello:8080,tls'");
});

stages.add("the checks of this scenario see the faults of that release", async () => {
  expect(await tokensOn(three, workers)).toContain("kube-system/traefik");
  await expect(expectNoJoiners(three)).rejects.toThrow("kubeadm-ha:joiners");
  await eventually(30, async () => expect(await plainAnswer()).toBe("200"));
});

stages.add("the plan stops before any host is contacted, with the line for flannel", async () => {
  const logins = await three.sshLoginsOf([...machines, ...workers]);
  expect(await three.failingUp()).toContain("write the line `cni: { plugin: flannel }`");
  expect(await three.sshLoginsOf([...machines, ...workers])).toEqual(logins);
});

stages.add("with that line the plan names each change, and no request fails", async () => {
  edit(withFlannel);
  const plan = await planOf(three);
  say(plan);
  for (const change of ["close the inner ports", "move Traefik", "redirect plain HTTP"])
    expect(plan).toContain(change);
  for (const setting of ["systemReserved", "serverTLSBootstrap", "kubelet-certificate-authority"])
    expect(plan).toContain(setting);
  expect(plan).not.toContain("encrypt");
  await undisturbed(three, "the update", () => three.pulumiUp());
  expect((await three.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
});

stages.add("the cluster has the new defaults, but for the encryption", async () => {
  await expectSafeKubelets(three, [...machines, ...workers]);
  await expectNoJoiners(three);
  // The former pods of Traefik finish their requests first.
  await eventually(120, () => expectNoSecretsFor(three, workers));
  expect(await plainAnswer()).toBe("301 https://shop.example.com/");
  expect(await three.outputOf("w1", "cat /var/lib/local-storage/*_old/greeting")).toBe("hello");
  expect(await storedSecret(three, "cp1", "default", "old")).toContain(password);
  await addStranger(three);
  await expectClosedToStranger(three);
});

stages.add("it encrypts its Secrets when it is asked to, and no request fails", async () => {
  edit(kubernetes({ encryptSecrets: true }));
  await undisturbed(three, "the encryption", () => three.pulumiUp());
  expect(await backup(three.lab)).toMatchObject({ code: 0 });
  expect(await storedSecret(three, "cp1", "default", "old")).toMatch(/^k8s:enc:secretbox:/);
  expect(await three.kubectl("get secret old -o jsonpath={.data.password}")).toBe(btoa(password));
});

stages.add("the cluster is healthy, and nothing has drifted", async () => {
  const { code, stdout } = await clusterStatus(three.lab, ["--wait", "3m"]);
  expect({ code, stdout }).toMatchObject({ code: 0 });
  await expectNoDrift(three, [...machines, ...workers]);
});
