import type { SpecInput } from "../../../../config/schema/spec";
import { hosts, stackFile } from "../../../support/stackFile";
import { problemsOf } from "../../problemLines";

type ExternalEtcd = Extract<SpecInput["etcd"], { topology: "external" }>;

const problemsWith = (etcd: Partial<ExternalEtcd>, more: Partial<SpecInput> = {}): string[] =>
  problemsOf(
    stackFile(
      {},
      { etcd: { topology: "external", hosts: hosts("etcd", 3, 30), ...etcd }, ...more },
    ),
  );

it.each([
  [1, "a single etcd host: if it is lost, all data of the cluster is lost; "],
  [2, "2 etcd hosts: an even number tolerates no more failures than 1; use 3, 5 or 7"],
  [3, undefined],
  [4, "4 etcd hosts: an even number tolerates no more failures than 3; use 3, 5 or 7"],
  [5, undefined],
  [7, undefined],
])("external etcd on %d hosts", (count, problem) => {
  expect(problemsWith({ hosts: hosts("etcd", count, 30) })).toEqual(
    problem === undefined ? [] : [expect.stringContaining(`etcd.hosts: ${problem}`)],
  );
});

it("accepts a single etcd host with allowSingle", () => {
  expect(problemsWith({ hosts: hosts("etcd", 1, 30), allowSingle: true })).toEqual([]);
});

it.each([
  ["1.37.2", "3.5.23", "3.5.23 is too old; kubeadm 1.37.2 requires etcd 3.5.24 or later"],
  ["1.37.2", "3.5.24", undefined],
  ["1.30.14", "3.5.9", undefined],
  ["1.30.14", "3.5.2", "3.5.2 is not safe to use: "],
  ["1.37.2", "3.7.3", undefined],
])("Kubernetes %s with etcd %s", (kubernetes, version, problem) => {
  expect(problemsWith({ version }, { kubernetes: { version: kubernetes } })).toEqual(
    problem === undefined ? [] : [expect.stringContaining(`etcd.version: ${problem}`)],
  );
});

it("requires an election timeout of at least five heartbeats, as etcd does", () => {
  expect(problemsWith({ heartbeatIntervalMs: 200, electionTimeoutMs: 1000 })).toEqual([]);
  expect(problemsWith({ heartbeatIntervalMs: 200, electionTimeoutMs: 999 })).toEqual([
    "etcd.electionTimeoutMs: 999 is too low; etcd requires at least five times etcd.heartbeatIntervalMs, 1000",
  ]);
});

it("requires certificates to be valid for longer than their early renewal", () => {
  expect(problemsWith({ certificates: { validityHours: 100, earlyRenewalHours: 100 } })).toEqual([
    "etcd.certificates.earlyRenewalHours: 100 is too high; it must be less than etcd.certificates.validityHours, 100",
  ]);
});
