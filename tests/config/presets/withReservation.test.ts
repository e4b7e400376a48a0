import { effectiveSettings } from "../../../config/presets/effectiveSettings";
import { specOf } from "../../support/spec";
import { withOwnSettings } from "../../support/stackFile";

const reserved = (settings) =>
  effectiveSettings(specOf(withOwnSettings(settings))).kubernetes.kubelet["systemReserved"];
const staticMemory = {
  memoryManagerPolicy: "Static",
  reservedMemory: [{ numaNode: 0, limits: { memory: "100Mi" } }],
};

it.each([
  {},
  { kubernetes: { kubelet: { maxPods: 50, kubeReserved: { cpu: "100m" } } } },
  { w1: { kubelet: { systemReserved: { memory: "2Gi" } } } },
])("the nodes share a reservation of memory with %j", (settings) => {
  expect(reserved(settings)).toEqual({ memory: "384Mi" });
});

it.each([{}, { memory: "128Mi" }, { cpu: "1" }])("the user's %j wins", (systemReserved) => {
  expect(reserved({ kubernetes: { kubelet: { systemReserved } } })).toEqual(systemReserved);
});

it.each([
  { kubernetes: { kubelet: { kubeReserved: { memory: "1Gi" } } } },
  { kubernetes: { kubeletArguments: { "system-reserved": "memory=1Gi" } } },
  { kubernetes: { kubeletArguments: { "kube-reserved": "memory=1Gi" } } },
  { kubernetes: { kubelet: staticMemory } },
  { w1: { kubelet: staticMemory } },
])("nothing is added to %j", (settings) => {
  expect(reserved(settings)).toBeUndefined();
});
