import { imagesIn } from "../../../cli/shared/downloads/imagesIn";
import { findGaps, type GapSearchInput } from "../../../cli/shared/gaps/gaps";
import { gapLines, gapsOf } from "../../../cli/shared/gaps/ofPlan";
import { readStack } from "../../../cli/shared/project/stack";
import { Failure } from "../../../config/common/failure";
import { recordOf } from "../../../config/settings/settingsRecord";
import { loginsOf } from "../../../config/sources/logins";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

jest.mock("../../../cli/shared/project/stack", () => ({ readStack: jest.fn() }));
jest.mock("../../../cli/shared/hosts/stackHosts", () => ({ StackHosts: jest.fn() }));
jest.mock("../../../cli/shared/gaps/gaps", () => ({
  ...jest.requireActual("../../../cli/shared/gaps/gaps"),
  findGaps: jest.fn(async () => []),
}));
beforeEach(() => jest.clearAllMocks());

const args = stackFile(
  {},
  { ...agent, metricsServer: true, mirror: { images: "https://m.example" } },
);
const spec = { ...specOf(args), name: "prod" };
const settings = { spec, lostHosts: [], ...loginsOf(spec) };
const hosts = { prepared: ["w1", "w2"], withNewPods: ["w1", "w2"], unknown: [] };
const site = (): GapSearchInput | undefined => jest.mocked(findGaps).mock.calls[0]?.[0];

async function linesOf(downloads: object): Promise<string[] | undefined> {
  const gaps = await gapsOf({ component: "c", downloads } as any, {});
  return gaps && gapLines(gaps);
}

it("takes a program's arguments from the preview, and asks no machine that does not exist yet", async () => {
  jest.mocked(readStack).mockRejectedValue(new Failure("run `pulumi up` first"));
  const record = recordOf({ ...settings, args: { ...args } });
  expect(await linesOf({ ...hosts, unknown: ["w2"], settings: record })).toEqual([
    "not checked: w2: the run creates the machine first",
  ]);
  expect(site()).toMatchObject({
    spec: { mirror: spec.mirror },
    prepared: ["w1"],
    withNewPods: ["w1"],
    podImages: [expect.stringContaining("metrics-server")],
  });
});

it("does not take Istio's placeholder for an image", () => {
  expect(imagesIn({ containers: [{ image: "auto" }, { image: "nginx" }] })).toEqual(["nginx"]);
});

it("sends no password to a host whose key a run has yet to pin", async () => {
  const logins = new Map<string, object>([
    ["w1", { hostKey: "known" }],
    ["w2", {}],
  ]);
  const ssh = { ...spec.ssh, trustOnFirstUse: true };
  const stack = { settings: { spec: { ...spec, ssh }, logins }, registryPasswords: { a: "b" } };
  jest.mocked(readStack).mockResolvedValue(stack as any);
  await linesOf(hosts);
  expect(["w1", "w2"].map((host) => site()?.passwordsFor(host))).toEqual([{ a: "b" }, {}]);
});
