import { createCluster } from "../../components/createCluster";
import { readState } from "../../components/engine/readState";
import { ClusterComponent } from "../../library/clusterComponent";
import { loadConfig } from "../support/loadConfig";
import { outputsOf } from "../support/product";
import { projectName, setConfig, stackName } from "../support/pulumiConfig";
import { registrations, type Registration } from "../support/registrations";
import { agent, stackFile } from "../support/stackFile";

let resources: readonly Registration[];
beforeAll(async () => {
  setConfig(stackFile({ controlPlanes: 1, etcd: 3, balancers: 2, virtualIp: true }, agent));
  const program = () =>
    ["blue", "green"].map(
      (name) =>
        new ClusterComponent(name, async (parent) =>
          createCluster(name, loadConfig(), await readState(name, parent), parent),
        ),
    );
  const run = await registrations(program, outputsOf, { project: projectName, stack: stackName });
  resources = run.resources;
});

/** The cluster of a resource: the first part of its logical name. */
const clusterOf = (urn: string): string => /::([a-z]+)[^:]*$/.exec(urn)?.[1] ?? "";

describe("two clusters in one program, whose hosts have the same names", () => {
  it("have the same resources, and no URN exists twice", () => {
    const urns = resources.map(({ urn }) => urn);
    expect(urns.filter((urn, i) => urns.indexOf(urn) !== i)).toEqual([]);
    const blue = urns.filter((urn) => clusterOf(urn) === "blue");
    const green = urns.filter((urn) => clusterOf(urn) === "green");
    expect(blue.length).toBeGreaterThan(100);
    expect(blue.map((urn) => urn.replace(/::blue/, "::green")).sort()).toEqual(green.sort());
    expect(urns).toHaveLength(blue.length + green.length);
  });

  it("do not depend on each other", () => {
    for (const { urn, dependencies } of resources) {
      const others = dependencies.filter((one) => clusterOf(one) !== clusterOf(urn));
      expect([urn, others]).toEqual([urn, []]);
    }
  });
});
