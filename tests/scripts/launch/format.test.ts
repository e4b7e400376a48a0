import {
  claimProgram,
  formatGuard,
  preflightProgram,
  preparationProgram,
  programOf,
  scriptsPath,
  teardownProgram,
} from "../../../components/programs/bundle";
import { packed } from "../../../components/programs/packed";
import { storedFormat } from "../../../components/state/format";
import { assignments } from "../../../components/text/assignments";
import { HostToTearDown } from "../../support/hostToTearDown";
import { succeeded } from "../../support/sandbox";

const file = "/.usr-local/lib/kubeadm-ha/scripts/check-format";
const data = "/var/lib/etcd/member/wal/0";
const parameters = assignments({
  ...{ HOST_NAME: "cp1", ROLE: "control-plane", CLUSTER_ID: "c1", LOGIN_USER: "admin" },
});

let host: HostToTearDown;
beforeEach(() => {
  host = new HostToTearDown();
  host.makeControlPlane();
});
afterEach(() => host.remove());

function setFormat(format: number): void {
  host.write(file, host.read(file)!.replace(/\d+/, String(format)));
}

it("the format is installed with the scripts", () => {
  expect(host.read(file)).toMatch(new RegExp(`^FORMAT=${storedFormat}\n`));
});

describe("a host of a newer format", () => {
  beforeEach(() => setFormat(storedFormat + 1));

  it.each([
    ["a preflight", ["bash", "-s"], packed(preflightProgram({}))],
    ["a preparation", ["bash", "-s"], preparationProgram("prepare-node", "control-plane")],
    ["the files of registries", ["bash", "-s"], programOf("configure-registries")],
    ["the release of its claim", ["bash", "-s", "release"], claimProgram()],
    ["a teardown", ["bash", "-s"], teardownProgram(true)],
    ["a program that a command brings", ["bash", "-s"], programOf("hand-over")],
    ["a command's installed step", [`${scriptsPath}/run`, "begin-maintenance"], formatGuard()],
  ])("refuses %s", (_, command, program) => {
    host.write("/var/lib/kubeadm-ha/claim", "");
    const newer = host.read(file);
    const { code, stderr } = host.run(command, parameters + program);
    expect(stderr).toMatch(/^cp1: a newer kubeadm-ha has prepared this host .*\n {2}fix: .*\n$/);
    // The exit code 1 would mean that sudo has refused.
    expect(code).toBe(3);
    expect(host.calls()).toEqual([]);
    expect([host.read(file), host.read(data)]).toEqual([newer, "data"]);
    expect(host.has("/var/lib/kubeadm-ha/claim")).toBe(true);
  });

  it("does not fail the deletions of a cluster that it no longer belongs to", () => {
    expect(host.claim("release", "c0")).toEqual(succeeded);
    expect(host.teardown({ CLUSTER_ID: "c0" })).toEqual(succeeded);
    expect(host.read(data)).toBe("data");
  });
});

it.each([
  ["an older format", () => setFormat(storedFormat - 1)],
  ["no format", () => host.delete(file)],
  ["a damaged format", () => host.write(file, "\0\0\0")],
])("a host with %s is accepted", (_, change) => {
  change();
  expect(host.teardown()).toEqual(succeeded);
  expect(host.has(data)).toBe(false);
});
