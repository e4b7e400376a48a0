import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { localFileProblems } from "../../../config/checks/localFileProblems";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** Returns the problems of a cluster with Kubernetes 1.36, and so etcd 3.6, whose checksums are those of another release of etcd. */
function problemsWithChecksumsOf(release: string) {
  const checksumsFile = join(directory, "SHA256SUMS");
  writeFileSync(checksumsFile, `${"a".repeat(64)}  etcd-v${release}-linux-amd64.tar.gz\n`);
  const spec = specOf(stackFile({ etcd: 3 }, { kubernetes: { version: "1.36.8" } }));
  return localFileProblems({
    ...spec,
    etcd: { ...spec.etcd, version: undefined, checksumsFile },
  } as typeof spec);
}

it("checksums of an older etcd are refused", () => {
  expect(problemsWithChecksumsOf("3.5.37")).toEqual([
    {
      path: "etcd.checksumsFile",
      message: expect.stringMatching(
        /has no checksums for etcd 3\.6\..*set this to etcd-SHA256SUMS$/,
      ),
    },
  ]);
});

it("checksums of the next minor version may mean a rollback, in which etcd keeps its release", () => {
  expect(problemsWithChecksumsOf("3.7.5")).toEqual([
    {
      path: "etcd.checksumsFile",
      message: expect.stringContaining("add `rollback: { from: VERSION }`"),
    },
  ]);
});
