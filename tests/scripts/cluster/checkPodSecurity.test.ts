import { warningsIn } from "../../../components/programs/warnings";
import type { StepParameters } from "../../../components/steps/steps";
import { profileFiles } from "../../../config/presets/files";
import { controlPlaneFilesPath } from "../../../config/sources/controlPlaneFiles";
import { checked } from "../../support/checkedMembers";
import { FakeCluster } from "../../support/fakeCluster";
import { Sandbox, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
const members = "cp1 192.168.1.21 key/1 control-plane";
const version = "kubernetesVersion: v1.37.2\n";

beforeEach(() => {
  machine = new Sandbox();
  const cluster = new FakeCluster(machine);
  cluster.setRecord("clusterId", "c1");
  cluster.setRecord("settings", "name=prod\n");
  cluster.setRecord("members", members);
  cluster.addNode("cp1", { version: "1.37.2" });
  machine.write("/cluster/kubeadm-config", version);
  machine.extendStub(
    "kubectl",
    `if [[ $* == *"get namespaces -l !pod-security.kubernetes.io/enforce "* ]]; then printf 'db default kube-system web'; exit; fi
if [[ $* =~ label\\ namespace\\ ([a-z-]+)\\ --dry-run=server ]]; then
  said=/answers/\${BASH_REMATCH[1]}
  [[ ! -f $said ]] || cat "$said" >&2
  ! grep -qs ^Error "$said"
  exit
fi`,
  );
  for (const namespace of ["db", "kube-system", "web"]) {
    const head = `Warning: existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "restricted:latest"`;
    machine.write(
      `/answers/${namespace}`,
      `${head}\nWarning: one (and 2 other pods): privileged\n`,
    );
  }
  machine.write("/answers/default", "Warning: a webhook wants an owner\n");
});
afterEach(() => machine.remove());

const parameters = {
  HOST_NAME: "cp1",
  CLUSTER_ID: "c1",
  SETTINGS: "name=prod\n",
  MEMBERS: `${members}\n`,
  KUBERNETES_VERSION: "1.37.2",
  KUBEADM_CONFIG: version,
  IGNORED_CHECKS: "",
  NETWORK_PLUGIN: "flannel",
  OTHER_NETWORKS: "",
  CILIUM_SETTINGS: "",
  ETCD_TOPOLOGY: "external",
} as const;
const check = (more: Partial<StepParameters["check-members"]> = {}): Outcome =>
  machine.step("check-members", {
    ...parameters,
    EXEMPT_NAMESPACES: "kube-system kube-flannel",
    ...more,
  });

it("names the pods that would be refused, in all namespaces that are not exempt", () => {
  const { code, stderr } = check();
  expect(code).toBe(1);
  expect(stderr.split("\n")).toEqual([
    "cp1: check-members: with the hardened profile, these pods could not be created again:",
    "    db/one (and 2 other pods): privileged",
    "    web/one (and 2 other pods): privileged",
    expect.stringMatching(
      /^ {2}fix: .*kubectl label namespace.*\[PodSecurity\]; no node was changed$/,
    ),
    "",
  ]);
});

it("passes if there are none, also if a namespace is deleted meanwhile", () => {
  machine.delete("/answers/db");
  machine.write("/answers/web", 'Error from server (NotFound): namespaces "web" not found\n');
  expect(check()).toEqual(checked);
});

it("does not pass a namespace that it cannot check", () => {
  machine.write("/answers/db", "Error from server: admission webhook denied the request\n");
  expect(check().stderr).toContain(
    "the pods of the namespace db cannot be checked: Error from server: admission",
  );
});

it("can be ignored", () => {
  expect(check({ IGNORED_CHECKS: "SystemVerification PodSecurity" })).toEqual(checked);
});

it("does not ask without the profile, nor once a control plane has it", () => {
  expect(machine.step("check-members", parameters)).toEqual(checked);
  machine.write(
    "/cluster/kubeadm-config",
    `${version}value: ${controlPlaneFilesPath}/${profileFiles.admission}\n`,
  );
  expect(check()).toEqual(checked);
  expect(machine.calls("kubectl").filter((call) => call.includes("namespace"))).toEqual([]);
});

describe("after a restore, whose record has the profile already", () => {
  const afterRestore = { ONLY_POD_SECURITY: "yes" } as const;
  beforeEach(() =>
    machine.write(
      "/cluster/kubeadm-config",
      `${version}value: ${controlPlaneFilesPath}/${profileFiles.admission}\n`,
    ),
  );

  it("warns of the pods in each namespace that has lost its label", () => {
    const { code, stdout } = check(afterRestore);
    expect(code).toBe(0);
    expect(warningsIn(stdout)).toEqual([
      expect.stringMatching(/again: db\/one .*privileged\n {2}fix: .*kubectl label namespace/),
      expect.stringContaining("again: web/one"),
    ]);
    expect(check({ ...afterRestore, IGNORED_CHECKS: "PodSecurity" }).stdout).toBe("");
  });

  it("names a namespace that it cannot check, and checks the others", () => {
    machine.write("/answers/db", "Error from server: admission webhook denied the request\n");
    expect(warningsIn(check(afterRestore).stdout)).toEqual([
      expect.stringContaining("not checked: the pods of the namespace db"),
      expect.stringContaining("again: web/one"),
    ]);
  });
});
