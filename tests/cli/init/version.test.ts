import { newestUpstreamRelease } from "../../../cli/shared/project/upstreamReleases";
import { say } from "../../../cli/shared/terminal/print";
import { knownProposal, upstreamProposal } from "../../../cli/shared/versions/proposal";
import { ReleaseServer } from "../../support/releaseServer";

jest.mock("../../../cli/shared/terminal/print");

const server = new ReleaseServer();
const newYear = new Date("2027-01-01");

beforeAll(async () => {
  await server.start();
  process.env["KUBEADM_HA_RELEASES_URL"] = `${server.url}/`;
});
beforeEach(() => jest.mocked(say).mockClear());
afterAll(() => server.stop());

it.each([
  ["the newest version that Cilium is tested with", "cilium", "2027-01-01", "1.36.8"],
  ["no minor version without a patch release", "flannel", "2027-01-01", "1.37.4"],
  ["a maintained version before a tested one", "cilium", "2027-06-28", "1.37.4"],
  ["a first release before a version that has ended", "flannel", "2027-10-28", "1.38.0"],
  ["the newest version if all have ended", "cilium", "2099-01-01", "1.38.0"],
])("from what it knows, init proposes %s", (_, podNetwork, day, version) => {
  expect(knownProposal(podNetwork, new Date(day))).toBe(version);
});

it.each([
  ["cilium", "1.36.10"],
  ["flannel", "1.38.1"],
])("upstream's newest patch release is proposed for %s", async (podNetwork, version) => {
  server.answers = {
    "1.36": "v1.36.10\n",
    "1.37": "v1.37.5",
    "1.38": "v1.38.1",
    "1.39": "v1.39.1",
  };
  expect(await upstreamProposal(podNetwork, newYear)).toBe(version);
  expect(say).not.toHaveBeenCalled();
});

it.each([undefined, "<html>", "v1.37.5", "v1.36.9-rc.0", "v1.36.09"])(
  "with the answer %s, init falls back to what it knows, and says so",
  async (answer) => {
    server.answers = answer === undefined ? {} : { "1.36": answer };
    expect(await upstreamProposal("cilium", newYear)).toBe("1.36.8");
    expect(say).toHaveBeenCalledWith(expect.stringContaining("1.36.8, as known on 2027-01-01"));
  },
);

it("a server that stays silent is given up", async () => {
  server.answers = { "1.36": null };
  expect(await newestUpstreamRelease(36, 50)).toBeUndefined();
});
