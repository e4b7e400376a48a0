import { preflightParameters } from "../../../components/render/hosts/requirements";
import type { SpecInput } from "../../../config/schema/spec";
import type { Role } from "../../../config/facts/topology";
import { specOf } from "../../support/spec";
import { stackFile, type Shape } from "../../support/stackFile";

const parameters = (role: Role, shape: Partial<Shape> = {}, more: Partial<SpecInput> = {}) => {
  return preflightParameters(role, specOf(stackFile(shape, more)));
};

it("only the preflights of nodes have the settings for nodes, so that a change does not check other hosts again", () => {
  const version = { kubernetes: { version: "1.36.3" } };
  for (const role of ["load-balancer", "etcd"] as const) {
    expect(parameters(role, { etcd: 3 }, version)).toMatchObject({
      KUBERNETES_VERSION: "",
      CONTAINERD_PACKAGE: "",
      POD_SUBNET: "",
      SERVICE_SUBNET: "",
      POD_RESOLV_CONF: "",
      NETWORK_CARD_FOR: "",
      CGROUP_V1: "accepted",
    });
  }
  for (const role of ["control-plane", "worker"] as const) {
    expect(parameters(role, { etcd: 3 }, version)).toMatchObject({
      KUBERNETES_VERSION: "1.36.3",
      CONTAINERD_PACKAGE: "containerd",
      POD_SUBNET: "10.244.0.0/16",
      SERVICE_SUBNET: "10.96.0.0/12",
      POD_RESOLV_CONF: "/run/systemd/resolve/resolv.conf",
      NETWORK_CARD_FOR: "flannel",
      CGROUP_V1: "refused",
    });
  }
});

const kubelet = { failCgroupV1: false };
const ignorePreflightErrors = ["SystemVerification"];

it.each([
  ["accepted", { version: "1.34.4" }],
  ["refused", { version: "1.35.4" }],
  ["refused", { version: "1.37.2", kubelet }],
  ["refused", { version: "1.37.2", ignorePreflightErrors }],
  ["accepted", { version: "1.37.2", kubelet, ignorePreflightErrors }],
])("cgroup v1 is %s with %j", (expected, kubernetes) => {
  expect(parameters("worker", {}, { kubernetes }).CGROUP_V1).toBe(expected);
});
