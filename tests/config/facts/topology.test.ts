import {
  certificateNamesOf,
  endpointOf,
  endpointText,
  firstControlPlaneOf,
  nodesOf,
} from "../../../config/facts/topology";
import { specOf } from "../../support/spec";
import { hosts, stackFile } from "../../support/stackFile";

it("uses the address and port of the only load balancer as the endpoint", () => {
  const loadBalancer = { kind: "haproxy" as const, hosts: hosts("lb", 1, 10), port: 8443 };
  expect(endpointText(specOf(stackFile({}, { loadBalancer })))).toBe("192.168.1.11:8443");
});

it("uses the setting `endpoint` if there is one", () => {
  expect(endpointOf(specOf(stackFile({ balancers: 2 })))).toEqual({
    host: "api.example.com",
    port: 6443,
  });
});

it("lists control planes before workers, and runs cluster steps on the first control plane", () => {
  const spec = specOf(stackFile({ controlPlanes: 3, workers: 1 }));
  expect(nodesOf(spec).map(({ name }) => name)).toEqual(["cp1", "cp2", "cp3", "w1"]);
  expect(firstControlPlaneOf(spec).name).toBe("cp1");
});

it("runs cluster steps on the next control plane while the first one is in maintenance", () => {
  const [first, ...others] = hosts("cp", 3, 20);
  const controlPlanes = [{ ...first, maintenance: true } as (typeof others)[number], ...others];
  expect(firstControlPlaneOf(specOf(stackFile({}, { controlPlanes }))).name).toBe("cp2");
});

it("has the names and addresses of all load balancers in the API servers' certificates, each once", () => {
  expect(certificateNamesOf(specOf(stackFile({ balancers: 2 })))).toEqual([
    "api.example.com",
    "lb1",
    "192.168.1.11",
    "lb2",
    "192.168.1.12",
    "127.0.0.1",
  ]);
  expect(certificateNamesOf(specOf(stackFile()))).toEqual(["192.168.1.11", "lb1", "127.0.0.1"]);
});
