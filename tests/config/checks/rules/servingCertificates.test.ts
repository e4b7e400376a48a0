import { hosts, stackFile } from "../../../support/stackFile";
import { problemsOf } from "../../problemLines";

const problems = (name: string, kubernetes: object): string[] =>
  problemsOf({
    ...stackFile(),
    workers: [{ ...hosts("w", 1, 100)[0], name }],
    kubernetes: { version: "1.37.2", kubeletServingCertificates: true, ...kubernetes },
  }).map((line) => line.replace(/, so this worker could pose as the API.*/, ""));
const names = (...certSANs: string[]) => ({ cluster: { apiServer: { certSANs } } });

it("a worker with a serving certificate shares no name with the API", () => {
  const ofName = (name: string) => [`workers[0].name: ${name} also names the Kubernetes API`];
  expect(problems("kubernetes", {})).toEqual(ofName("kubernetes"));
  expect(problems("kubernetes", { kubelet: { serverTLSBootstrap: "yes" } })).toHaveLength(1);
  expect(problems("w1", names("W1"))).toEqual(ofName("w1"));
  expect(problems("w1", names("192.168.1.101"))).toEqual([
    "workers[0].address: 192.168.1.101 also names the Kubernetes API",
  ]);
});

it("a control plane may, and so may a worker without such a certificate", () => {
  expect(problems("w1", names("cp1", "192.168.1.21"))).toEqual([]);
  expect(problems("kubernetes", { kubeletServingCertificates: false })).toEqual([]);
});
