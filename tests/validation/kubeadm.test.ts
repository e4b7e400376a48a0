import path from "node:path";

import { ensureOldKubeadm } from "../../lab/build/artefacts";
import { ensure } from "../../lab/build/recipe";
import { kubernetes } from "../../lab/build/recipes/kubernetes";
import { ensureSystemPackages, requireGo } from "../../lab/build/systemPackages";
import { kubernetesReleases } from "../../lab/build/versions";
import { lines } from "../../lab/output";
import { golden, goldenNames } from "../support/golden";
import { Sandbox, type Outcome } from "../support/sandbox";

const releases = kubernetesReleases.map(({ version }) => version);
/** The version in the goldens of API version v1beta3. Any kubeadm of its minor version can judge them. */
const oldRelease = "1.30.14";
const folders = new Map<string, string>();
let machine: Sandbox;

// Hours: a build with an empty cache depends on the machine.
const buildTime = 2 * 3600 * 1000;

beforeAll(async () => {
  const report = lines();
  await ensureSystemPackages(report, ["gcc", "libc6-dev"]);
  await requireGo();
  const built = await ensure(releases.map(kubernetes), report);
  for (const version of releases) {
    folders.set(version, path.join(built.get(kubernetes(version).name) ?? "", "bin"));
  }
  folders.set(oldRelease, path.dirname(await ensureOldKubeadm(report)));
}, buildTime);

beforeEach(() => {
  machine = new Sandbox();
  // kubeadm checks that the discovery file exists.
  machine.write("/var/lib/kubeadm-ha/join.conf", "");
});
afterEach(() => machine.remove());

/** Validates a configuration file with the real kubeadm of a version. */
function validate(version: string, text: string): Outcome {
  const folder = folders.get(version);
  if (folder === undefined) throw new Error(`there is no kubeadm ${version}`);
  machine.mount(folder, "/programs");
  machine.write("/kubeadm.yaml", text);
  const command = ["/programs/kubeadm", "config", "validate", "--config", "/kubeadm.yaml"];
  const outcome = machine.run(command, "");
  // A configuration without an address makes kubeadm look for the default route, which the sandbox does not have.
  return { ...outcome, stderr: outcome.stderr.replace(/^W.* no default routes found .*\n/gm, "") };
}

/** `init-fragments-1.37.2.yaml` is for 1.37.2. */
function versionOf(name: string): string {
  return /-(\d+\.\d+\.\d+)\.yaml$/.exec(name)?.[1] ?? "";
}

const names = goldenNames("kubeadm");

it("has goldens for exactly those versions for which there is a kubeadm", () => {
  expect(new Set(names.map(versionOf))).toEqual(new Set([...releases, oldRelease]));
});

it.each(names)("%s is accepted by its kubeadm", (name) => {
  expect(validate(versionOf(name), golden("kubeadm", name))).toEqual({
    code: 0,
    stdout: "ok\n",
    stderr: "",
  });
});

it.each([...releases, oldRelease])("kubeadm %s rejects a wrong key", (version) => {
  const wrong = golden("kubeadm", `init-${version}.yaml`).replace("podSubnet", "podSubnets");
  const { code, stdout, stderr } = validate(version, wrong);
  expect(code).not.toBe(0);
  expect(stdout + stderr).toContain('unknown field "networking.podSubnets"');
});
