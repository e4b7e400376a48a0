import { waitForHealth } from "../../../cli/shared/health/waitForHealth";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { Failure } from "../../../config/common/failure";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const file = stackFile({}, { backup: { enabled: false } });
const settings = { spec: { ...specOf(file), name: "prod" } } as StackSettings;
beforeEach(() => jest.spyOn(globalThis, "fetch").mockRejectedValue(new TypeError("fetch failed")));
afterEach(() => jest.restoreAllMocks());

/** The problems while the kubelets of cp1 and w1 have started at these times, and who was asked about its kubelet. */
async function look(starts: number[], answer: string | Failure) {
  const cluster = new ObservedCluster(file).read(() => ({
    kubeletStarts: { cp1: starts, w1: starts },
  }));
  const asked: string[] = [];
  const hosts: Pick<StackHosts, "run"> = {
    run(host, _, parameters) {
      const facts = { ...cluster.factsOf(host), certificatesExpire: Date.now() };
      if (!("PARTS" in parameters) || parameters.PARTS !== "kubelet")
        return Promise.resolve(JSON.stringify(facts));
      asked.push(host);
      return answer instanceof Failure ? Promise.reject(answer) : Promise.resolve(answer);
    },
  };
  const stack = { settings, state: jest.fn(), history: jest.fn() };
  const { problems } = await waitForHealth(stack, hosts, 0);
  return { problems: problems.map(({ text }) => text), asked };
}

const inARow = [5, 45, 90, 130];
const loop = ["the kubelet starts again and again on cp1, w1"];

it.each<[string, string | Failure, string[]]>([
  ["by runs are no problem", '{"kubeletCrashes":0}', []],
  ["by runs, and one after a crash, are no problem", '{"kubeletCrashes":1}', []],
  ["after crashes are a loop", '{"kubeletCrashes":3}', loop],
  ["count as a loop if the host has older scripts", "", loop],
  ["count as a loop if the host does not answer", new Failure("no answer"), loop],
])("four starts in a row %s", async (_, answer, problems) => {
  expect(await look(inARow, answer)).toEqual({ problems, asked: ["cp1", "w1"] });
});

it("no node is asked about a kubelet that runs calmly", async () => {
  expect(await look([500], "")).toEqual({ problems: [], asked: [] });
});
