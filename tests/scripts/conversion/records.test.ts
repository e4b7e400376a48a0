import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { Sandbox, succeeded } from "../../support/sandbox";

const name = "kubernetes-services-endpoint";
const workload = (kind: string, own: string, spec: object) => ({
  ...{ kind, metadata: { name: own } },
  spec: { template: { spec } },
});
const items = [
  workload("DaemonSet", "calico-node", {
    initContainers: [{ envFrom: [{ configMapRef: { name } }] }],
  }),
  workload("Deployment", "calico-typha", {
    containers: [{ env: [{ valueFrom: { configMapKeyRef: { name } } }] }],
  }),
  workload("DaemonSet", "other", {
    containers: [{ envFrom: [{ configMapRef: { name: "own" } }] }],
  }),
];

let host: Sandbox;
beforeEach(() => {
  host = new Sandbox();
  host.write("/workloads", JSON.stringify({ items }));
  host.stub("dpkg-query", "[[ $* != *Version* ]] || echo installed 1.7");
  host.stub(
    "kubectl",
    `case $* in
      *daemonsets,deployments*) cat /workloads ;;
      *'get configmap kubeadm-config'*) echo '{"data": {"ClusterConfiguration": "kind: ClusterConfiguration"}}' ;;
      *' patch '* | *' rollout '* | *' replace '*) echo "\${*:4}" >>/changes ;;
    esac`,
  );
});
afterEach(() => host.remove());

function step(MOVES_CALICO: string) {
  const parameters = { HOST_NAME: "cp1", KEYS_FOLDER: "", ENDPOINT: "api.test:443", MOVES_CALICO };
  return host.run(["bash", "-s"], assignments(parameters) + programOf("convert-records"));
}

const changes = () => host.read("/changes")?.replaceAll("-n kube-system ", "").trim().split("\n");

it("Calico's ConfigMap gets the endpoint, and then its readers restart one after the other", () => {
  expect(step("yes")).toEqual(succeeded);
  expect(changes()).toEqual([
    `patch configmap ${name} --type merge -p {"data":{"KUBERNETES_SERVICE_HOST":"api.test","KUBERNETES_SERVICE_PORT":"443"}}`,
    ...["DaemonSet/calico-node", "Deployment/calico-typha"].flatMap((one) => [
      expect.stringMatching(`^patch ${one} .*"kubeadm-ha/endpoint":"api.test:443"`),
      `rollout status ${one} --timeout=10m`,
    ]),
    "replace -f -",
  ]);
});

it("a Calico with the strategy OnDelete is left to the user, with a warning", () => {
  host.extendStub("kubectl", "[[ $* != *calico-node*updateStrategy* ]] || exec echo OnDelete");
  expect(step("yes")).toMatchObject({ code: 0, stdout: expect.stringContaining("OnDelete") });
  expect(changes()?.filter((one) => one.startsWith("rollout"))).toEqual([
    "rollout status Deployment/calico-typha --timeout=10m",
  ]);
});

it("a Calico that does not return stops the step, which says to keep the proxies", () => {
  host.extendStub("kubectl", "[[ $* != *' rollout '* ]] || exit 1");
  expect(step("yes")).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/calico-node does not run with[^]*fix: keep the proxies/),
  });
  expect(changes()).toHaveLength(2);
});

it("a cluster without that ConfigMap only gets its record changed", () => {
  expect([step("no"), changes()]).toEqual([succeeded, ["replace -f -"]]);
});
