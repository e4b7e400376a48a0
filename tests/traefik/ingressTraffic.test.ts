// The class `nginx`, trusted proxies and backends with HTTPS, with a real API server and a real Traefik. The pods are local processes.
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";

import { findingsOf } from "../../cli/commands/plan/ingresses";
import { expiringCertificatesIn } from "../../cli/shared/health/ingressCertificates";
import { ingressRulesOf, ingressRulesParameter } from "../../config/addons/ingressRules";
import { streams } from "../../lab/build/recipes/streams";
import { eventually } from "../e2e/support/eventually";
import { freePort } from "../support/apiServer";
import { buildFirst } from "../support/builtPrograms";
import { issue } from "../support/companyPki";
import { ingressOf } from "../support/ingresses";
import {
  api,
  apply,
  faultsFor,
  ports,
  refusalOf,
  specWith,
  startTraefik,
} from "../support/realTraefik";
import { ask, grpcStream, idleEvents, idleWebSocket, upload, type Site } from "../support/streams";

const folderOf = buildFirst([streams]);
const pods: ChildProcess[] = [];
const settings = { nginxClass: "instead" } as const;
const proxy = "127.0.0.9";
const create = (...objects: object[]): Promise<string> =>
  api.kubectl("create -f -", objects.map((object) => JSON.stringify(object)).join("\n"));

/** An Ingress of the class `nginx` for NAME.example.com. @param names its annotations, without their prefix. */
function nginxIngress(
  name: string,
  names: Record<string, string>,
  change: (spec: any) => void = () => undefined,
) {
  const annotations = Object.entries(names).map(([key, value]) => [
    key.includes("/") ? key : `nginx.ingress.kubernetes.io/${key}`,
    value,
  ]);
  const ingress = JSON.parse(ingressOf(name, Object.fromEntries(annotations), "nginx"));
  ingress.metadata.namespace = "default";
  change(ingress.spec);
  return ingress;
}

const pathOf = (spec: any) => spec.rules[0].http.paths[0];
const toHttps = (spec: any): void => void (pathOf(spec).backend.service.port.number = 8443);
const plain = (name: string, from?: string): Site => ({
  ...secure(name),
  port: ports.web,
  isPlain: true,
  from,
});
const secure = (name: string): Site => ({
  address: "127.0.0.1",
  port: ports.websecure,
  host: `${name}.example.com`,
});
const statusOf = async (site: Site, ...rest: [string?, object?, Buffer?]) =>
  (await ask(site, ...rest)).status;

function planned(...ingresses: any[]): string {
  const refused = ingressRulesOf(specWith(settings).ingress!).nginx!.annotations;
  const findings = findingsOf(
    ingresses,
    { refused, isBehindProxies: false, isDefault: true },
    new Set(["default/far"]),
  );
  return findings.map(({ effect, why }) => `${effect}: ${why}`).join();
}

const withDefaultBackend = (spec: any): void => void (spec.defaultBackend = pathOf(spec).backend);
const withoutHost = (spec: any): void => void delete spec.rules[0].host;
const login = { "auth-type": "basic", "auth-secret": "users" };

/** By name: an Ingress, and why it is refused. */
const refusals: Record<string, [object, string]> = {
  snippet: [
    nginxIngress("snippet", { "configuration-snippet": "more_set_headers a;" }),
    "has a snippet",
  ],
  denied: [nginxIngress("denied", { "denylist-source-range": "10.0.0.0/8" }), "a deny list"],
  client: [nginxIngress("client", { "auth-tls-match-cn": "CN=a" }), "a client certificate"],
  waf: [nginxIngress("waf", { "enable-modsecurity": "true" }), "a web application firewall"],
  haproxy: [nginxIngress("haproxy", { "haproxy.org/allow-list": "10.0.0.0/8" }), "an allow list"],
  fallback: [nginxIngress("fallback", login, withDefaultBackend), "spec.defaultBackend"],
  passed: [nginxIngress("passed", { ...login, "ssl-passthrough": "true" }), "protects nothing"],
  alias: [nginxIngress("alias", { "server-alias": "a.example,*.example.com" }), "can outrank"],
  greedy: [nginxIngress("greedy", { "use-regex": "true" }, withoutHost), "can outrank"],
};

/** The annotations that popular charts use. */
const served = {
  plain: nginxIngress("plain", {}),
  login: nginxIngress("login", login),
  allowed: nginxIngress("allowed", { "whitelist-source-range": "127.0.0.5/32" }),
  rewrite: nginxIngress("rewrite", { "use-regex": "true", "rewrite-target": "/$2" }, (spec) => {
    Object.assign(pathOf(spec), { path: "/app(/|$)(.*)", pathType: "ImplementationSpecific" });
  }),
  redirect: nginxIngress("redirect", { "force-ssl-redirect": "true" }),
  body: nginxIngress("body", { "proxy-body-size": "1m" }),
  buffered: nginxIngress("buffered", { "proxy-body-size": "1m", "proxy-request-buffering": "on" }),
  timeout: nginxIngress("timeout", { "proxy-read-timeout": "1" }),
  https: nginxIngress("https", { "backend-protocol": "HTTPS" }, toHttps),
  grpc: nginxIngress("grpc", { "backend-protocol": "GRPC" }),
  sticky: nginxIngress("sticky", { affinity: "cookie", "session-cookie-name": "route" }),
  dotted: nginxIngress("dotted", {}, (spec) => void (pathOf(spec).path = "/a.b")),
};

/** Only an EndpointSlice of the type FQDN may have a loopback address. */
async function startPods(services: Readonly<Record<string, object>>): Promise<void> {
  const named = (web: number, https: number) => [
    { name: "web", port: web },
    { name: "tls", port: https },
  ];
  for (const [name, annotations] of Object.entries(services))
    await create({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name, annotations },
      spec: { ports: named(8080, 8443) },
    });
  for (const address of ["127.0.0.1", "127.0.0.2"]) {
    const [web, https] = [await freePort(), await freePort()];
    const args = [`-plain=${address}:${web}`, `-secure=${address}:${https}`];
    pods.push(spawn(join(folderOf(streams), "streams"), args, { stdio: "ignore" }));
    const slices = Object.keys(services).map((name) => ({
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name: `${name}-${web}`, labels: { "kubernetes.io/service-name": name } },
      addressType: "FQDN",
      ports: named(web, https),
      endpoints: [{ addresses: [address], conditions: { ready: true } }],
    }));
    await create(...slices);
  }
}

afterAll(() => pods.forEach((pod) => pod.kill()));

describe("what would lose a protection", () => {
  const cases = Object.entries(refusals);

  it("is named by the plan, and stops the run", async () => {
    await create(...cases.map(([, [ingress]]) => ingress), ...Object.values(served));
    const faults = await faultsFor(settings);
    for (const [name, [ingress, why]] of cases) {
      expect(planned(ingress)).toMatch(new RegExp(`^blocks: .*${why}`));
      expect(faults.filter((fault) => fault.includes(`default/${name} `))).toEqual([
        expect.stringContaining(why),
      ]);
    }
    expect(faults).toHaveLength(cases.length);
    expect((await apply(settings)).stderr).toContain("default/snippet has a snippet");
    await api.kubectl(`delete ingress ${Object.keys(refusals).join(" ")}`);
  });

  it("is refused by the policy, unless a trusted namespace only asks for a rank", async () => {
    expect((await apply({ nginxClass: "beside" })).stderr).toContain("has no IngressClass nginx");
    const metadata = { name: "nginx" };
    const spec = { controller: "example.com/nginx" };
    await create({ apiVersion: "networking.k8s.io/v1", kind: "IngressClass", metadata, spec });
    expect(await faultsFor(settings)).toEqual([expect.stringContaining("another controller")]);
    await api.kubectl("delete ingressclass nginx");
    expect(await apply({ ...settings, trustedNamespaces: ["kube-public"] })).toMatchObject({
      code: 0,
    });
    for (const [, [ingress, why]] of cases)
      await eventually(30, async () =>
        expect(await refusalOf(JSON.stringify(ingress))).toContain(why),
      );
    const trusted = JSON.stringify(refusals["greedy"]![0]).replace('"default"', '"kube-public"');
    expect(await refusalOf(trusted)).toBe("");
    expect(await refusalOf(JSON.stringify(served.rewrite).replace('"rewrite"', '"new"'))).toBe("");
  });
});

it("the plan names the body size and a Service of the type ExternalName, and no other of these Ingresses", () => {
  const named = Object.entries(served).filter(([, ingress]) => planned(ingress) !== "");
  expect(named.map(([name]) => name)).toEqual(["body"]);
  expect(
    planned(nginxIngress("far", {}, (spec) => void (pathOf(spec).backend.service.name = "far"))),
  ).toContain("ExternalName");
  expect(planned(nginxIngress("other", { "affinity-mode": "persistent" }))).toBe(
    "differs: is ignored",
  );
});

/** An Ingress with a login for /admin of another Ingress's host. */
const adminOf = (host: string, pathType: string) =>
  nginxIngress(`admin-${host}`, login, (spec) => {
    spec.rules[0].host = `${host}.example.com`;
    Object.assign(pathOf(spec), { path: "/admin", pathType });
  });

it("the plan names an Ingress without a class", () => {
  const ingress = nginxIngress("old", login, (spec) => void delete spec.ingressClassName);
  expect(planned(ingress)).toContain("it has no class");
});

describe("Traefik", () => {
  beforeAll(async () => {
    api.startControllers(["endpointslice-controller"]);
    const service = "traefik.ingress.kubernetes.io/service";
    const https = { [`${service}.serversscheme`]: "https" };
    const dashboard = { ...https, [`${service}.serverstransport`]: "any-certificate@file" };
    await startPods({ hello: {}, thinned: {}, checked: https, dashboard });
    const hash = execFileSync("openssl", ["passwd", "-apr1", "secret"], {
      encoding: "utf8",
    }).trim();
    await create({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "users" },
      stringData: { auth: `ada:${hash}` },
    });
    const internal = { controller: "k8s.io/ingress-nginx" };
    await create(
      {
        apiVersion: "networking.k8s.io/v1",
        kind: "IngressClass",
        metadata: { name: "internal" },
        spec: internal,
      },
      JSON.parse(ingressOf("internal", {}, "internal")),
      JSON.parse(
        ingressOf("ours", {
          "traefik.ingress.kubernetes.io/router.middlewares": "https-only@file",
        }),
      ),
      ...["checked", "dashboard"].map((name) =>
        JSON.parse(ingressOf(name).replace('"hello"', `"${name}"`).replace("8080", "8443")),
      ),
    );
    await startTraefik({ ...settings, trustedProxies: [proxy] });
    await eventually(30, async () => expect(await statusOf(secure("plain"))).toBe(200));
  });

  it("asks for the login", async () => {
    const as = (user: string) =>
      statusOf(plain("login"), "/", { authorization: `Basic ${btoa(user)}` });
    expect([await statusOf(plain("login")), await as("ada:wrong"), await as("ada:secret")]).toEqual(
      [401, 401, 200],
    );
  });

  it("does not serve an Ingress whose login has no Secret", async () => {
    await create(
      nginxIngress("lost", { ...login, "auth-secret": "lost" }),
      nginxIngress("next", {}),
    );
    await eventually(30, async () => expect(await statusOf(plain("next"))).toBe(200));
    expect(await statusOf(plain("lost"))).toBe(404);
  });

  it("lets no client choose which URL the server of a login checks", async () => {
    const server = createServer(({ headers }, answer) => {
      const named = [headers["x-original-url"], headers["x-original-uri"]];
      answer.writeHead(named.some((url) => url?.includes("/public")) ? 200 : 401).end();
    });
    const port = await freePort();
    await once(server.listen(port, "127.0.0.1"), "listening");
    try {
      await create(nginxIngress("portal", { "auth-url": `http://127.0.0.1:${port}/` }));
      const portal = plain("portal");
      await eventually(30, async () => expect(await statusOf(portal, "/admin")).toBe(401));
      const forged = {
        "X-Original-URL": `http://${portal.host}/public`,
        "X-Original-URI": "/public",
      };
      expect(await statusOf(portal, "/admin", forged)).toBe(401);
      expect(await statusOf(portal, "/public")).toBe(200);
    } finally {
      server.close();
    }
  });

  it.each([
    ["nginx", "HTTP", () => plain("plain")],
    ["nginx", "HTTPS", () => secure("plain")],
    ["traefik", "HTTPS", () => secure("ours")],
  ])("drops look-alike headers for the class %s with %s", async (_, __, site) => {
    const headers = { X_Auth_User: "root", "X.Auth.User": "root", "X-Other": "kept" };
    const names = Object.keys((await ask(site(), "/", headers)).seen.headers);
    expect(names.filter((name) => /auth|other/i.test(name))).toEqual(["X-Other"]);
  });

  it.each([
    ["prefix", "Prefix", {}, 401],
    ["exact", "Exact", {}, 200],
    ["aliased", "Prefix", { "server-alias": "www.aliased.example.com" }, 200],
  ])("ranks the paths of the host %s as the plan says", async (host, pathType, names, status) => {
    const both = [adminOf(host, pathType), nginxIngress(host, names)];
    expect(planned(...both).includes("requests for /admin may go to")).toBe(status === 200);
    await create(...both);
    await eventually(30, async () => expect(await statusOf(plain(host))).toBe(200));
    expect(await statusOf(plain(host), "/admin")).toBe(status);
  });

  it("keeps the allow list, also against a forged header", async () => {
    expect(await statusOf(plain("allowed", "127.0.0.5"))).toBe(200);
    expect(await statusOf(plain("allowed"), "/", { "x-forwarded-for": "127.0.0.5" })).toBe(403);
  });

  it("rewrites and redirects", async () => {
    expect((await ask(plain("rewrite"), "/app/a/b")).seen.path).toBe("/a/b");
    expect(await ask(plain("redirect"), "/a")).toMatchObject({
      status: 308,
      headers: { location: "https://redirect.example.com/a" },
    });
    expect(await statusOf(plain("dotted"), "/a.b")).toBe(200);
  });

  it("limits a body only if it buffers it, as the plan says", async () => {
    const post = (name: string, bytes: number) =>
      statusOf(plain(name), "/", {}, Buffer.alloc(bytes));
    expect(await post("body", 1_100_000)).toBe(200);
    expect(await post("buffered", 1_000_000)).toBe(200);
    expect(await post("buffered", 1_100_000)).toBe(413);
  });

  it("ends a request at the Ingress's own time limit", async () => {
    expect(await statusOf(plain("timeout"), "/?wait=20s")).toBe(504);
  });

  it("speaks HTTPS and gRPC to backends", async () => {
    expect((await ask(plain("https"))).seen.tls).toBe(true);
    await grpcStream(secure("grpc"), 2);
  });

  it("tries the next pod as often as for its own class", async () => {
    const toThinned = (spec: any): void => void (pathOf(spec).backend.service.name = "thinned");
    // One pod stays, beside four that are gone. Traefik takes each pod once in a round, but in an order that changes. So three tries
    // must fail for some request, and no request needs more than nine.
    const slices = "get endpointslices -l kubernetes.io/service-name=thinned -o name";
    await api.kubectl(`delete ${(await api.kubectl(slices)).split("\n")[0]}`);
    await create(
      {
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: { name: "gone", labels: { "kubernetes.io/service-name": "thinned" } },
        addressType: "FQDN",
        ports: [{ name: "web", port: await freePort() }],
        endpoints: [1, 2, 3, 4].map((i) => ({
          addresses: [`127.0.1.${i}`],
          conditions: { ready: true },
        })),
      },
      nginxIngress("thinned", {}, toThinned),
    );
    await eventually(30, async () => expect(await statusOf(plain("thinned"))).toBe(200));
    for (let i = 0; i < 9; i++) expect(await statusOf(plain("thinned"))).toBe(200);
  });

  it("keeps a session on its pod", async () => {
    const first = await ask(plain("sticky"));
    const cookie = first.headers["set-cookie"]![0]!.split(";")[0]!;
    expect(cookie).toMatch(/^route=/);
    for (let i = 0; i < 4; i++)
      expect((await ask(plain("sticky"), "/", { cookie })).seen.pod).toBe(first.seen.pod);
    expect((await ask(plain("sticky"))).seen.pod).not.toBe((await ask(plain("sticky"))).seen.pod);
  });

  it("leaves another class of ingress-nginx and the health check alone", async () => {
    expect(await statusOf(plain("internal"))).toBe(404);
    expect(await statusOf({ ...plain("plain"), port: ports.health })).toBe(302);
    expect(await statusOf({ ...plain("plain"), port: ports.health }, "/a")).toBe(404);
  });

  it("writes the status of the class only in place of ingress-nginx", async () => {
    const status = (name: string) =>
      api.kubectl(`get ingress ${name} -o jsonpath={.status.loadBalancer.ingress}`);
    await eventually(30, async () => expect(await status("plain")).toBe(await status("ours")));
    expect(await status("plain")).toContain('"ip"');
    await startTraefik({ nginxClass: "beside", trustedProxies: [proxy] });
    await create(nginxIngress("later", {}));
    await eventually(30, async () => expect(await statusOf(plain("later"))).toBe(200));
    expect(await status("later")).toBe("");
  });

  it("believes the headers of a trusted proxy, and of nobody else", async () => {
    const headers = { "x-forwarded-for": "192.0.2.7", "x-forwarded-proto": "https" };
    for (const name of ["ours", "plain", "redirect"]) {
      expect((await ask(plain(name, proxy), "/", headers)).seen?.headers).toMatchObject({
        "X-Forwarded-For": [`192.0.2.7, ${proxy}`],
        "X-Forwarded-Proto": ["https"],
      });
    }
    for (const name of ["ours", "redirect"])
      expect((await ask(plain(name), "/", headers)).headers.location).toMatch(/^https:/);
  });

  it("accepts a backend's own certificate if its Service asks for that", async () => {
    expect(await statusOf(plain("checked"))).toBe(500);
    expect((await ask(plain("dashboard"))).seen.tls).toBe(true);
  });

  it("carries uploads and streams of both classes for longer than its own default of a minute", async () => {
    const sites = [secure("ours"), secure("plain")];
    const exchanges = [upload, idleEvents, idleWebSocket].flatMap((begin) =>
      sites.map((site) => begin(site, 65)),
    );
    await expect(Promise.all([...exchanges, grpcStream(secure("grpc"), 65)])).resolves.toHaveLength(
      7,
    );
  });

  it("passes look-alike headers on if the stack file asks for that", async () => {
    await startTraefik({ ...settings, extraArgs: { "global.aliasheadersstrategy": "keep" } });
    await eventually(30, async () => expect(await statusOf(plain("plain"))).toBe(200));
    const { seen } = await ask(plain("plain"), "/", { api_key: "a" });
    expect(seen.headers).toMatchObject({ Api_key: ["a"] });
  });
});

it("status reads the certificates that are served, without their keys", async () => {
  const { certificate, key } = issue("/CN=example.com");
  const secret = (name: string, crt: string, namespace = "default") => ({
    apiVersion: "v1",
    kind: "Secret",
    type: "kubernetes.io/tls",
    metadata: { name, namespace },
    stringData: { "tls.crt": crt, "tls.key": key },
  });
  const withTls = (spec: any): void =>
    void (spec.tls = [{ secretName: "used" }, { secretName: "empty" }, {}]);
  await create(
    secret("used", key + certificate + certificate),
    secret("unused", certificate),
    secret("empty", ""),
    secret("wildcard", certificate, "kube-system"),
    nginxIngress("tls", {}, withTls),
  );
  // This API server knows no client certificate of the test's, so kubectl stands in for curl.
  const { stdout } = await api.bash(
    'fetch_lists() { for path; do kube get --raw "$path"; done; }; read_ingress_certificates wildcard',
    "",
    {
      INGRESS_RULES: ingressRulesParameter(specWith(settings).ingress)!,
    },
  );
  expect(stdout).not.toContain("KEY");
  const { ingressCertificates } = JSON.parse(stdout);
  const expiring = (now: Date) =>
    expiringCertificatesIn(ingressCertificates, now).map((one) => one.secret);
  expect(expiring(new Date())).toEqual([]);
  expect(expiring(new Date("2200-01-01"))).toEqual(["default/used", "kube-system/wildcard"]);
});
