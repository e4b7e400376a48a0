// What the program and the commands make of charts. tests/validation/charts.test.ts has their rendering.
import * as pulumi from "@pulumi/pulumi";

import { appliedManifests } from "../../../cli/commands/drift/appliedManifests";
import { downloadsOf } from "../../../cli/shared/downloads/downloads";
import { customNetworkDaemonsOf } from "../../../cli/shared/health/networkDaemons";
import { appliedIn, type ClusterState } from "../../../cli/shared/project/state";
import { knownSecretsIn } from "../../../cli/shared/secrets/knownSecrets";
import { renderCharts } from "../../../config/charts/renderCharts";
import { Charts, keepsChart, shopChart } from "../../support/charts";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { plan, standardInput, type Plan } from "../../support/product";
import { late, runProgram } from "../../support/program";
import type { Registration } from "../../support/registrations";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

const charts = new Charts();
const secrets = { chartSecrets: JSON.stringify({ shop: "open-sesame", key: "open-barley" }) };
const daemons = `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent }
spec:
  selector: { matchLabels: { app: agent } }
  template: { spec: { containers: [{ name: a, image: "agent:1", args: [{{ .Values.key | quote }}] }] } }
`;
const plainTextOf = (resources: readonly Registration[]): string =>
  JSON.stringify(
    resources.flatMap(({ inputs, secretInputs }) =>
      Object.entries(inputs).filter(([key]) => !secretInputs.includes(key)),
    ),
  );

let file: any;
let run: Plan;
beforeAll(async () => {
  const shop = { ...charts.pack(shopChart), values: { password: "{{secret.shop}}" } };
  const chart = {
    ...charts.packFiles({ "templates/a.yaml": daemons }),
    values: { key: "{{secret.key}}" },
  };
  file = stackFile(
    { controlPlanes: 1, workers: 0 },
    {
      ...agent,
      network: { cni: { plugin: "chart", namespace: "network", chart } },
      addons: [{ name: "shop", namespace: "shop", wait: true, chart: shop }],
    },
  );
  run = await plan(file, { secrets });
});

it("only the steps' secret inputs have the secret values, and the preview has the objects and hooks", () => {
  const { ADDONS = "" } = standardInput(run.command("apply-manifests")).parameters;
  expect(JSON.parse(ADDONS)).toMatchObject([
    { name: "shop", release: { secrets: ["open-sesame"] } },
  ]);
  expect(standardInput(run.command("addons")).parameters["CNI_MANIFEST"]).toContain("open-barley");
  expect(plainTextOf(run.resources)).not.toMatch(/sesame|barley/);
  expect(run.get("kubeadm-ha:index:Addon", "addon-shop").inputs).toMatchObject({
    manifest: expect.stringContaining("postgres://shop:SecretOfTheStack"),
    "pre-upgrade": expect.stringContaining("name: migrate"),
  });
  expect(run.get("kubeadm-ha:index:PodNetwork", "pod-network").inputs["manifest"]).toContain(
    "agent:1",
  );
});

it("the plan names the objects and the hooks that a new secret changes and runs", async () => {
  const state: State = Object.fromEntries(
    [...run.commands].map(([name, { inputs }]) => [name, inputs]),
  );
  const chartSecrets = secrets.chartSecrets.replace("open-sesame", "another");
  const { plan } = await beginRun(state, file, { secrets: { chartSecrets } });
  expect(plan.actions.filter(({ kind }) => kind === "change").map(({ text }) => text)).toEqual([
    "change Secret/shop/login, ConfigMap/shop/settings and Deployment/shop/web; a changed workload restarts its pods",
    "apply the whole add-on shop again; fields that others have changed are reverted",
    "run the upgrade hooks of the chart shop: Job/migrate and Job/greet",
  ]);
});

it("`status`, `drift` and `support` take what they need from the state", async () => {
  const resources = [...run.commands.values()].map(({ name, type, inputs }) => ({
    ...{ name: `c-${name}`, type, inputs, outputs: inputs },
  }));
  const state = { component: "c", resources } as unknown as ClusterState;
  expect(await customNetworkDaemonsOf(specOf(file), { state: async () => state })).toEqual([
    { namespace: "network", name: "agent", selector: "app=agent" },
  ]);
  expect(appliedManifests(appliedIn(state))).toMatchObject([
    { owner: "pod-network", namespace: "network", manifest: expect.stringContaining("agent:1") },
    { addon: "shop", namespace: "shop", manifest: undefined },
  ]);
  expect(knownSecretsIn(state, specOf(file))).toEqual(
    expect.arrayContaining(["open-sesame", btoa("open-sesame"), "open-barley"]),
  );
});

it("`images` lists the images of the charts and of their hooks", () => {
  const spec = specOf(file);
  const rendered = renderCharts(spec, { fileName: "", passwords: {}, secrets: undefined });
  expect(
    downloadsOf(spec, undefined, rendered)
      .images.map(({ source }) => source)
      .join(" "),
  ).toMatch(/agent:1 .*lab\/web:1 .*flannel-cni-plugin/);
});

it("the component takes charts, also with a secret that a preview does not know", async () => {
  const args = () => ({
    ...edited(file, (own) => delete own.network),
    chartSecrets: { shop: pulumi.secret(late("password", "open-sesame")) },
  });
  const [preview, update] = [await runProgram(args, { preview: true }), await runProgram(args)];
  const inputsOf = (all: readonly Registration[], own: string) =>
    all.find(({ name }) => name === `cluster-${own}`)?.inputs;
  expect(inputsOf(preview, "addon-shop")).toEqual(inputsOf(update, "addon-shop"));
  expect(inputsOf(update, "apply-manifests")?.["stdin"]).toContain("open-sesame");
  expect(plainTextOf(update.filter(({ type }) => !type.startsWith("test:")))).not.toContain(
    "sesame",
  );
});

describe("the plan for a chart that keeps, looks up and has an uninstall hook", () => {
  const withChart = (more: object = {}) => {
    const chart = { ...packed, ...more };
    return stackFile({}, { ...agent, addons: [{ name: "keeps", namespace: "keeps", chart }] });
  };
  let packed: object;
  beforeAll(() => void (packed = charts.pack(keepsChart)));
  const planned = async (from: object, to: object) => {
    const { plan } = await beginRun(await stateAfter(from), to);
    const lines = [...plan.actions.map(({ text }) => text), ...plan.warnings.map((w) => w.problem)];
    return { ...plan, text: lines.join("\n") };
  };

  it("warns of what Helm would do otherwise when the chart changes, and only then", async () => {
    const { text } = await planned(withChart(), withChart({ values: { note: "second" } }));
    expect(text).toMatch(/add-on keeps .*the Secret copy-of-login/);
    expect(text).toMatch(/add-on keeps .*the ConfigMap settings/);
    expect((await planned(withChart(), withChart())).text).toBe("");
  });

  it("names what a removal keeps, and the hook that it skips or runs", async () => {
    const skipping = await planned(withChart(), stackFile({}, agent));
    expect(skipping.text).toContain("resource-policy: keep`: Secret/keeps/sealing-key");
    expect(skipping.text).toMatch(/skips its uninstall hooks.*ConfigMap\/cleaned-up/);
    const asking = await planned(withChart(), withChart({ uninstallHooks: true }));
    expect(asking.text).toMatch(/^apply the whole add-on keeps again[^\n]*$/);
    const running = await planned(withChart({ uninstallHooks: true }), stackFile({}, agent));
    expect(running.text).toMatch(/RUN THE UNINSTALL HOOKS.*ConfigMap\/cleaned-up/);
    expect(running.text).not.toContain("skips");
  });
});
