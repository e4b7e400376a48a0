import type { Health } from "../../../components/state/outputs";
import { yamlDocuments } from "../../../components/text/yaml";
import { admissionPolicy, demandsLimits } from "../../support/admissionPolicy";
import { eventually } from "../support/eventually";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const verifyAgain = ["--replace", "**Command::cluster-verify"];
const demandsTeam = admissionPolicy("team", "'team' in object.metadata.labels");

function writeAddon(objects: readonly object[]): void {
  pair.writeStackFile(({ config }) => {
    config["kubeadm-ha:addons"] = [{ name: "policies", manifest: yamlDocuments(objects) }];
  });
}

/** Waits until a policy refuses a pod that has neither limits nor a team. */
const inForce = (name: string): Promise<void> =>
  eventually(60, async () => {
    const pod = "-n kube-system run bare --image=pause --dry-run=server";
    await expect(pair.kubectl(pod)).rejects.toThrow(`breaks the rule ${name}`);
  });

beforeAll(() => pair.ensureCluster());

it("the test pods satisfy an add-on that demands limits", async () => {
  writeAddon(demandsLimits);
  await pair.pulumiUp();
  await inForce("limits");

  // The add-on is applied after the verification, so this run also brings the policy of the next test.
  writeAddon(demandsTeam);
  const before = await pair.stackOutput<Health>("health");
  const { output } = await pair.pulumiUp(verifyAgain);
  const health = await pair.stackOutput<Health>("health");
  expect(health.verifiedAt).not.toBe(before.verifiedAt);
  expect([health.podNetwork, health.notChecked]).toEqual([true, undefined]);
  expect(output).not.toContain("admission refuses");
});

it("a policy that refuses them is named, and the run that removes it is green", async () => {
  await inForce("team");
  pair.writeStackFile();
  const { output } = await pair.pulumiUp(verifyAgain);
  expect(output).toMatch(/not checked: the scheduler.*ValidatingAdmissionPolicy 'team'/);
  expect(await pair.stackOutput("health")).toMatchObject({
    podNetwork: false,
    notChecked: ["pods"],
  });
  const kinds = "validatingadmissionpolicies,validatingadmissionpolicybindings";
  expect(await pair.kubectl(`get ${kinds} -o name`)).not.toMatch(/\/(team|limits)$/m);
});

it("the next verification checks everything again", async () => {
  await pair.pulumiUp(verifyAgain);
  const health = await pair.stackOutput<Health>("health");
  expect([health.podNetwork, health.notChecked]).toEqual([true, undefined]);
});
