import * as pulumi from "@pulumi/pulumi";

import { plan, standardInput, type Plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

let product: Plan;
beforeAll(async () => {
  product = await plan(stackFile({ controlPlanes: 1, workers: 3 }, agent), {
    preflights: {
      cp1: "machine-id 00\nhostname cp1\n",
      w1: "machine-id 01\nhostname w1\n",
      w2: "machine-id 01\nhostname w2\nno-route 192.168.1.0/24\n",
      w3: "machine-id 03\nhostname w3\nroute 192.168.0.0/16\n",
    },
  });
});

const isRecheck = (name: string): boolean => name.endsWith("-recheck");

describe("a host with suspected conflicts", () => {
  it("is the only one that is checked again, for the identity that it shares and the routes that it lacks", () => {
    expect([...product.commands.keys()].filter(isRecheck)).toEqual(["w2-recheck"]);
    const { SUSPECTED = "" } = standardInput(product.command("w2-recheck")).parameters;
    expect(
      SUSPECTED.replaceAll(/192[\d.]+/g, "ADDRESS")
        .trimEnd()
        .split("\n"),
    ).toEqual([
      ...["lb1", "cp1", "w1", "w3"].map((name) => `peer ADDRESS ${name}`),
      "machine-id 01 w1",
    ]);
  });

  it("is checked with the same other parameters as in its preflight", () => {
    const { SUSPECTED, ...first } = standardInput(product.command("w2-preflight")).parameters;
    expect(SUSPECTED).toBe("");
    expect(standardInput(product.command("w2-recheck")).parameters).toMatchObject(first);
  });

  it("must pass the recheck before any host is changed", () => {
    const ready = product.get("random:index/randomId:RandomId", "hosts-ready");
    expect(ready.dependencies).toContain(product.command("w2-recheck").urn);
  });
});

it("of a member and a new host with one identity, the new host must change, wherever its entry is", async () => {
  const { commands } = await plan(stackFile({ controlPlanes: 1, workers: 2 }, agent), {
    inState: ["w2-prepare"],
    preflights: { w1: "machine-id 01\n", w2: "machine-id 01\n" },
  });
  expect([...commands.keys()].filter(isRecheck)).toEqual(["w1-recheck"]);
});

it("a former clone is checked again without its original, too, and counts with what it prints then", async () => {
  const former = await plan(stackFile({ controlPlanes: 1, workers: 3 }, agent), {
    inState: ["w2-recheck"],
    preflights: { w2: "machine-id 01\n" },
    printed: { "w2-recheck": "machine-id 02\n" },
  });
  expect([...former.commands.keys()].filter(isRecheck)).toEqual(["w2-recheck"]);
  expect(standardInput(former.command("check-members")).parameters["MEMBERS"]).toContain(" 02/");
});

it("a former clone in maintenance accuses nobody: what its preflight has printed is out of date", async () => {
  jest.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  const stack = stackFile({ controlPlanes: 1, workers: 3 }, agent);
  stack.workers = stack.workers?.map((host) => ({ ...host, maintenance: host.name === "w2" }));
  const { commands } = await plan(stack, {
    inState: ["w2-recheck"],
    preflights: { w1: "machine-id 01\n", w2: "machine-id 01\n" },
  });
  expect([...commands.keys()].filter(isRecheck)).toEqual(["w2-recheck"]);
});

it("a preflight checks that there is a route to the virtual IP, but does not connect to it, as no host has it yet", async () => {
  const two = await plan(stackFile({ controlPlanes: 1, balancers: 2, virtualIp: true }, agent));
  const of = (name: string) => standardInput(two.command(`${name}-preflight`)).parameters;
  expect(of("cp1")).toMatchObject({
    REACH: "",
    SUSPECTED: expect.stringMatching(/^peer [\d.]+ the API's endpoint\n$/) as string,
  });
  expect(of("lb1")).toMatchObject({ REACH: "", SUSPECTED: "" });
});

it("a preflight connects to the only load balancer, but not to another one in front of it, which need not answer yet", async () => {
  const stack = stackFile({ controlPlanes: 1 }, agent);
  const reach = async (endpoint?: string) => {
    const only = await plan({ ...stack, ...(endpoint !== undefined && { endpoint }) });
    return standardInput(only.command("cp1-preflight")).parameters["REACH"];
  };
  expect(await reach()).toMatch(/^192[\d.]+ 6443$/);
  expect(await reach("203.0.113.1")).toBe("");
});
