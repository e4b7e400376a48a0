import { builtInAddonProblems } from "../../../config/checks/builtInAddonProblems";
import { validate } from "../../../config/checks/validate";
import { traefikImage } from "../../../config/constants/builtInAddons";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

function problemsOf(settings: object): string[] {
  const result = validate({ ...stackFile(), ingress: {}, ...settings });
  return result.ok ? [] : result.problems.map(({ path, message }) => `${path}: ${message}`);
}

const separate = stackFile().loadBalancer;
const shared = { kind: "haproxy", onControlPlanes: true, port: 8443, virtualIp: "192.168.1.9" };
const withPort = (balancer: object, port: object = {}): object => ({
  loadBalancer: { ...balancer, ports: [{ name: "mqtt", port: 1883, nodePort: 31883, ...port }] },
});

it.each([
  [
    "port 443 for mqtt, because that is the port https of ingress",
    withPort(separate, { port: 443 }),
  ],
  ["port 443 for https, because that is loadBalancer.port", withPort({ ...separate, port: 443 })],
  ["loadBalancer.metrics.port", withPort(separate, { port: 8405 })],
  ["the API servers' port", withPort(shared, { port: 6443 })],
  ["the cluster's own components", withPort(shared, { port: 2379 })],
  ["the nodePort of mqtt on the same machines", withPort(shared, { nodePort: 1883 })],
  ["Traefik's health check", withPort(shared, { port: 10081 })],
  ["ingress.maxConnections", { ingress: { maxConnections: 65_536 } }],
  ["the range of node ports", withPort(shared, { port: 30001 })],
  ["ports[0].name: http is also the name", withPort(separate, { name: "http" })],
  ["ports[0].pool: there is no pool edge", withPort(separate, { pool: "edge" })],
  ["ingress.pool: there is no pool edge", { ingress: { pool: "edge" } }],
  [
    "nginx has no active health checks",
    withPort({ ...separate, kind: "nginx" }, { check: { port: 1 } }),
  ],
  [
    "ingress: needs loadBalancer.kind",
    { loadBalancer: { kind: "existing", endpoint: "a.example" } },
  ],
  ["could delete your volumes", { localStorage: { directory: "/var/lib/kubelet/volumes" } }],
  ["could delete your volumes", { localStorage: { directory: "/lib64" } }],
  ["a directory only for volumes", { localStorage: { directory: "/var" } }],
  ["a directory only for volumes", { localStorage: { directory: "/root" } }],
  ["kubeadm-ha manages kubelet+ itself", { nodes: { packages: ["g++", "kubelet+"] } }],
  ["ingress.image: must be an image with a tag", { ingress: { image: "traefik" } }],
  ["trustedProxies[0]: must be an IPv4 address", { ingress: { trustedProxies: ["cdn.example"] } }],
  ["every client forge its address", { ingress: { trustedProxies: ["0.0.0.0/0"] } }],
  ["4Gi, is above its limit, 2Gi", { ingress: { resources: { requests: { memory: "4Gi" } } } }],
  ["100m, is above its limit, 0.05", { ingress: { resources: { limits: { cpu: "0.05" } } } }],
  ["without its dashes", { ingress: { extraArgs: { "--accesslog": true } } }],
  ["such as 512Mi", { ingress: { resources: { limits: { memory: "4G" } } } }],
  ["must be an absolute path", { localStorage: { directory: "/srv/../etc" } }],
])("refuses with: %s", (message, settings) => {
  expect(problemsOf(settings)).toEqual([expect.stringContaining(message)]);
});

it.each([
  ["ports on the control planes", withPort(shared)],
  ["a node port on separate load balancers", withPort(separate, { port: 31883 })],
  [
    "443 while the ingress is off",
    { ...withPort(shared, { port: 443 }), ingress: { enabled: false } },
  ],
])("accepts %s", (_, settings) => expect(problemsOf(settings)).toEqual([]));

it.each([
  "entryPoints.web.address",
  "entrypoints.websecure.proxyProtocol.insecure",
  "entrypoints.websecure.forwardedHeaders.insecure",
  "entrypoints.web.http.middlewares",
  "entrypoints.health.address",
  "entrypoints.other.address",
  "ping",
  "configFile",
  "api.insecure",
  "certificatesResolvers.a.acme.email",
  "metrics.prometheus.entryPoint",
  "providers.kubernetesCRD",
  "providers.kubernetesIngressNGINX.proxyBodySize",
])("refuses Traefik's argument %s", (name) => {
  expect(problemsOf({ ingress: { extraArgs: { [name]: "a" } } })).toEqual([
    expect.stringContaining(`ingress.extraArgs: ${name} cannot be set`),
  ]);
});

describe("Traefik's image", () => {
  const fails = [expect.stringMatching(/^ingress.image: Traefik before 3.7.17 .* or remove/)];
  const unsafe = [expect.stringMatching(/^ingress.image: .* which URL a login checks.* or remove/)];

  it.each([
    ["v2.11.67", fails, unsafe],
    ["v3.6", fails, unsafe],
    [`3.7.16-alpine@sha256:${"0".repeat(64)}`, fails, unsafe],
    ["v3.7.17", [], unsafe],
    ["v3.7.22", [], unsafe],
    ["v3.8.2", [], unsafe],
    ["v3.7", [], unsafe],
    ["latest", [], unsafe],
    ["2027.01.10", [], unsafe],
    ["v3.7.23", [], []],
    ["v3.8.3", [], []],
    [traefikImage.split(":")[1], [], []],
  ])("with the tag %s is judged without and with the class nginx", (tag, without, withNginx) => {
    const image = `registry.example.com:5000/traefik:${tag}`;
    expect(problemsOf({ ingress: { image } })).toEqual(without);
    expect(problemsOf({ ingress: { image, nginxClass: "beside" } })).toEqual(withNginx);
  });
});

it("accepts arguments of Traefik that undo nothing", () => {
  const extraArgs = {
    accesslog: true,
    "global.aliasHeadersStrategy": "keep",
    "entryPoints.websecure.transport.respondingTimeouts.readTimeout": "2h",
    "providers.kubernetesIngressNGINX.proxyBodySize": 1024,
  };
  const image = "registry.example.com:5000/traefik:v3.7.23";
  expect(problemsOf({ ingress: { extraArgs, image, nginxClass: "beside" } })).toEqual([]);
});

const storageClass = (provisioner: string, isDefault: string): object => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: {
    name: "a",
    annotations: { "storageclass.kubernetes.io/is-default-class": isDefault },
  },
  provisioner,
});
const ingressClass = (controller: string): object => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name: "a" },
  spec: { controller },
});

it("refuses the add-ons that take the place of a switch that is on", () => {
  const addons = [
    storageClass("rancher.io/local-path", "false"),
    storageClass("nfs", "true"),
    ingressClass("traefik.io/ingress-controller"),
    storageClass("nfs", "false"),
    ingressClass("example.com/other"),
  ].map((object, i) => ({ name: `a${i}`, manifest: JSON.stringify(object) }));
  const problems = (enabled: boolean) =>
    builtInAddonProblems(
      specOf(stackFile({}, { addons, ingress: { enabled }, localStorage: { enabled } })),
    );
  expect(problems(true)).toEqual([
    { path: "addons[0]", message: expect.stringContaining("a second local-path-provisioner") },
    { path: "addons[1]", message: expect.stringContaining("a second default") },
    { path: "addons[2]", message: expect.stringContaining("a second Traefik") },
  ]);
  expect(problems(false)).toEqual([]);
});

it("refuses an add-on with a default IngressClass, unless Traefik's class is no default", () => {
  const annotations = { "ingressclass.kubernetes.io/is-default-class": "true" };
  const object = { ...ingressClass("k8s.io/ingress-nginx"), metadata: { name: "a", annotations } };
  const addons = [{ name: "nginx", manifest: JSON.stringify(object) }];
  const problems = (ingress: object) =>
    builtInAddonProblems(specOf(stackFile({}, { addons, ingress })));
  expect(problems({})).toEqual([
    { path: "addons[0]", message: expect.stringContaining("ingress.defaultClass: false") },
  ]);
  expect(problems({ defaultClass: false })).toEqual([]);
});
