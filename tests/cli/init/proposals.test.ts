// The version of Kubernetes and the package of containerd in the stack file that `init` writes.
import { minor } from "semver";

import { knownProposal } from "../../../cli/shared/versions/proposal";
import { World } from "./world";

jest.mock("node:child_process", () => jest.requireActual("./processMocks").childProcess());
jest.mock("node:os", () => jest.requireActual("./processMocks").os());
let mockFirstMinorForContainerd2: number | undefined;
afterEach(() => (mockFirstMinorForContainerd2 = undefined));
jest.mock("../../../config/facts/containerd", () => {
  const actual = jest.requireActual("../../../config/facts/containerd");
  const lowestContainerdFor = (version: string) =>
    version.startsWith(`1.${mockFirstMinorForContainerd2}.`)
      ? "2.0"
      : actual.lowestContainerdFor(version);
  return { ...actual, lowestContainerdFor };
});
jest.unmock("../../../config/checks/versionWarnings");
jest.setTimeout(60_000);

const world = new World();
const mirror = '--set=mirror.apt={ url: "http://192.168.1.5/apt", keyFile: ../key.asc }';
const host = (...facts: string[]): string => world.host("192.168.1.11", { facts });
const stackFile = (): string => world.read("project/Pulumi.prod.yaml");

beforeEach(() => world.write("key.asc", "-----BEGIN PGP PUBLIC KEY BLOCK-----\n"));

describe("the version", () => {
  it.each([
    ["cilium", ["kernel 6.1.0", "btf"]],
    ["flannel", ["kernel 5.4.0"]],
  ])("is upstream's newest for the pod network that the hosts get, %s", async (plugin, kernel) => {
    const minorVersion = `1.${minor(knownProposal(plugin, new Date()))}`;
    world.releases.answers = { [minorVersion]: `v${minorVersion}.77` };
    const { kubernetes, network } = await world.settings(world.host("192.168.1.11", { kernel }));
    expect(kubernetes.version).toBe(`${minorVersion}.77`);
    expect(network?.cni.plugin ?? "cilium").toBe(plugin);
  });

  it("is the newest known one with a mirror, and nobody is asked", async () => {
    const { kubernetes } = await world.settings(host(), mirror);
    expect(kubernetes.version).toBe(knownProposal("cilium", new Date()));
    expect(world.releases.asked).toEqual([]);
  });

  it("is the user's, with warnings of a known fault and of an untested pod network", async () => {
    const printed = await world.init("-y", host(), "--kubernetes-version=1.37.2");
    expect(printed).toContain("warning: Kubernetes 1.37.2 can crash the scheduler");
    expect(printed).toMatch(/^warning: the Cilium project tests .*, and not with 1\.37$/m);
    expect(stackFile()).toContain("version: 1.37.2");
    expect(world.releases.asked).toEqual([]);
  });
});

describe("containerd", () => {
  it.each([
    ["debian 12", "1.36.8", { package: "containerd.io" }],
    ["debian 13", "1.38.0", { package: "containerd.io" }],
    ["debian 12", "1.35.12", undefined],
    ["ubuntu 24.04", "1.38.0", undefined],
  ])("on %s with Kubernetes %s is %j", async (system, version, containerd) => {
    const settings = await world.settings(
      host(`system ${system}`),
      "--kubernetes-version",
      version,
    );
    expect(settings.containerd).toEqual(containerd);
  });

  it.each([[[]], [[mirror]]])(
    "is Docker's if a node has that already, with the options %j",
    async (args) => {
      const withDocker = host(
        "system ubuntu 24.04",
        "containerd not-installed containerd",
        "containerd installed containerd.io 2.1.4",
      );
      const settings = await world.settings(withDocker, "--kubernetes-version=1.36.8", ...args);
      expect(settings.containerd).toEqual({ package: "containerd.io" });
    },
  );

  it.each([
    [["system debian 12"], [], 38],
    [["system debian 12"], ["--set=containerd.package=containerd"], 37],
    [["system debian 12", "containerd installed containerd 1.6.20~ds1"], [], 37],
    [["system ubuntu 24.04", "containerd installed containerd.io 1.7.27"], [], 37],
    [["system ubuntu 24.04", "containerd installed containerd 2.2.1"], [], 38],
  ])(
    "of %j with the options %j limits the proposal to Kubernetes 1.%i, if 1.38 needed containerd 2",
    async (facts, args, expected) => {
      mockFirstMinorForContainerd2 = 38;
      world.releases.answers = { "1.37": "v1.37.9", "1.38": "v1.38.2" };
      const { kubernetes } = await world.settings(
        host(...facts),
        "--set=network.cni.plugin=flannel",
        ...args,
      );
      expect(minor(kubernetes.version)).toBe(expected);
    },
  );

  it.each([
    ["the user has chosen it", [], ["--set=containerd.package=containerd"]],
    ["there is a mirror", [], [mirror]],
    ["it is installed", ["containerd installed containerd 1.6.20~ds1"], []],
  ])("stays the distribution's, with a warning, if %s", async (_, facts, args) => {
    const debian = host("system debian 12", ...facts);
    expect(await world.init("-y", debian, "--kubernetes-version=1.37.4", ...args)).toMatch(
      /^warning: .* containerd of 192\.168\.1\.11 cannot run Kubernetes 1\.39[^]*run `pulumi up`/m,
    );
    expect(stackFile()).not.toContain("package: containerd.io");
  });
});
