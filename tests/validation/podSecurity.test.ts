// The check of Pod Security after a restore, before a real API server that has the hardened profile's defaults.
import { join } from "node:path";

import { profileFileContents, profileFiles } from "../../config/presets/files";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, currentVersion } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.setTimeout(600_000);
const programsOf = buildReleasesFirst(currentReleases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(() => {
  const admission = profileFileContents(specOf(stackFile({}, { profile: "hardened" })))[
    profileFiles.admission
  ];
  return api.start(programsOf(currentVersion), join(folderOf(etcd), "etcd"), admission);
});
afterAll(() => api.stop());

async function warnings(): Promise<string> {
  const { code, stdout, stderr } = await api.bash(
    "ignored() { false; }; warn_of_pods_after_restore",
    "",
    { ONLY_POD_SECURITY: "yes", EXEMPT_NAMESPACES: "kube-system" },
  );
  expect([code, stderr]).toEqual([0, ""]);
  return stdout;
}

it("names a pod whose namespace has lost its label, and changes no namespace", async () => {
  await api.kubectl("create namespace legacy");
  await api.kubectl("label namespace legacy pod-security.kubernetes.io/enforce=privileged");
  await api.kubectl("-n legacy create serviceaccount default");
  await api.kubectl("-n legacy run agent --image=pause:1");
  expect(await warnings()).toBe("");

  await api.kubectl("label namespace legacy pod-security.kubernetes.io/enforce-");
  expect(await warnings()).toMatch(
    /^warning .*would refuse to create this pod again: legacy\/agent/,
  );
  expect(await api.kubectl("get namespace legacy --show-labels")).not.toContain("pod-security");
});
