import { adviceOf } from "../../../config/checks/advice";
import { objectionText } from "../../../config/common/failure";
import type { SpecInput } from "../../../config/schema/spec";
import { specOf } from "../../support/spec";
import { hosts, stackFile, type Shape } from "../../support/stackFile";

type Entries = NonNullable<SpecInput["workers"]>;

/** Hosts in these zones, one in each; without a zone for an empty text. */
function inZones(prefix: string, base: number, zones: readonly string[]): Entries {
  return hosts(prefix, zones.length, base).map((host, i) => ({
    ...host,
    ...(zones[i] !== "" && { zone: zones[i] }),
  }));
}

const advice = (shape: Partial<Shape>, more: Partial<SpecInput> = {}): readonly string[] =>
  adviceOf(specOf(stackFile(shape, more))).map(objectionText);

describe("zones", () => {
  const workers = inZones("w", 100, ["a", "b"]);
  const controlPlanes = (...zones: string[]) => inZones("cp", 20, zones);

  it("warns of the zone that has the majority of etcd's members", () => {
    expect(advice({}, { controlPlanes: controlPlanes("a", "b", "a") })).toEqual([
      "If zone a fails, the Kubernetes API stops: 2 of 3 etcd members are there (cp1, cp3).\n  fix: distribute the etcd members over at least three zones",
    ]);
  });

  it("warns of it also if the etcd on the control planes is the user's", () => {
    const etcd = {
      topology: "existing" as const,
      endpoints: [21, 22, 23].map((i) => `https://192.168.1.${i}:2379`),
    };
    expect(advice({}, { etcd, controlPlanes: controlPlanes("a", "b", "a") })).toEqual([
      expect.stringContaining("2 of 3 etcd members are there (cp1, cp3)"),
    ]);
  });

  it("warns of a zone that has all load balancers", () => {
    const loadBalancer = {
      kind: "haproxy" as const,
      hosts: inZones("lb", 10, ["b", "b"]),
      virtualIp: "192.168.1.9",
    };
    const spread = controlPlanes("a", "b", "c");
    expect(advice({}, { controlPlanes: spread, loadBalancer })).toEqual([
      "If zone b fails, the Kubernetes API stops: 2 of 2 load balancers are there (lb1, lb2).\n  fix: distribute the load balancers over at least two zones",
    ]);
  });

  it("warns of a zone that has all control planes of an external etcd", () => {
    const shape = { etcd: 3, controlPlanes: 2 };
    expect(advice(shape, { controlPlanes: controlPlanes("a", "a"), workers })).toEqual([
      expect.stringContaining("2 of 2 control planes are there (cp1, cp2)"),
    ]);
    expect(advice(shape, { controlPlanes: controlPlanes("a", "b"), workers })).toEqual([]);
  });

  it.each([
    ["every zone may fail", ["a", "b", "c"]],
    ["all hosts are in one zone", ["a", "a", "a"]],
    ["no host has a zone", ["", "", ""]],
  ])("does not warn if %s", (_, zones) => {
    expect(advice({}, { controlPlanes: controlPlanes(...zones) })).toEqual([]);
  });
});

it("advises dedicated etcd hosts from 100 nodes on", () => {
  expect(advice({ workers: 96 })).toEqual([]);
  expect(advice({ workers: 97 })).toEqual([expect.stringMatching(/^The cluster has 100 nodes\./)]);
  expect(advice({ workers: 97, etcd: 3 })).toEqual([]);
});

it("warns of a release of stacked etcd that loses data", () => {
  const withTag = (imageTag: string): readonly string[] =>
    advice({}, { kubernetes: { version: "1.37.2", cluster: { etcd: { local: { imageTag } } } } });
  expect(withTag("3.6.2-0")).toEqual([expect.stringMatching(/^etcd 3\.6\.2 is not safe: after a/)]);
  expect([...withTag("3.6.11-0"), ...withTag("latest")]).toEqual([]);
});

describe("an authentication-config", () => {
  const roster = "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-roster";
  const adviceWith = (anonymous: string) =>
    advice(
      {},
      {
        kubernetes: {
          version: "1.36.8",
          cluster: {
            apiServer: { extraArgs: { "authentication-config": "/etc/kubernetes/files/a.yaml" } },
          },
          files: {
            "a.yaml": `apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\nanonymous: ${anonymous}`,
          },
        },
      },
    );

  it("is named if it hides the roster", () => {
    expect(adviceWith("{ enabled: true, conditions: [{ path: /readyz }] }")).toEqual([
      expect.stringContaining(`fix: add \`{ path: ${roster} }\``),
    ]);
  });

  it.each([
    "{ enabled: true }",
    `{ enabled: true, conditions: [{ path: /readyz }, { path: ${roster} }] }`,
  ])("passes with %s", (anonymous) => expect(adviceWith(anonymous)).toEqual([]));
});
