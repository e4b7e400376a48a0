import { parse } from "smol-toml";

import { downloadsOf } from "../../../cli/shared/downloads/downloads";
import { knownSecretsIn } from "../../../cli/shared/secrets/knownSecrets";
import type { ClusterState } from "../../../cli/shared/project/state";
import { registryFiles, type Registries } from "../../../components/render/hosts/registries";
import { registryMirror } from "../../../components/render/kubernetes/containerd";
import type { SpecInput } from "../../../config/schema/spec";
import { plan, standardInput, type Plan } from "../../support/product";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

const harbor = { host: "harbor.example:8443", caFile: "ca.crt", username: "robot" };
const hub = { host: "docker.io", username: "me" };
const ofHarbor = { Authorization: `Basic ${btoa("robot:of harbor")}` };
const ca = "/etc/containerd/certs.d/harbor.example_8443_/kubeadm-ha-ca.crt";
const asMirror = { capabilities: ["pull", "resolve"], override_path: true };

function filesOf(registries: Registries["registries"], images?: string): Record<string, string> {
  const files = registryFiles({
    registries,
    mirror: images === undefined ? {} : { images },
    cas: new Map([[harbor.host, "PEM\n"]]),
    passwords: { [harbor.host]: "of harbor", [hub.host]: "of the hub" },
  });
  return Object.fromEntries(files.map(({ path, text }) => [path.split("certs.d/").at(-1)!, text]));
}

describe("the files", () => {
  it("give each host only its own CA and login", () => {
    const mirrors = ["https://Harbor.example:8443/hub", "https://harbor.example", "http://a/b/v2"];
    expect(parse(filesOf([harbor, { ...hub, mirrors }])["docker.io/hosts.toml"] ?? "")).toEqual({
      server: "https://registry-1.docker.io",
      header: { Authorization: `Basic ${btoa("me:of the hub")}` },
      host: {
        "https://Harbor.example:8443/v2/hub": { ...asMirror, ca, header: ofHarbor },
        "https://harbor.example/v2": asMirror,
        "http://a/b/v2": asMirror,
      },
    });
  });

  it("give the kubelet no login that containerd would offer to a mirror", () => {
    const known = (...given: Parameters<typeof filesOf>): string[] => {
      const text = filesOf(...given)["/.docker/config.json"] ?? '{"auths":{}}';
      return Object.keys((JSON.parse(text) as { auths: object }).auths);
    };
    expect(known([harbor, hub])).toEqual([harbor.host, hub.host]);
    expect(known([harbor, { ...hub, mirrors: ["https://other"] }])).toEqual([harbor.host]);
    expect(known([harbor, hub], "https://other")).toEqual([]);
    expect(known([harbor, { ...hub, mirrors: [] }], "https://other")).toEqual([hub.host]);
  });

  it("include that of mirror.images if its host has a CA or a login", () => {
    expect(filesOf([harbor], "https://other")["_default/hosts.toml"]).toBeUndefined();
    const url = `https://${harbor.host}/v2/k8s`;
    expect(parse(filesOf([harbor], url)["_default/hosts.toml"] ?? "")).toEqual({
      host: { [url]: { ...asMirror, ca, header: ofHarbor } },
    });
  });
});

it.each([
  ["https://a/v2", ["https://a/v2"]],
  ["https://a/repository/docker/v2", ["https://a/repository/docker/v2"]],
  ["https://a/v2/k8s", ["https://a/v2/k8s"]],
  ["https://a/k8s", ["https://a/k8s/v2", "https://a/v2/k8s"]],
])("mirror.images %s is asked at %j", (url, apis) => {
  const tables = Object.entries(parse(registryMirror(url))["host"] as Record<string, object>);
  // This is how containerd reads a table.
  const asked = tables.map(([key, table]) =>
    "override_path" in table || key.endsWith("/v2") ? key : `${key}/v2`,
  );
  expect(asked).toEqual(apis);
});

it("`images` names the first mirror of each image's registry", () => {
  const registries = [{ host: "registry.k8s.io", mirrors: ["https://a/k8s", "https://b"] }];
  const spec = specOf(stackFile({}, { registries, mirror: { images: "https://c/v2/all" } }));
  const mirrors = downloadsOf(spec).images.map(({ mirror }) => mirror?.replace(/:.*/, ""));
  expect(mirrors).toEqual(
    expect.arrayContaining(["a/k8s/kube-apiserver", "c/all/flannel-io/flannel"]),
  );
});

describe("a run", () => {
  const file = (more: Partial<SpecInput> = {}): SpecInput =>
    stackFile({ controlPlanes: 1, workers: 1 }, { ...agent, ...more });
  const withLogin = (password: string): Promise<Plan> =>
    plan(file({ registries: [hub] }), {
      secrets: { registryPasswords: JSON.stringify({ [hub.host]: password }) },
    });
  const differences = (one: Plan, other: Plan): string[] =>
    [...other.commands]
      .filter(([name, { inputs }]) => one.commands.get(name)?.inputs["stdin"] !== inputs["stdin"])
      .map(([name]) => name)
      .sort();
  const steps = ["cp1-registries", "cp1-registry-check", "w1-registries", "w1-registry-check"];

  it("checks on all nodes before any host changes, and writes before the preparation", async () => {
    const run = await withLogin("hunter2");
    expect(run.edges("w1-registry-check")).toEqual(["w1-preflight"]);
    const checks = ["cp1", "w1"].map((node) => run.command(`${node}-registry-check`).urn);
    const ready = run.get("random:index/randomId:RandomId", "hosts-ready");
    expect(ready.dependencies).toEqual(expect.arrayContaining(checks));
    expect(run.edges("w1-registries")).toEqual(["w1-claim"]);
    expect(run.edges("w1-prepare")).toContain("w1-registries");
  });

  it("runs only its own steps for a new entry or password", async () => {
    const [without, first] = [await plan(file()), await withLogin("hunter2")];
    // A teardown runs nothing when its input changes.
    expect(differences(without, first)).toEqual([...steps, "cp1-teardown", "w1-teardown"].sort());
    expect(differences(first, await withLogin("hunter3"))).toEqual(steps);
  });

  it("removes the files when the setting is gone", async () => {
    const run = await plan(file(), { inState: ["w1-registries"] });
    expect([...run.commands.keys()].filter((name) => steps.includes(name))).toEqual([steps[2]]);
    expect(standardInput(run.command("w1-registries")).parameters["FILES"]).toBe("");
  });

  it("does not contact a host in maintenance", async () => {
    const workers = (file().workers ?? []).map((one) => ({ ...one, maintenance: true }));
    const run = await plan(file({ workers, registries: [{ host: "a.example" }] }));
    expect(steps.filter((name) => "create" in run.command(name).inputs)).toEqual(steps.slice(0, 2));
  });

  it("leaves the logins where `support` finds them", async () => {
    const { inputs } = (await withLogin("hunter2: x")).command("w1-registries");
    const state = { resources: [{ name: "c-w1-registries", inputs }] } as unknown as ClusterState;
    expect(knownSecretsIn(state, specOf(file()))).toEqual([btoa("me:hunter2: x"), "hunter2: x"]);
  });
});
