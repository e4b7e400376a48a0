// What `bundle create` does with archives of etcd that the bundle has already. tests/validation has the downloads.
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { gatherArchives } from "../../../cli/commands/bundle/archives";
import { layout } from "../../../cli/commands/bundle/manifest";
import { etcdReleases } from "../../../components/render/hosts/packages";
import { sha256Of } from "../../../config/common/sha256";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

jest.mock("../../../cli/commands/bundle/programs", () => ({
  ...jest.requireActual("../../../cli/commands/bundle/programs"),
  run: () => Promise.reject(new Error("these tests must not download anything")),
}));

const archive = "etcd-v3.7.3-linux-amd64.tar.gz";
const checksumsOf = (content: string): string => `${sha256Of(content)}  ${archive}\n`;

let bundle: string;
let release: string;
beforeEach(() => {
  bundle = fs.mkdtempSync(path.join(tmpdir(), "kubeadm-ha-bundle-"));
  release = path.join(bundle, layout.files, "etcd/v3.7.3");
  fs.mkdirSync(release, { recursive: true });
  fs.writeFileSync(path.join(release, "other.tar.gz"), "");
});
afterEach(() => fs.rmSync(bundle, { recursive: true }));

/** Takes the archive's content, and the contents of which its SHA256SUMS and the user's etcd.checksumsFile have the checksums. */
function gather(contents: { archive: string; ofRelease: string; ofUser: string }) {
  const checksumsFile = path.join(bundle, "etcd-SHA256SUMS");
  fs.writeFileSync(path.join(release, archive), contents.archive);
  fs.writeFileSync(path.join(release, "SHA256SUMS"), checksumsOf(contents.ofRelease));
  fs.writeFileSync(checksumsFile, checksumsOf(contents.ofUser));
  const spec = specOf(stackFile({ etcd: 3 }));
  const withChecksums = { ...spec, etcd: { ...spec.etcd, checksumsFile } };
  return gatherArchives(bundle, [`${etcdReleases}/v3.7.3/${archive}`], withChecksums);
}

const filesOfRelease = (): string[] => fs.readdirSync(release).sort();

it("lists an archive that fits both checksums", async () => {
  const gathered = await gather({ archive: "etcd", ofRelease: "etcd", ofUser: "etcd" });
  expect(gathered.map(({ file }) => path.basename(file))).toEqual(["SHA256SUMS", archive]);
});

it("deletes a damaged archive and its SHA256SUMS, and no other file", async () => {
  await expect(gather({ archive: "cut", ofRelease: "etcd", ofUser: "etcd" })).rejects.toThrow(
    "so both were deleted",
  );
  expect(filesOfRelease()).toEqual(["other.tar.gz"]);
});

it("refuses an archive that contradicts the user's checksum, and keeps it for inspection", async () => {
  await expect(
    gather({ archive: "changed", ofRelease: "changed", ofUser: "etcd" }),
  ).rejects.toThrow("etcd.checksumsFile has another checksum");
  expect(filesOfRelease()).toEqual(["SHA256SUMS", archive, "other.tar.gz"]);
});
