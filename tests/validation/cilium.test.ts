import { loadAll } from "js-yaml";

import rendered from "../../components/network/ciliumChart.json";
import { withNodeMtu } from "../../components/network/ciliumMtu";
import { podNetworkOf } from "../../components/network/podNetwork";
import { controlPlaneAffinity } from "../../config/addons/onControlPlanes";
import type { Tree } from "../../config/common/tree";
import type { SpecInput } from "../../config/schema/spec";
import { Chart } from "../../tools/cilium/chart";
import { specOf } from "../support/spec";
import { dualStack, hosts, stackFile } from "../support/stackFile";

let chart: Chart;
// The first run downloads Cilium's module.
beforeAll(() => void (chart = new Chart()), 600_000);
afterAll(() => chart.remove());

/** Our objects for these settings, without the annotation that is not the chart's. */
function ours(cni: object, more: Partial<SpecInput> = {}): unknown {
  const network = { podSubnet: "10.32.0.0/14", cni: { plugin: "cilium" as const, ...cni } };
  const spec = specOf(stackFile({}, { network, endpoint: "api.example.com", ...more }));
  const text = JSON.stringify(loadAll(podNetworkOf(spec).manifest(undefined) ?? ""))
    .replace(/,?"kubeadm-ha\/configuration":"\w+"/g, "")
    .replace(/"annotations":\{\},|,"annotations":\{\}/g, "");
  return JSON.parse(text);
}

/** The chart's objects. Without an MTU, the agent gets our command that looks it up, for which the chart has no value. */
function helms(values: Tree): unknown {
  const objects = chart.objects({
    k8sServiceHost: "api.example.com",
    ...values,
    operator: { affinity: controlPlaneAffinity, ...(values["operator"] as Tree | undefined) },
  });
  return JSON.parse(JSON.stringify(objects), (_, value: any) =>
    value?.name === "cilium-agent" && value.command && !("MTU" in values)
      ? withNodeMtu(value)
      : value,
  );
}

const settings = {
  mtu: [{ mtu: 1400 }, { MTU: 1400 }],
  routing: [
    { routing: "native" },
    { routingMode: "native", autoDirectNodeRoutes: true, ipv4NativeRoutingCIDR: "10.32.0.0/14" },
  ],
  encryption: [{ encryption: "wireguard" }, { encryption: { enabled: true, type: "wireguard" } }],
  replaceKubeProxy: [{ replaceKubeProxy: true }, { kubeProxyReplacement: true, cni: null }],
  images: [
    { image: "example.com/agent:own", operatorImage: "example.com/operator:own" },
    {
      image: { override: "example.com/agent:own" },
      operator: { image: { override: "example.com/operator:own" } },
    },
  ],
} as const;

it("the committed file is what `npm run cilium:update` writes", () => {
  expect(rendered).toEqual(chart.rendered());
});

it("without settings, the manifest is the chart's", () => {
  expect(ours({})).toEqual(helms({}));
});

it.each(Object.entries(settings))("%s does what the chart's values do", (_, [cni, values]) => {
  expect(ours(cni)).toEqual(helms(values));
});

it("all settings together do what the chart's values do", () => {
  const all = (side: 0 | 1): Tree =>
    Object.assign({}, ...Object.values(settings).map((pair) => pair[side])) as Tree;
  expect(ours(all(0))).toEqual(helms(all(1)));
});

it.each([true, false])("exclusive: %s does what the chart's value does", (exclusive) => {
  expect(ours({ exclusive })).toEqual(helms({ cni: { exclusive } }));
});

it.each([
  [{}, {}],
  [settings.routing[0], { ...settings.routing[1], ipv6NativeRoutingCIDR: "fd00:244::/56" }],
])("dual stack with %j does what the chart's values do", (cni, values) => {
  const network = { podSubnet: "10.32.0.0/14", cni: { plugin: "cilium" as const, ...cni } };
  expect(ours({}, dualStack(stackFile({}, { network })))).toEqual(
    helms({ ...values, ipv6: { enabled: true } }),
  );
});

it("the endpoint's port reaches all containers", () => {
  const loadBalancer = { kind: "haproxy" as const, hosts: hosts("lb", 1, 10), port: 8443 };
  expect(ours({}, { loadBalancer })).toEqual(helms({ k8sServicePort: 8443 }));
});

it("a single control plane node has one operator", () => {
  expect(ours({}, { controlPlanes: hosts("cp", 1, 20) })).toEqual(
    helms({ operator: { replicas: 1 } }),
  );
});
