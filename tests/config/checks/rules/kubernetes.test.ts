import type { SpecInput } from "../../../../config/schema/spec";
import { stackFile } from "../../../support/stackFile";
import { problemsOf } from "../../problemLines";

const problems = (kubernetes: Partial<SpecInput["kubernetes"]>): string[] =>
  problemsOf(stackFile({}, { kubernetes: { version: "1.37.2", ...kubernetes } }));

it.each([
  ["cluster.etcd.local", { local: {} }],
  ["cluster.etcd", null],
])("kubeadm's settings of stacked etcd are refused with an external one: %s", (path, etcd) => {
  const kubernetes = { version: "1.37.2", cluster: { etcd } };
  expect(problemsOf(stackFile({ etcd: 3 }, { kubernetes }))).toEqual([
    `kubernetes.${path}: is only for stacked etcd; set etcd instead`,
  ]);
});

it("arguments of stacked etcd that the steps on hosts need are refused", () => {
  const extraArgs = [
    { name: "wal-dir", value: "/wal" },
    { name: "heartbeat-interval", value: "200" },
  ];
  expect(problems({ cluster: { etcd: { local: { extraArgs } } } })).toEqual([
    "kubernetes.cluster.etcd.local.extraArgs: wal-dir must keep its default; remove this argument",
  ]);
});

describe("certificates", () => {
  it("are renewed before they expire", () => {
    expect(problems({ certificates: { validityHours: 2880 } })).toEqual([
      "kubernetes.certificates.earlyRenewalHours: 2880 is too high; it must be less than kubernetes.certificates.validityHours, 2880",
    ]);
    expect(problems({ certificates: { validityHours: 2881 } })).toEqual([]);
  });

  it("have kubeadm's validity before 1.31, which cannot change it", () => {
    const certificates = { validityHours: 87_600 };
    expect(problems({ version: "1.30.14", certificates })).toEqual([
      "kubernetes.certificates.validityHours: kubeadm 1.30.14 only issues certificates for a year; remove this setting",
    ]);
    expect(problems({ version: "1.31.0", certificates })).toEqual([]);
  });
});
