import { stackFile } from "../../../support/stackFile";
import { problemsOf, withWorker } from "../../problemLines";

it.each([
  ["1.29.9", ["kubernetes.version: 1.29.9 is not supported; choose a version from 1.30 to 1.38"]],
  ["1.30.14", []],
  ["1.37.0", []],
])("Kubernetes %s", (version, problems) => {
  expect(problemsOf(stackFile({}, { kubernetes: { version } }))).toEqual(problems);
});

it("accepts only one way to log in", () => {
  const ssh = { user: "admin", agent: true, privateKeyFile: "key" };
  expect(problemsOf(stackFile({}, { ssh }))).toEqual([
    "ssh.privateKeyFile: ssh.agent is set too; remove one of them",
  ]);
});

describe("taints", () => {
  const taint = (key: string, effect: string, value = ""): object => ({ key, effect, value });

  it("cannot have the same key and effect, as with kubectl", () => {
    const one = taint("dedicated", "NoSchedule", "a");
    const taints = [taint("a", "NoExecute"), one, taint("dedicated", "NoSchedule", "b")];
    expect(problemsOf(withWorker({ taints }))).toEqual([
      "workers[0].taints[2]: dedicated:NoSchedule is already in taints[1]; a Node can have only one taint with the same key and effect",
    ]);
    expect(problemsOf(withWorker({ taints: [one, one, one] }))).toHaveLength(2);
  });

  it("can have the same key", () => {
    const taints = [taint("dedicated", "NoSchedule"), taint("dedicated", "NoExecute")];
    expect(problemsOf(withWorker({ taints }))).toEqual([]);
  });
});

describe("the apt mirror", () => {
  const problemsWith = (suite?: string, components?: string[]): string[] => {
    const apt = {
      url: "http://10.0.0.9/apt",
      keyFile: "mirror.asc",
      ...(suite !== undefined && { suite }),
      ...(components !== undefined && { components }),
    };
    return problemsOf(stackFile({}, { mirror: { apt } }));
  };

  it.each(["stable/", undefined])("has no components with a flat repository: %s", (suite) => {
    expect(problemsWith(suite, ["main"])).toEqual([
      `mirror.apt.components: must be left out: the suite ${suite ?? "./"} ends with a slash, so the repository is flat and has no components`,
    ]);
  });

  it.each([undefined, []])("needs components with any other suite, not %j", (components) => {
    expect(problemsWith("bookworm", components)).toEqual([
      "mirror.apt.components: is missing; the suite bookworm needs components, such as main (the suite of a flat repository ends with a slash)",
    ]);
  });

  it.each([
    [undefined, undefined],
    ["/", undefined],
    ["bookworm", ["main", "contrib"]],
  ])("can have the suite %s with the components %j", (suite, components) => {
    expect(problemsWith(suite, components)).toEqual([]);
  });
});

describe("the API server's argument anonymous-auth", () => {
  const problem =
    "kubernetes.cluster.apiServer: anonymous-auth must be true: the load balancer checks /readyz without a client certificate";
  const problemsWith = (extraArgs: unknown): string[] => {
    // The form of the arguments depends on the version.
    const version = Array.isArray(extraArgs) ? "1.37.2" : "1.30.14";
    return problemsOf(
      stackFile({}, { kubernetes: { version, cluster: { apiServer: { extraArgs } } } }),
    );
  };

  it.each(["true", "True", "1"])("can be %j", (value) => {
    expect(problemsWith({ "anonymous-auth": value })).toEqual([]);
    expect(problemsWith([{ name: "anonymous-auth", value }])).toEqual([]);
  });

  it.each(["false", "0", "", "no", false])("cannot be %j", (value) => {
    expect(problemsWith({ "anonymous-auth": value })).toEqual([problem]);
    const list = [
      { name: "v", value: "2" },
      { name: "anonymous-auth", value },
    ];
    expect(problemsWith(list)).toEqual([problem]);
  });

  it.each([null, [], {}])("can be left out: %j", (extraArgs) => {
    expect(problemsWith(extraArgs)).toEqual([]);
  });
});

it("trustOnFirstUse is refused if no host key is checked", () => {
  const ssh = { user: "admin", agent: true, trustOnFirstUse: true, checkHostKeys: false };
  expect(problemsOf({ ...stackFile(), ssh })).toEqual([
    "ssh.trustOnFirstUse: ssh.checkHostKeys is false too; remove one of them",
  ]);
});
