// The step `volume-directories`, with the real tar. One sandbox is both nodes: the target has another directory for its volumes.
import { stepCall } from "../../../components/programs/stepCommand";
import type { DirectoryAction } from "../../../components/steps/volume";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

jest.setTimeout(60_000);

const source = "/srv/one/pvc-1_shop_data";
const target = "/srv/two/pvc-1_shop_data";
const outgoing = "/srv/one/.pvc-1.outgoing";
const incoming = "/srv/two/.pvc-1.incoming";

let host: Sandbox;
beforeEach(() => {
  host = new Sandbox();
  host.mountRoot();
  host.write(`${source}/file`, "data\n");
  host.write("/var/lib/kubelet/config.yaml", "");
  host.write("/outside/file", "kept");
});
afterEach(() => host.remove());

/** Runs the step as `ssh` does. @param line a shell's line in which `step` runs it, with `/archive` after the program if that exists. */
function step(ACTION: DirectoryAction, PATHS: string, line = "step"): Outcome {
  const values = { ACTION, PATHS, TARGET: "w2" };
  const { command, input } = stepCall({ name: "w1", user: "root" }, "volume-directories", values);
  host.write("/program", input);
  const data = ACTION === "receive" ? "/archive" : "";
  const own = `step() { cat /program ${data} | ${command}; }`;
  return host.run(["bash", "-c", `set -o pipefail; cd /root; ${own}; ${line}`], "");
}

function shell(text: string): string {
  const { code, stdout, stderr } = host.run(["bash", "-ec", text], "");
  expect([code, stderr]).toEqual([0, ""]);
  return stdout;
}

function send(): void {
  expect(step("put-aside", source)).toEqual(succeeded);
  expect(step("send", source, "step | tail -n +2 >/archive")).toEqual(succeeded);
}

const answer = (action: DirectoryAction, path: string, line?: string): any =>
  JSON.parse(step(action, path, line).stdout);

it("copies a volume with its links, holes, pipes, modes and times", () => {
  shell(`cd ${source}; mkdir -m 2750 'a folder'; echo x >'a folder/-ü'$'\\n'; ln file hard; ln -s /outside/file link; mkfifo pipe
    echo end | dd of=holes bs=1M seek=8 status=none; echo x >"$(printf %0200d 1)"; chmod 4711 file; chmod 777 .; touch -d '2001-02-03 04:05:06.789' file
    perl -MSocket -e 'socket(S, AF_UNIX, SOCK_STREAM, 0); bind(S, pack_sockaddr_un("socket")) or die'`);
  send();
  expect(step("receive", target)).toEqual(succeeded);
  const listing = (folder: string): string =>
    shell(
      `cd ${folder}; find . ! -type s -printf '%p %y %m %n %T@ %l\\n' -type f -printf '%s %b\\n' | sort`,
    );
  expect(listing(incoming)).toBe(listing(outgoing));
  expect(host.inode(`${incoming}/hard`)).toBe(host.inode(`${incoming}/file`));
  expect(host.mode("/srv/two")).toBe("750");
  const digest = step("digest-source", source).stdout;
  expect(digest).toMatch(/^[0-9a-f]{64} /);
  host.stub("sync");
  expect(step("digest-copy", target)).toEqual({ ...succeeded, stdout: digest });
  expect(host.calls("sync")).toEqual([`sync -f ${incoming}`]);
});

it("copies extended attributes and ACLs", () => {
  // user::rw-, user:root:r--, group::---, mask::r--, other::---
  const acl =
    "02000000 01000600ffffffff 0200040000000000 04000000ffffffff 10000400ffffffff 20000000ffffffff";
  const attributes = { "user.note": "00ff0a", "system.posix_acl_access": acl.replaceAll(" ", "") };
  const perl = (file: string, code: string): string =>
    shell(`perl -e 'require "syscall.ph"; %all = qw(${Object.entries(attributes).flat().join(" ")}); $file = "${file}";
      for $name (sort keys %all) { $value = pack "H*", $all{$name}; ${code} }'`);
  perl(
    `${source}/file`,
    "syscall(&SYS_setxattr, $file, $name, $value, length $value, 0) == 0 or die $!",
  );
  send();
  expect(step("receive", target)).toEqual(succeeded);
  const read = `$got = "0" x length $value; syscall(&SYS_getxattr, $file, $name, $got, length $got); print unpack("H*", $got), " "`;
  expect(perl(`${incoming}/file`, read).trim().split(" ")).toEqual(
    Object.values(attributes).toReversed(),
  );
});

it.each([
  ["content", "echo DATA >file; touch -d @1 file"],
  ["mode", "chmod 600 file"],
  ["time", "touch -d @2 file"],
  ["name", "mv file other; touch -d @1 ."],
])("the digest differs for another %s", (_, change) => {
  step("put-aside", source);
  shell(`touch -d @1 ${outgoing} ${outgoing}/file`);
  const before = step("digest-source", source).stdout;
  shell(`cd ${outgoing}; ${change}`);
  const after = step("digest-source", source).stdout;
  expect([before, after]).toEqual(Array(2).fill(expect.stringMatching(/^[0-9a-f]{64} /)));
  expect(after).not.toBe(before);
});

it("a copy that the disk has not stored has no valid digest", () => {
  host.write(`${incoming}/file`, "");
  host.stub("sync", "echo Input/output error >&2; exit 1");
  expect(step("digest-copy", target)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("the disk has not stored"),
  });
});

it("each action can be repeated", () => {
  const twice = (action: DirectoryAction, path: string): string[] => {
    expect(step(action, path, "step >/dev/null && step")).toEqual(succeeded);
    return answer("look", path).copies;
  };
  expect(twice("put-aside", source)).toEqual(["outgoing"]);
  expect(twice("put-back", source)).toEqual(["live"]);
  send();
  expect(twice("receive", target)).toEqual(["incoming"]);
  host.write("/srv/two/.pvc-1.verified/file", "");
  expect(twice("drop-copy", target)).toEqual([]);
  host.write(`${incoming}/left by an earlier copy`, "");
  step("receive", target);
  expect(twice("approve", target)).toEqual(["verified"]);
  expect(twice("hand-over", source)).toEqual(["sent-to-w2"]);
  expect(twice("activate", target)).toEqual(["live"]);
  expect(twice("drop-copy", target)).toEqual(["live"]);
  expect(twice("drop-source", source)).toEqual([]);
  expect(host.list(target)).toEqual(["file"]);
});

it("works on each of its paths, and on no volume whose name begins alike", () => {
  const other = "/srv/one/pvc-2_shop_logs";
  for (const path of [other, "/srv/one/pvc-11_shop_data"]) host.write(`${path}/file`, "");
  for (const action of ["put-aside", "hand-over"] as const) step(action, `${source}\n${other}`);
  expect(host.list("/srv/one")).toEqual([
    ".pvc-1.sent-to-w2",
    ".pvc-2.sent-to-w2",
    "pvc-11_shop_data",
  ]);
  expect(step("put-back", `${source}\n${other}`)).toEqual(succeeded);
  expect(step("drop-source", `${source}\n${other}`)).toEqual(succeeded);
  expect(host.list("/srv/one")).toEqual(["pvc-11_shop_data", "pvc-1_shop_data", "pvc-2_shop_logs"]);
});

it("does not put the data back over a directory with other data", () => {
  host.write(`${outgoing}/file`, "older");
  expect(step("put-back", source)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("could not be renamed"),
  });
  expect([host.read(`${source}/file`), host.read(`${outgoing}/file`)]).toEqual(["data\n", "older"]);
});

it("does not put back what an earlier move has left", () => {
  host.write("/srv/one/.pvc-1.sent-to-w2/file", "older");
  for (const action of ["put-back", "put-aside", "hand-over", "put-back"] as const)
    expect(step(action, source)).toEqual(succeeded);
  expect([host.list("/srv/one"), host.read(`${source}/file`)]).toEqual([
    ["pvc-1_shop_data"],
    "data\n",
  ]);
});

it.each(["/outside", "/srv/../outside/pvc-1_shop_data"])("refuses the path %s", (path) => {
  const stderr = expect.stringContaining("is no directory of a volume");
  expect(step("put-aside", path)).toMatchObject({ code: 1, stderr });
});

it("sends nothing while a pod's mount from before the renaming exists", () => {
  const mounted = `mkdir /mnt; mount --bind ${source} /mnt; mv ${source} ${outgoing}; step`;
  const { code, stdout, stderr } = step("send", source, mounted);
  expect([code, stdout]).toEqual([1, ""]);
  expect(stderr).toMatch(/^waiting for the last mount[^]*is still mounted/);
});

it("measures each file once, and finds what no archive carries", () => {
  shell(
    `cd ${source}; head -c 1M /dev/zero >file; ln file hard; truncate -s 1G holes; mkdir folder; ln -s ${source} /srv/one/pvc-2_shop_link`,
  );
  const size = { bytes: expect.closeTo(2 ** 20, -5), files: 4, devices: 0, mounts: 0 };
  expect(answer("measure", source)).toEqual(size);
  const mounted = `mount -t tmpfs none ${source}/folder; step`;
  expect(answer("measure", source, mounted)).toMatchObject({ mounts: 1 });
  expect(answer("measure", "/srv/one/pvc-2_shop_link")).toMatchObject({ mounts: 1 });
  step("put-aside", source);
  expect(answer("measure", source)).toEqual(size);
});

it("reads the room, and names a disk that is full or missing", () => {
  shell(`head -c 2M /dev/zero >${source}/file; mkdir /srv/two`);
  const small = "mount -t tmpfs -o size=1M,nr_inodes=50 none /srv/two; step";
  expect(answer("look", source).disk).toMatchObject({ isKubelets: true });
  expect(answer("look", "/srv/two/new/pvc-1_shop_data", small)).toEqual({
    copies: [],
    disk: {
      bytes: 2 ** 20,
      freeBytes: 2 ** 20,
      inodes: 50,
      freeInodes: 49,
      isKubelets: false,
      isMissing: false,
    },
  });
  send();
  expect(step("receive", target, small).stderr).toMatch(
    /could not be written: .*no space left on device/i,
  );
  host.write("/srv/two/.not-mounted", "");
  expect(answer("look", target).disk).toMatchObject({ isMissing: true });
  expect(step("receive", target).stderr).toContain("the disk for /srv/two is not mounted");
  expect(host.list("/srv/two")).toEqual([".not-mounted"]);
});

describe("an archive changes nothing outside the volume", () => {
  const types = { file: "0", hardLink: "1", link: "2", device: "3" };

  /** An entry in the format ustar. @param text a file's content, or a link's target. */
  function entry(name: string, type: keyof typeof types = "file", text = "changed"): Buffer {
    const body = type === "file" ? text : "";
    const block = Buffer.alloc(512 + Math.ceil(body.length / 512) * 512);
    const numbers = { 100: 0o777, 108: 0, 116: 0, 124: body.length, 136: 0, 329: 1, 337: 3 };
    const texts = {
      0: name,
      148: " ".repeat(8),
      156: types[type],
      157: body ? "" : text,
      257: "ustar\x0000",
    };
    for (const [at, value] of Object.entries(numbers))
      block.write(value.toString(8).padStart(7, "0"), Number(at));
    for (const [at, value] of Object.entries(texts)) block.write(value, Number(at));
    block.write(
      `${block
        .reduce((sum, byte) => sum + byte)
        .toString(8)
        .padStart(6, "0")}\0`,
      148,
    );
    block.write(body, 512);
    return block;
  }

  function receive(parts: readonly Buffer[], options = ""): Outcome {
    host.write("/srv/two/pvc-2_shop_other/file", "kept");
    host.write("/archive", Buffer.concat(parts).toString());
    const listing = `find /outside /srv/two/pvc-2* -printf '%p %m %n %C@\\n'`;
    const before = shell(listing);
    const outcome = step("receive", target, `set +o pipefail; TAR_OPTIONS="${options}" step`);
    expect(shell(listing)).toBe(before);
    expect(host.list("/srv/two").filter((name) => name !== ".pvc-1.incoming")).toEqual([
      "pvc-2_shop_other",
    ]);
    return outcome;
  }

  const end = Buffer.alloc(1024);
  const commands = "\ntouch /outside/ran\n".repeat(20_000);

  it.each<[string, Buffer[]]>([
    ["the parent directory", [entry("../pvc-2_shop_other/file"), end]],
    ["an absolute name", [entry("/outside/file"), end]],
    ["a file below a link", [entry("link", "link", "/outside"), entry("link/file"), end]],
    ["a file below a relative link", [entry("link", "link", ".."), entry("link/new"), end]],
    ["a hard link to another file", [entry("hard", "hardLink", "/outside/file"), end]],
    ["a hard link to another volume", [entry("hard", "hardLink", "../pvc-2_shop_other/file"), end]],
    ["a device", [entry("null", "device", ""), end]],
    ["half a file", [entry("file", "file", "x".repeat(2000)).subarray(0, 1024)]],
    ["commands in place of entries", [Buffer.from(commands)]],
  ])("and is refused with %s", (_, parts) => {
    // With this option, tar trusts all names, and only its jail protects the host.
    for (const options of ["", "--absolute-names"]) {
      const stderr = expect.stringContaining("the copy could not be written: tar: ");
      expect(receive(parts, options)).toMatchObject({ code: 1, stderr });
    }
  });

  // The sandbox cannot create devices anyway.
  it("because tar lacks the capability to create devices", () => {
    const { stderr } = receive(
      [entry("file"), end],
      "--to-command='grep CapEff /proc/self/status >&2'",
    );
    const capabilities = parseInt(/CapEff:\s+\w{8}(\w{8})/.exec(stderr)?.[1] ?? "", 16);
    const [chown, mknod] = [0, 27].map((bit) => (capabilities >> bit) & 1);
    expect({ chown, mknod }).toEqual({ chown: 1, mknod: 0 });
  });

  it("with a file in place of a link", () => {
    receive([entry("link", "link", "/outside/file"), entry("link"), end]);
    expect(host.read("/outside/file")).toBe("kept");
  });

  it("with commands after its end", () => {
    receive([entry("file"), end, Buffer.from(commands)]);
    expect(host.read(`${incoming}/file`)).toBe("changed");
  });

  it("with commands that a failed step has not read", () => {
    host.stub("mkdir", '[[ $* != *incoming ]] && exec /usr/bin/mkdir "$@"');
    expect(receive([Buffer.from(commands)]).code).not.toBe(0);
    expect(host.has(incoming)).toBe(false);
  });
});
