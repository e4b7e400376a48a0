import { attempt } from "../../../lab/process";
import { productCommand } from "../../../lab/pulumi";
import { containerStarts, runsWith } from "../support/cluster/staticPods";
import { killDuringUp } from "../support/faults/interruption";
import { withoutVersionWarnings } from "../support/messages/versionWarnings";
import { controlPlanes } from "../support/suite/stackedCluster";
import { kubernetes, networkSettings, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const scheduler = kubernetes({ cluster: { scheduler: { extraArgs: { v: "3" } } } });
const hosts = ["lb", ...controlPlanes, "w1"];

async function plan(edit: Edit, ...flags: string[]): Promise<[number, string]> {
  stacked.writeStackFile(edit);
  const { program, args, options } = await productCommand(stacked.lab, "plan", flags);
  const { code, stdout, stderr } = await attempt(program, args, { ...options, timeout: 300 });
  return [code, withoutVersionWarnings(stdout) || stderr];
}

beforeAll(() => stacked.ensureCluster());
afterAll(() => stacked.writeStackFile());

it("`kubeadm-ha plan` and the preview say what an edit does, and contact no host", async () => {
  const logins = await stacked.sshLoginsOf(hosts);
  const noWorkers: Edit = ({ config }) => void (config["kubeadm-ha:workers"] = []);
  expect(await plan(noWorkers)).toEqual([
    0,
    `This run will
  drain and erase w1; no node is left for your pods
  change the firewall of lb, cp1, cp2 and cp3: stop admitting ${stacked.hostEntry("w1", 21).address}
  restart none of the cluster's services
`,
  ]);
  stacked.writeStackFile();
  const { output } = await stacked.pulumiPreview(["--expect-no-changes"]);
  expect(output).toMatch(
    /This run will\s+restart none of the cluster's services, and erase nothing/,
  );
  const [code, text] = await plan(kubernetes({ version: "x" }));
  expect([code, text]).toEqual([2, expect.stringContaining("kubernetes.version")]);
  expect(await stacked.sshLoginsOf(hosts)).toEqual(logins);
});

it("a setting that cannot change is refused before any step runs, also beside another edit", async () => {
  const logins = await stacked.sshLoginsOf(hosts);
  const [code, json] = await plan((stack) => {
    scheduler(stack);
    networkSettings({ dnsDomain: "other.local" })(stack);
  }, "--json");
  expect([code, JSON.parse(json).plans[0].refusals.length]).toEqual([1, 1]);
  const output = await stacked.failingUp();
  expect(output).toMatch(
    /nothing was changed:\s+network.dnsDomain is cluster.local in the cluster/,
  );
  expect(await stacked.sshLoginsOf(hosts)).toEqual(logins);
});

it("the former file undoes the change of a run that was killed in the middle of a step", async () => {
  const before = await containerStarts(stacked, controlPlanes);
  stacked.writeStackFile(scheduler);
  await killDuringUp(stacked, {
    on: "cp2",
    line: "update-control-plane: restarting with new settings",
    resource: "cp2-update",
  });
  stacked.writeStackFile();
  const { output } = await stacked.pulumiUp();
  expect(output).toContain("restart the scheduler of cp1: v 3 → default");
  expect(output).toContain("may have left on cp1, cp2, cp3 and the cluster");
  for (const host of controlPlanes)
    expect([host, await runsWith(stacked, host, "kube-scheduler", "--v=3")]).toEqual([host, false]);
  const after = await containerStarts(stacked, controlPlanes);
  const restarted = [...after.keys()].filter((pod) => after.get(pod) !== before.get(pod));
  expect(restarted).toEqual(["cp1 kube-scheduler", "cp2 kube-scheduler"]);
  await stacked.pulumiPreview(["--expect-no-changes"]);
});
