import { resolveSettings } from "../../../config/settings/stackSettings";
import { stackFile } from "../../support/stackFile";

function specWith(more: object) {
  const values = { ...stackFile(), ...more };
  return resolveSettings(
    { fileName: "file", defaultName: "prod", encryptedKeys: [], values },
    { checksLocalFiles: false },
  ).spec;
}

const tainted = (...taints: unknown[]) => ({
  workers: [{ name: "w1", address: "192.168.1.99", taints }],
});

it.each([
  [{ kubernetes: { version: "v1.37.2" } }, { kubernetes: { version: "1.37.2" } }],
  [tainted("a.io/b=c:NoSchedule"), tainted({ key: "a.io/b", value: "c", effect: "NoSchedule" })],
  [tainted("gpu:NoExecute"), tainted({ key: "gpu", effect: "NoExecute" })],
])("%j means %j", (short, long) => {
  expect(specWith(short)).toEqual(specWith(long));
});

it.each([
  [tainted("gpu"), "such as dedicated=database:NoSchedule"],
  [tainted("gpu:NoSchedule-"), "effect: must be NoSchedule"],
  [{ network: { cni: { plugin: "calico" } } }, "use chart"],
  [{ loadBalancer: { kind: "kube-vip" } }, "staticPods"],
])("%j is refused with the right way", (settings, way) => {
  expect(() => specWith(settings)).toThrow(way);
});
