import { fixedSettings } from "../../../components/render/kubernetes/fixedSettings";
import { testGoldens } from "../../support/golden";
import { kubeadmCluster } from "../../support/kubeadmCluster";

const cluster = kubeadmCluster();

testGoldens("fixedSettings", { "settings.txt": () => fixedSettings(cluster, "stacked") });

it("has a line for each setting, with its key in the stack file", () => {
  const lines = fixedSettings(cluster, "stacked").trimEnd().split("\n");
  expect(lines.map((line) => line.split("=")[0])).toEqual([
    "name",
    "endpoint",
    "etcd.topology",
    "network.podSubnet",
    "network.serviceSubnet",
    "network.dnsDomain",
  ]);
});

it("does not have what updates change in running clusters, nor the hosts", () => {
  const other = kubeadmCluster({
    kubernetesVersion: "1.36.3",
    fragments: { cluster: { a: 1 }, kubelet: { maxPods: 200 }, kubeProxy: { mode: "nftables" } },
    certificateNames: ["another.example.com"],
    ignorePreflightErrors: ["Swap"],
  });
  expect(fixedSettings(other, "stacked")).toBe(fixedSettings(cluster, "stacked"));
});
