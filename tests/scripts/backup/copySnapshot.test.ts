import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { copyNewestSnapshot } from "../../../components/ssh/copySnapshot";
import type { SshHosts } from "../../../components/ssh/runOverSsh";

/** An `ssh` whose hosts have a directory each as their /var/lib, and a login shell that talks. */
const ssh = `#!/bin/bash
[[ $1 != -G ]] || exit 0
[[ -d $1 ]] || { echo "ssh: connect to host \${1##*/}: No route to host" >&2; exit 255; }
printf 'Welcome'
if [[ $2 == *list-backups ]]; then printf ' \\t \\t\\t \\t\\n'; exec cat "$1/listed"; fi
exec unshare -rm bash -c 'mount --bind "$1" /var/lib && eval "$2"' - "$@"`;

let directory: string;
// The tests' copy of `process.env` does not reach child processes.
jest.mock("node:child_process", () => {
  const actual = jest.requireActual<typeof import("node:child_process")>("node:child_process");
  const spawn = (name: string, args: string[]) => actual.spawn(`${directory}/${name}`, args);
  return { ...actual, spawn };
});

const hosts: SshHosts = { arguments: (host) => [path.join(directory, host)], userOf: () => "root" };
const snapshotsOf = (host: string): string => path.join(directory, host, "kubeadm-ha/snapshots");
const newest = "20270101T000000Z-cp3-r1800000000000001067.db";
const inspected = `cp2 member intact 1800000000000001070
cp2 20270102T000000Z-cp2-r1800000000000001066.db intact 1800000000000001066
cp3 ${newest} intact 1800000000000001067`;
const data = randomBytes(3_000_000);

beforeEach(() => {
  directory = fs.mkdtempSync(path.join(tmpdir(), "copy-snapshot-"));
  fs.writeFileSync(path.join(directory, "ssh"), ssh, { mode: 0o700 });
  fs.mkdirSync(snapshotsOf("cp3"), { recursive: true });
  fs.writeFileSync(path.join(snapshotsOf("cp3"), newest), data);
  fs.mkdirSync(path.join(directory, "cp1"));
  fs.writeFileSync(path.join(directory, "cp1/listed"), "cp1 20270103T000000Z-cp1-r1058.db 9\n");
});
afterEach(() => fs.rmSync(directory, { recursive: true }));

it("the snapshot with the highest revision reaches the restored host unchanged, for root only", async () => {
  await copyNewestSnapshot(hosts, "cp1", inspected);
  const copy = path.join(snapshotsOf("cp1"), `new.${newest}`);
  expect(fs.readFileSync(copy).equals(data)).toBe(true);
  expect(fs.statSync(copy).mode & 0o777).toBe(0o600);
});

it("a snapshot that the repository has is not copied", async () => {
  fs.appendFileSync(path.join(directory, "cp1/listed"), `repository ${newest} 9\n`);
  await copyNewestSnapshot(hosts, "cp1", inspected);
  expect(fs.existsSync(snapshotsOf("cp1"))).toBe(false);
});

it("a host that stops answering stops the restore", async () => {
  fs.rmSync(path.join(directory, "cp3"), { recursive: true });
  await expect(copyNewestSnapshot(hosts, "cp1", inspected)).rejects.toThrow(
    /nothing was changed: .*cp3: No route to host\n {2}fix: .*set restore\.host: cp3/,
  );
});

it("so does a machine without `ssh`", async () => {
  fs.rmSync(path.join(directory, "ssh"));
  await expect(copyNewestSnapshot(hosts, "cp1", inspected)).rejects.toThrow(
    /^cp1 cannot get the newest snapshot/,
  );
});
