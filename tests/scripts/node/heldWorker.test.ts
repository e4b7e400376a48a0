import { RunningNode } from "../../support/runningNode";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: RunningNode;
beforeEach(() => {
  host = new RunningNode("w1", "192.168.1.101");
  host.write("/host/packages/kubectl", "1.40.0\n");
});
afterEach(() => host.remove());

/** Updates a worker with the kubelet 1.37.2 in a cluster that is three minor versions ahead. */
const update = (version: string): Outcome =>
  host.step("update-worker", {
    HOST_NAME: "w1",
    KUBERNETES_VERSION: version,
    ...(version !== "1.40.0" && { CLUSTER_VERSION: "1.40.0" }),
    KUBELET_ARGUMENTS: "",
    DRAIN_SECONDS: "300",
    CONTAINERD_PACKAGE: "containerd",
    OPEN_FILES: "1048576",
  });
const effects = () => ({
  version: host.version(),
  restarts: host.kubeletRestarts(),
  drains: host.drains(),
});

it("is neither drained nor restarted in an upgrade of the cluster", () => {
  expect(update("1.37.2")).toEqual(succeeded);
  expect(effects()).toEqual({ version: "v1.37.2", restarts: 0, drains: 0 });
});

it("restarts without a drain if the new kubeadm writes other settings", () => {
  host.write("/cluster/kubelet-config", "containerRuntimeEndpoint: unix:///run/c.sock\n");
  expect(update("1.37.2")).toEqual(succeeded);
  expect(effects()).toEqual({ version: "v1.37.2", restarts: 1, drains: 0 });
});

it.each(["1.39.1", "1.40.0"])("follows to %s with one drain", (version) => {
  host.write(`/var/lib/kubeadm-ha/kubelet-packages/kubelet_${version}-1.1_amd64.deb`, "");
  expect(update(version)).toEqual(succeeded);
  expect(effects()).toEqual({ version: `v${version}`, restarts: 1, drains: 1 });
  expect(host.isCordoned()).toBe(false);
});
