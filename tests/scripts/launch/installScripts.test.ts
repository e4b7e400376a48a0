import { installedScripts } from "../../../components/programs/bundle";
import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

let host: HostToPrepare;
beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

const library = "/.usr-local/lib/kubeadm-ha";
const scripts = `${library}/scripts`;

/** The installed scripts as text, by their path. */
function installed(): Record<string, string> {
  const files = host.run(["find", "/usr/local/lib/kubeadm-ha/scripts", "-type", "f"], "").stdout;
  const paths = files.split("\n").filter(Boolean);
  return Object.fromEntries(
    paths.map((path) => [
      path.replace(/^.*\/scripts\//, ""),
      host.read(path.replace("/usr/local", "/.usr-local")) ?? "",
    ]),
  );
}
const ofWorkers = Object.fromEntries(installedScripts("worker"));

it("installs exactly the scripts of the host's role, and keeps the other files of the folder", () => {
  host.write(`${scripts}/steps/verify.sh`, "of another role");
  host.write(`${scripts}/shared/lib.sh`, "of another version");
  host.write(`${library}/etcdctl`, "");
  expect(host.prepare()).toEqual(succeeded);
  expect(installed()).toEqual(ofWorkers);
  expect(host.list(library)).toEqual(["etcdctl", "scripts"]);
});

it("does not replace scripts that are up to date", () => {
  host.prepare();
  const before = host.inode(scripts);
  expect(host.prepare()).toEqual(succeeded);
  expect(host.inode(scripts)).toBe(before);
  host.write(`${scripts}/shared/lib.sh`, "changed");
  expect(host.prepare()).toEqual(succeeded);
  expect(installed()).toEqual(ofWorkers);
});

it("installs scripts with the same permissions whatever the login's umask is", () => {
  expect(host.prepare({}, "umask 077; bash -s")).toEqual(succeeded);
  const modes = ["", "/run", "/shared", "/shared/lib.sh", "/steps/join.sh"].map((path) =>
    host.mode(scripts + path),
  );
  expect(modes).toEqual(["755", "755", "755", "644", "644"]);
});

describe("an interruption", () => {
  /** Ends the preparation at a call of a program, before or after the program has done its work. */
  const interrupt = (program: string, call: string, when: "before" | "after"): void => {
    const work = when === "after" ? `/usr/bin/${program} "$@"\n` : "";
    host.stub(
      program,
      `if [[ $* == *"${call}" ]]; then ${work}kill -KILL $PPID; exit; fi\nexec /usr/bin/${program} "$@"`,
    );
  };

  it.each([
    ["while the new ones are copied", "cp", "/scripts.new", "before", "old"],
    ["before they are on the disk", "sync", "/scripts.new", "before", "old"],
    ["between the old and the new ones", "mv", "/scripts.old", "after", "none"],
    [
      "before the old ones are deleted",
      "mv",
      "/scripts.new /usr/local/lib/kubeadm-ha/scripts",
      "after",
      "new",
    ],
  ] as const)("%s leaves one complete set of scripts, or none", (_, program, call, when, left) => {
    const old = { run: "old", "shared/lib.sh": "old", "steps/teardown.sh": "old" };
    for (const [path, text] of Object.entries(old)) host.write(`${scripts}/${path}`, text);
    interrupt(program, call, when);
    expect(host.prepare().code).not.toBe(0);
    expect(installed()).toEqual({ old, none: {}, new: ofWorkers }[left]);
    host.run(["rm", `/stubs/${program}`], "");
    expect(host.prepare()).toEqual(succeeded);
    expect(installed()).toEqual(ofWorkers);
    expect(host.list(library)).toEqual(["scripts"]);
  });

  it("of the connection, after a part of the program, changes nothing", () => {
    // The rest is read, or writing it would fail.
    host.prepare({}, "head -c 30000 | bash -s; cat >/dev/null");
    expect(host.calls()).toEqual([]);
    expect([host.has(library), host.has("/var/lib/kubeadm-ha/marker")]).toEqual([false, false]);
  });
});

it("installs nothing on a host that belongs to another cluster", () => {
  host.write("/var/lib/kubeadm-ha/marker", "cluster=c9\nname=w1\nrole=worker\n");
  const { code, stderr } = host.prepare();
  expect(code).toBe(1);
  expect(stderr).toContain("w1: prepare-node: this machine already has an owner: c9 w1 worker\n");
  expect(host.calls()).toEqual([]);
  expect(host.has(library)).toBe(false);
});
