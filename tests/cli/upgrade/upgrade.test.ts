import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { load } from "js-yaml";

import { plansOf } from "../../../cli/commands/plan/command";
import { createProgram } from "../../../cli/program";
import { runPulumi } from "../../../cli/shared/project/pulumi";
import { pulumiUp } from "../../../cli/shared/project/pulumiUp";
import { supportedMinors, unknownMinor } from "../../../config/constants/versions";
import { exportedSteps } from "../../support/exportedSteps";
import { agent, stackFile } from "../../support/stackFile";
import { fakeTerminal } from "../../support/terminal";

/** What the hosts answer. */
const answers: Record<string, (items: string[]) => string[]> = {};
const asked = new Set<string>();

jest.mock("../../../cli/shared/project/pulumi");
jest.mock("../../../cli/commands/plan/command");
jest.mock("../../../cli/shared/project/pulumiUp");
jest.mock("../../../cli/shared/hosts/stackHosts", () => ({
  ...jest.requireActual("../../../cli/shared/hosts/stackHosts"),
  StackHosts: class {
    lock = async (operation: string) => ({
      holder: `${operation} by ada`,
      confirm: async () => undefined,
    });
    run = async (host: string, _: string, { QUESTION, ITEMS }: any) => {
      asked.add(host);
      return (answers[QUESTION]?.(ITEMS.split("\n")) ?? []).join("\n");
    };
  },
}));
process.env["SSH_AUTH_SOCK"] ??= "/nowhere";

const [checkout, folder] = [process.cwd(), mkdtempSync(path.join(tmpdir(), "kubeadm-ha-route-"))];
beforeAll(() => process.chdir(folder));
afterAll(() => (process.chdir(checkout), rmSync(folder, { recursive: true })));

const file = "Pulumi.prod.yaml";
const config = (): any => (load(readFileSync(file, "utf8")) as any).config;
/** The parameters of the steps that have succeeded. */
let applied: Record<string, Record<string, string>>;
let ran: string[];
let printed: string;

function textWith(version: string, kubernetes = "", more: object = {}): string {
  const others: any = { ...stackFile({}, agent), ...more };
  delete others.kubernetes;
  const lines = Object.entries(others).map(
    ([key, value]) => `  ${key}: ${JSON.stringify(value)}\n`,
  );
  return `# Not 1.31.2 yet.\nconfig:\n  kubernetes:   { version: "${version}",${kubernetes} }  # Ours.\n${lines.join("")}`;
}

function apply(version: string, ...steps: string[]): void {
  for (const step of steps) applied[step] = { KUBERNETES_VERSION: version };
}
const allSteps = ["cp1-prepare", "cp1-update", "verify"];

function offer(...releases: string[]): void {
  answers["packages"] = () =>
    releases.flatMap((one) => ["kubeadm", "kubectl", "kubelet"].map((name) => `${name} ${one}`));
}

/** Lets the servers have everything but the URLs that match. */
function lack(missing: RegExp): void {
  const answer = (url: string): string =>
    `HTTP/1.1 ${missing.test(url) ? 404 : 200}\n\n{"architecture":"amd64"}`;
  answers["http"] = (items) => items.map((item, i) => `${i} ${btoa(answer(item))}`);
}

beforeEach(() => {
  [applied, ran, printed] = [{}, [], ""];
  asked.clear();
  for (const question of Object.keys(answers)) delete answers[question];
  offer("1.32.3", "1.32.13", "1.32.99", "1.33.4", "1.33.13", "1.34.3");
  answers["host"] = () => ["architecture amd64"];
  lack(/^$/);
  apply("1.31.2", ...allSteps);
  writeFileSync("Pulumi.yaml", "name: infra\n");
  writeFileSync(file, textWith("1.31.2"), { mode: 0o640 });
  jest.spyOn(process.stdout, "write").mockImplementation((text) => Boolean((printed += text)));
  fakeTerminal();
  jest.mocked(runPulumi).mockImplementation(async ([first]) => {
    const values = Object.entries(config()).map(([key, value]) => [
      `infra:${key}`,
      { value: JSON.stringify(value), secret: key === "registryPasswords" },
    ]);
    if (first === "config") return JSON.stringify(Object.fromEntries(values));
    return exportedSteps(applied);
  });
  jest
    .mocked(plansOf)
    .mockResolvedValue([{ cluster: "prod", actions: [], warnings: [], refusals: [] }]);
  jest.mocked(pulumiUp).mockImplementation(async () => {
    const { version } = config().kubernetes;
    ran.push(version);
    apply(version, ...allSteps);
    return true;
  });
});
afterEach(() => jest.restoreAllMocks());

async function upgrade(line: string): Promise<void> {
  const program = createProgram(["upgrade"]);
  program.commands[0]?.configureOutput({ writeErr: () => undefined });
  await program.parseAsync(["upgrade", ...line.split(" "), "-s", "prod"], { from: "user" });
}

it("names the cluster and asks in a terminal", async () => {
  const asked = fakeTerminal("n\n");
  await expect(upgrade("1.34.3")).rejects.toThrow("not confirmed; nothing was changed");
  expect(asked()).toMatch(
    /^cluster: prod, https:.*\nOnly the last minor version can be rolled back/m,
  );
  expect(ran).toEqual([]);
});

it("shows the route, runs each minor version, and changes nothing but the version", async () => {
  await upgrade("1.34.3 --yes");
  expect(printed.split("\n").slice(0, 5)).toEqual([
    "The cluster prod goes from Kubernetes 1.31.2 in 3 runs:",
    "  1.  Kubernetes 1.32.13  etcd 3.5.24",
    "  2.  Kubernetes 1.33.13  etcd 3.5.24",
    "  3.  Kubernetes 1.34.3   etcd 3.5.32, then 3.6.5",
    "No checksum, package or image is missing.",
  ]);
  expect(ran).toEqual(["1.32.13", "1.33.13", "1.34.3"]);
  expect(pulumiUp).toHaveBeenLastCalledWith(["--stack", "prod"], "kubeadm-ha upgrade by ada");
  expect(readFileSync(file, "utf8")).toBe(textWith("1.34.3"));
  expect(statSync(file).mode & 0o777).toBe(0o640);
  await upgrade("1.34.3");
  expect(ran).toHaveLength(3);
});

it("takes the releases of --via, and starts from the cluster's version whatever the file has", async () => {
  writeFileSync(file, textWith("1.34.3"));
  await upgrade("v1.34.3 --via 1.32.3 -y");
  expect(ran).toEqual(["1.32.3", "1.33.13", "1.34.3"]);
});

it("stops at a run that fails, and finishes that release first the next time", async () => {
  jest.mocked(pulumiUp).mockImplementationOnce(async () => (apply("1.32.3", "cp1-prepare"), false));
  await expect(upgrade("1.34.3 --via 1.32.3 -y")).rejects.toThrow("1.32.3 has not finished");
  expect(config().kubernetes.version).toBe("1.32.3");
  await upgrade("1.34.3 -y");
  expect(ran).toEqual(["1.32.3", "1.33.13", "1.34.3"]);
});

it("chooses the release of a minor version, also in a file that has a v", async () => {
  writeFileSync(file, textWith("v1.32.3"));
  await upgrade("1.33 -y");
  await upgrade("v1.33");
  expect(ran).toEqual(["1.32.13", "1.33.13"]);
});

it("stops if somebody edits the file during a run", async () => {
  const edited = textWith("1.32.13", "", { workers: [] });
  jest.mocked(pulumiUp).mockImplementationOnce(async () => (writeFileSync(file, edited), true));
  await expect(upgrade("1.34.3 -y")).rejects.toThrow("has changed since the plan was shown");
  expect([ran, readFileSync(file, "utf8")]).toEqual([[], edited]);
});

describe("a pool that is held back", () => {
  const withPool = (version: string, kubeletVersion?: string): string =>
    textWith(version, "", {
      pools: [{ name: "db", kubeletVersion }],
      workers: stackFile({ workers: 1 }, agent).workers?.map((one) => ({ ...one, pool: "db" })),
    });

  it("keeps its version, and the command says so", async () => {
    writeFileSync(file, withPool("1.31.2", "1.31.2"));
    await upgrade("1.34.3 -y");
    expect(readFileSync(file, "utf8")).toBe(withPool("1.34.3", "1.31.2"));
    expect(printed).toContain("warning: the pool db keeps its kubelets at 1.31.2");
    expect(printed).toMatch(/has Kubernetes 1.34.3.\nThe pool db holds its kubelets at 1.31.2.\n$/);
  });

  it("stops a route that leaves it too far behind before the first run", async () => {
    writeFileSync(file, withPool("1.31.2", "1.31.2"));
    await expect(upgrade("1.35.4 -y")).rejects.toThrow(
      /kubeletVersion: 1.31.2 is too old for Kubernetes 1.35.4[^]*`kubeadm-ha upgrade 1.34.3`/,
    );
    expect(ran).toEqual([]);
  });

  it("gets a run only when the stack file lets it follow", async () => {
    applied["verify"] = { KUBERNETES_VERSION: "1.32.3", HELD_KUBELETS: "w1 v1.31.2\n" };
    writeFileSync(file, withPool("1.32.3", "1.31.2"));
    await upgrade("1.32.3 -y");
    expect(ran).toEqual([]);
    writeFileSync(file, withPool("1.32.3"));
    await upgrade("1.32.3 -y");
    expect(ran).toEqual(["1.32.3"]);
  });
});

describe("nothing is changed", () => {
  let before: string;
  const refusal = async (line: string): Promise<string | undefined> => {
    before = readFileSync(file, "utf8");
    const message = await upgrade(line).then(
      () => undefined,
      (error) => error.message,
    );
    expect([ran, readFileSync(file, "utf8")]).toEqual([[], before]);
    return message;
  };

  it("by --dry-run, which previews a copy with the first version", async () => {
    let previewed = "";
    jest.mocked(plansOf).mockImplementation(async ({ configFile = "" }) => {
      previewed = readFileSync(configFile, "utf8");
      return [];
    });
    expect(await refusal("1.33.4 --dry-run --json")).toBeUndefined();
    expect(previewed).toBe(textWith("1.32.13"));
    expect(JSON.parse(printed).runs).toEqual([
      { kubernetes: "1.32.13", etcd: "3.5.24", intermediateEtcd: null },
      { kubernetes: "1.33.4", etcd: "3.5.21", intermediateEtcd: null },
    ]);
  });

  it("while a package or an image of any run is missing, or a client uses a removed API", async () => {
    writeFileSync(file, textWith("1.31.2", "", { mirror: { images: "https://mirror.example" } }));
    offer("1.32.3", "1.34.3");
    lack(/3\.5\.32/);
    answers["apis"] = ([version]) => [`    clients have used things, which ${version} lacks`];
    expect(await refusal("1.34.3 -y")).toContain("the route is not clear");
    expect(printed).toContain(`pkgs.k8s.io does not offer these packages to the nodes:
  kubeadm  1.33.13
  kubectl  1.33.13
  kubelet  1.33.13
The nodes cannot pull these images:
  registry.k8s.io/etcd:3.5.32-0  belongs at mirror.example/etcd:3.5.32-0
Clients use APIs that the route removes:
  clients have used things, which 1.34.3 lacks
`);
  });

  it("while an external etcd lacks a checksum or an archive", async () => {
    const line = (name: string): string => `${"a".repeat(64)}  etcd-v${name}.tar.gz\n`;
    writeFileSync("sums", line("3.5.37-linux-amd64") + line("3.6.18-linux-arm64"));
    const etcd = { ...stackFile({ etcd: 3 }).etcd, checksumsFile: "sums" };
    writeFileSync(file, textWith("1.31.2", "", { etcd }));
    lack(/3\.5\.37.*tar/);
    expect(await refusal("1.34.3 -y")).toContain("the route is not clear");
    expect(printed.match(/^ {2}(curl|https).*/gm)).toEqual([
      "  curl -fL https://github.com/etcd-io/etcd/releases/download/v3.6.18/SHA256SUMS >> sums",
      "  https://github.com/etcd-io/etcd/releases/download/v3.5.37/etcd-v3.5.37-linux-amd64.tar.gz",
    ]);
  });

  it("if the file does not fit a later version", async () => {
    writeFileSync(
      file,
      textWith("1.31.2", " cluster: { etcd: { local: { imageTag: 3.5.32-0 } } }"),
    );
    expect(await refusal("1.34.3 --dry-run")).toBeUndefined();
    expect(printed).toContain("warning: etcd keeps the tag 3.5.32-0");
    expect(await refusal("1.36.7 -y")).toMatch(
      /does not fit Kubernetes 1.36.7[^]*cannot start etcd 3.5[^]*`kubeadm-ha upgrade 1.35.12`/,
    );
  });

  it("while a host would refuse the packages of the first run", async () => {
    writeFileSync(file, textWith("1.31.2", "", { mirror: { images: "https://mirror.example" } }));
    const run = { downloads: { prepared: ["w1"], withNewPods: [], unknown: [] } };
    jest.mocked(plansOf).mockResolvedValue([{ refusals: [], run } as any]);
    answers["host"] = () => ["architecture amd64", "refused it would remove mine"];
    expect(await refusal("1.34.3 -y")).toContain("the route is not clear");
    expect(printed).toContain("w1: apt refuses the installation: it would");
    expect(printed).not.toContain("is missing.");
    printed = "";
    expect(await refusal("1.34.3 --dry-run --json")).toContain("the route is not clear");
    expect(JSON.parse(printed).downloads.missing).toMatchObject([
      { kind: "conflict", hosts: ["w1"] },
    ]);
  });

  it("by --dry-run, which asks a member first, and only warns of a busy server", async () => {
    applied = {};
    apply("1.31.2", "cp2-prepare", "cp2-update", "verify");
    answers["http"] = (items) => items.map((_, i) => `${i} ${btoa("HTTP/1.1 503\n\n")}`);
    expect(await refusal("1.32.3 --dry-run")).toBeUndefined();
    expect(printed).toContain(
      "warning: not checked: https://registry.k8s.io and its images: status 503",
    );
    expect(printed).not.toContain("is missing.");
    expect([...asked]).toEqual(["cp2"]);
  });

  it("by --dry-run, which sends no password to a host whose key is not pinned", async () => {
    const { ssh, controlPlanes } = stackFile({}, agent);
    const more = {
      ssh: { ...ssh, trustOnFirstUse: true },
      controlPlanes: controlPlanes.map(({ name, address }) => ({ name, address })),
      registries: [{ host: "registry.k8s.io", username: "me" }],
      registryPasswords: { "registry.k8s.io": "secret" },
    };
    writeFileSync(file, textWith("1.31.2", "", more));
    const logins = new Set<string | undefined>();
    answers["http"] = (items) =>
      items.map((item, i) => (logins.add(item.split(" ")[2]), `${i} ${btoa("HTTP/1.1 401\n\n")}`));
    expect(await refusal("1.32.3 --dry-run")).toBeUndefined();
    expect(printed).toContain("only the run can send its password");
    expect([...logins]).toEqual(["-"]);
  });

  it("if the plan refuses the first run", async () => {
    const refusals = [{ problem: "it is wrong", fix: "correct it" }];
    jest.mocked(plansOf).mockResolvedValue([{ cluster: "a", actions: [], warnings: [], refusals }]);
    expect(await refusal("1.34.3 -y")).toContain("it is wrong");
  });

  it("if the version has an anchor that another value uses", async () => {
    writeFileSync(file, `${textWith("1.31.2").replace('"1.31.2"', "&v 1.31.2")}other: *v\n`);
    expect(await refusal("1.34.3 -y")).toContain("cannot change them:\n  kubernetes.version: 1.32");
  });

  it.each([
    ["1.34.3", "add --yes"],
    ["latest", "an exact version"],
    ["1.30", "cannot go back"],
    ["1.29.0", "from 1.30 to 1.38"],
    ["1.99.0", "update kubeadm-ha"],
    ["1.30.9", "cannot go back"],
    ["1.34.3 --json", "add --dry-run"],
    ["1.33.4 --via 1.34.3", "not on the way"],
    ["1.34.3 --via 1.32.3,1.32.13", "at most one release"],
  ])("by upgrade %s", async (line, message) => {
    expect(await refusal(line)).toContain(message);
  });
});

describe("the minor version after the known ones", () => {
  const [known, unknown] = [`1.${supportedMinors.highest}.0`, `1.${unknownMinor}.1`];
  beforeEach(() => {
    offer(unknown);
    apply(known, ...allSteps);
  });

  it("is refused, with the setting that allows it", async () => {
    writeFileSync(file, textWith(known));
    await expect(upgrade(`${unknown} --yes`)).rejects.toThrow(
      /update kubeadm-ha .* or set kubernetes\.allowUnknownMinor/,
    );
    expect(ran).toEqual([]);
  });

  it("is reached with that setting, and no image or release of etcd is guessed", async () => {
    writeFileSync(file, textWith(known, ` allowUnknownMinor: ${unknownMinor}`));
    lack(/etcd|coredns|pause/);
    await upgrade(`${unknown} --yes`);
    expect(printed).toMatch(new RegExp(`^ {2}1\\. +Kubernetes ${unknown} *$`, "m"));
    expect(printed).toContain("does not know which images of etcd, CoreDNS and pause");
    expect(ran).toEqual([unknown]);
  });
});
