import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { loadAll } from "js-yaml";

import { plan, standardInput, type Plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

const folder = mkdtempSync(path.join(tmpdir(), "addons-"));
afterAll(() => rmSync(folder, { recursive: true }));

const file = path.join(folder, "shop.yaml");
const manifest = `# The former password was sesame.
kind: List
items:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: a }, data: { color: red } }
  - apiVersion: v1
    kind: Secret
    metadata:
      name: a
      annotations:
        kubectl.kubernetes.io/last-applied-configuration: '{"kind":"Secret","data":{"a":"sesame"}}'
    data: { a: sesame== }
    stringData: { b: sesame }
  - { apiVersion: v1, kind: secret, metadata: { name: misspelled }, stringdata: { a: sesame } }
`;
writeFileSync(file, manifest);

const parameters = (product: Plan): Readonly<Record<string, string>> =>
  standardInput(product.command("apply-manifests")).parameters;
const plainInputs = ({ resources }: Plan): string =>
  JSON.stringify(
    resources.flatMap(({ inputs, secretInputs }) =>
      Object.entries(inputs).filter(([key]) => !secretInputs.includes(key)),
    ),
  );

it("a stack has the step only if it has, or has had, manifests", async () => {
  const plain = stackFile({}, agent);
  expect((await plan(plain)).resources.filter(({ name }) => /manifests/.test(name))).toEqual([]);
  expect(parameters(await plan(plain, { inState: ["manifests"] }))).toMatchObject({
    ADDONS: "[]",
    METRICS_SERVER: "",
  });
});

it("add-ons come after all other steps, and the preview has all but their Secrets", async () => {
  const addons = [{ name: "shop", file }];
  const product = await plan(stackFile({}, { ...agent, profile: "hardened", addons }));
  expect(JSON.parse(parameters(product)["ADDONS"] ?? "")).toMatchObject([
    { name: "shop", objects: { 0: ["v1", "ConfigMap", "default", "a", expect.any(String)] } },
  ]);
  expect(parameters(product)["ADDONS"]).not.toMatch(/color|sesame/);
  expect(product.get("kubeadm-ha:index:Addon", "addon-shop").inputs["manifest"]).toMatch(
    /color: red\n.*kind: Secret/s,
  );
  expect(plainInputs(product)).not.toContain("sesame");
  expect(product.edges("apply-manifests")).toEqual(
    expect.arrayContaining(["verify", "lb1-verify", "backups-check", "encrypt-secrets"]),
  );
});

it("the state has only the digest of a large CRD's schema, for each version", async () => {
  const inputsOf = async (word: string): Promise<any[]> => {
    const schema = (description: string) => ({ openAPIV3Schema: { description } });
    const versions = [
      { name: "v1", schema: schema("long ".repeat(50_000)) },
      { name: "v2", schema: schema(word.repeat(50_000)) },
      { name: "v3", schema: schema("short") },
    ];
    const crd = path.join(folder, "crd.yaml");
    const type = { apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition" };
    const spec = { names: { kind: "Thing" }, versions };
    writeFileSync(crd, JSON.stringify({ ...type, metadata: { name: "things.a.test" }, spec }));
    const product = await plan(stackFile({}, { ...agent, addons: [{ name: "a", file: crd }] }));
    const { manifest: shown } = product.get("kubeadm-ha:index:Addon", "addon-a").inputs;
    expect(JSON.stringify([shown, parameters(product)]).length).toBeLessThan(1000);
    return (loadAll(shown as string)[0] as any).spec.versions;
  };
  const [one, other] = [await inputsOf("one"), await inputsOf("other")];
  expect(one.map(({ schema }, i) => schema === other[i].schema)).toEqual([true, false, false]);
  expect(one[2]).toEqual({ name: "v3", schema: { openAPIV3Schema: { description: "short" } } });
});

it("a pod network's Secret is not readable in the state either", async () => {
  const network = { cni: { plugin: "manifest", file } } as const;
  expect(plainInputs(await plan(stackFile({}, { ...agent, network })))).not.toContain("sesame");
});

it.each([
  [0, 1],
  [4, 2],
])(
  "metrics-server with %d workers has %d replicas, and a secret key",
  async (workers, replicas) => {
    const shape = { controlPlanes: 1, workers };
    const product = await plan(stackFile(shape, { ...agent, metricsServer: true }));
    const objects = loadAll(parameters(product)["METRICS_SERVER"] ?? "") as any[];
    const of = (kind: string): any => objects.find((object) => object.kind === kind);
    expect(of("Deployment").spec.replicas).toBe(replicas);
    expect(atob(of("APIService").spec.caBundle)).toContain("metrics-server-ca");
    const key = of("Secret").data["tls.key"];
    expect(atob(key)).toContain("PRIVATE KEY");
    expect(plainInputs(product)).not.toContain(key);
  },
);
