// The class `traefik` and the Gateway API, with a real API server and a real Traefik.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

import { eventually } from "../e2e/support/eventually";
import { freePort } from "../support/apiServer";
import { issue } from "../support/companyPki";
import { gatewayCrds, ingressOf, unsafeManifest } from "../support/ingresses";
import { api, apply, faultsFor, ports, refusalOf, startTraefik } from "../support/realTraefik";
import { succeeded } from "../support/sandbox";

const nginx = (name: string, value: string) => ({ [`nginx.ingress.kubernetes.io/${name}`]: value });
const router = (name: string, value: string) => ({
  [`traefik.ingress.kubernetes.io/router.${name}`]: value,
});
const login = nginx("auth-url", "https://login.example.com");

/** By name: an Ingress's annotations, what is said about them, and its class. */
const cases: Record<string, [Record<string, string>, string, string?]> = {
  plain: [{}, ""],
  login: [login, "asks for a login"],
  "our-class": [login, "asks for a login", "traefik"],
  "our-annotation": [{ ...login, "kubernetes.io/ingress.class": "traefik" }, "asks for a login"],
  "other-class": [{ ...login, ...router("priority", "99") }, "", "nginx"],
  "other-annotation": [{ ...login, "kubernetes.io/ingress.class": "nginx" }, ""],
  certificate: [nginx("auth-tls-secret", "default/ca"), "a client certificate"],
  "common-name": [nginx("auth-tls-match-cn", "CN=a"), "a client certificate"],
  "no-certificate": [nginx("auth-tls-verify-client", "off"), ""],
  allowed: [nginx("allowlist-source-range", "10.0.0.0/8"), "an allow list"],
  "almost-all": [nginx("whitelist-source-range", "10.0.0.0/0x,::/0"), "an allow list"],
  solver: [nginx("whitelist-source-range", "0.0.0.0/0,::/0"), ""],
  empty: [nginx("whitelist-source-range", ""), ""],
  denied: [nginx("denylist-source-range", "0.0.0.0/0"), "a deny list"],
  haproxy: [{ "haproxy.org/allow-list": "10.0.0.0/8" }, "an allow list"],
  snippet: [nginx("server-snippet", "location /a {\n  deny all;\n}"), "with a snippet"],
  header: [nginx("configuration-snippet", "add_header X-Frame-Options DENY;"), ""],
  "body-size": [nginx("proxy-body-size", "1g"), ""],
  health: [router("entryPoints", "web,health"), "the health check"],
  secure: [{ ...router("entrypoints", "websecure"), ...router("tls", "true") }, ""],
  priority: [router("Priority", "1000"), "can outrank"],
  fallback: [router("priority", "1"), ""],
  pattern: [router("pathmatcher", "PathRegexp"), "can outrank"],
  syntax: [router("rulesyntax", "v2"), "can outrank"],
  redirect: [router("middlewares", "https-only@file"), ""],
};
const manifestOfCase = (name: string): string => ingressOf(name, cases[name]![0], cases[name]![2]);
const saidOf = (name: string): unknown =>
  cases[name]![1] === "" ? "" : expect.stringContaining(cases[name]![1]);
const names = Object.keys(cases);
const refused = names.filter((name) => cases[name]![1] !== "");

describe("before the first run", () => {
  beforeAll(() => api.kubectl("create -f -", names.map(manifestOfCase).join("\n")));

  it("the check of existing Ingresses judges each case", async () => {
    const faults = await faultsFor({});
    const about = (name: string): string =>
      faults.filter((fault) => fault.includes(`default/${name} `)).join();
    expect(names.map((name) => [name, about(name)])).toEqual(
      names.map((name) => [name, saidOf(name)]),
    );
    expect((await faultsFor({ trustedNamespaces: ["default"] })).join()).not.toContain("outrank");
  });

  it("the run stops, names them, and installs no Traefik", async () => {
    const { code, stderr } = await apply({});
    expect(code).toBe(1);
    expect(stderr).toMatch(/auth-url of the Ingress default\/login asks[^]*correct or delete them/);
    expect(await api.kubectl("-n kube-system get daemonsets -o name")).toBe("");
    await api.kubectl(`delete ingress ${refused.join(" ")}`);
  });

  it("the run stops for another default class, and for CRDs that Traefik would wait for", async () => {
    const otherDefault = `{apiVersion: networking.k8s.io/v1, kind: IngressClass, spec: {controller: k8s.io/ingress-nginx},
      metadata: {name: nginx, annotations: {ingressclass.kubernetes.io/is-default-class: "true"}}}`;
    await api.kubectl("create -f -", `---\n${otherDefault}`);
    expect((await apply({})).stderr).toContain("nginx is a default too");
    await api.kubectl("delete ingressclass nginx");
    expect((await apply({ gatewayApi: true })).stderr).toContain("v1 of backendtlspolicies, gate");
    const manifest = gatewayCrds({ TLSRoute: "v1alpha2" });
    const { stderr } = await apply({}, [{ name: "gateway-api", manifest }]);
    expect(stderr).toMatch(/lacks the version v1 of tlsroutes;[^]*ingress.gatewayApi: false/);
    await api.kubectl("delete -f -", manifest);
  });
});

describe("the policies", () => {
  beforeAll(async () => {
    await api.kubectl("create -f -", gatewayCrds());
    await api.kubectl("delete ingresses --all");
    // The step rightly warns that it keeps the CRDs of the test before.
    expect(await apply({ gatewayApi: true })).toMatchObject({ code: 0, stderr: "" });
    await eventually(30, async () => expect(await refusalOf(manifestOfCase("login"))).not.toBe(""));
  });

  it.each(names)("judge the case %s as that check does", async (name) => {
    expect(await refusalOf(manifestOfCase(name))).toEqual(saidOf(name));
  });

  it.each([
    ["health", 1],
    ["protected", 4],
  ] as const)("refuse each Ingress of the manifest %s", async (name, count) => {
    const said = await refusalOf(unsafeManifest(name));
    expect(said.match(/denied request: the annotation/g)).toHaveLength(count);
  });

  it("let an older Ingress lose its finalizers and go, but give it no new route", async () => {
    const binding = "validatingadmissionpolicybinding kubeadm-ha-ingresses";
    const setAction = (action: string): Promise<string> =>
      api.kubectl(
        `patch ${binding} --type merge -p '{"spec":{"validationActions":["${action}"]}}'`,
      );
    const patch = (change: object): Promise<string> =>
      api.kubectl(`patch ingress old --type merge -p '${JSON.stringify(change)}'`);
    await setAction("Audit");
    await eventually(30, () => api.kubectl("create -f -", ingressOf("old", login)));
    await setAction("Deny");
    await eventually(30, async () => expect(await refusalOf(manifestOfCase("login"))).not.toBe(""));

    await expect(patch({ spec: { rules: [{ host: "a.example.com" }] } })).rejects.toThrow("login");
    await patch({ metadata: { finalizers: ["example.com/mine"] } });
    await api.kubectl("delete ingress old --wait=false");
    await patch({ metadata: { finalizers: null } });
    expect(await api.kubectl("get ingresses -o name")).toBe("");
  });

  it("refuse an Ingress that changes over from another class", async () => {
    await api.kubectl("create -f -", ingressOf("moving", login, "nginx"));
    for (const name of ['"traefik"', "null"]) {
      const change = `{"spec":{"ingressClassName":${name}}}`;
      await expect(api.kubectl(`patch ingress moving -p '${change}'`)).rejects.toThrow("login");
    }
    await api.kubectl("delete ingress moving");
  });

  it.each([
    ["traefik", 8081, expect.stringContaining("belongs to the health check")],
    ["traefik", 80, ""],
    ["other", 8081, ""],
  ])("judge a Gateway of the class %s with the port %i", async (gatewayClassName, port, said) => {
    const spec = { gatewayClassName, listeners: [{ name: "http", protocol: "HTTP", port }] };
    const apiVersion = "gateway.networking.k8s.io/v1";
    const gateway = { apiVersion, kind: "Gateway", metadata: { name: "web" }, spec };
    expect(await refusalOf(JSON.stringify(gateway))).toEqual(said);
  });

  it("refuse a path in place of a certificate, and nothing else", async () => {
    const { certificate } = issue("/CN=example.com");
    const paths = ["/srv/a.crt", "./a.crt", "../a.crt", "s/a", "sr/a", "srv/a"];
    const withComments = ["", "a", "ab"].map((text) => `subject=/CN=${text}\n${certificate}`);
    const bundle = withComments.join("").repeat(300);
    const objects = [...paths, ...withComments, bundle, certificate, "placeholder", ""].flatMap(
      (value, index) => {
        const object = { apiVersion: "v1", metadata: { name: `value-${index}` } };
        return [
          JSON.stringify({ ...object, kind: "Secret", stringData: { "tls.key": value } }),
          JSON.stringify({ ...object, kind: "ConfigMap", data: { "ca.crt": value } }),
        ];
      },
    );
    const said = await refusalOf(objects.join("\n"));
    expect(said.match(/\w+ "value-\d+"/g)).toEqual(
      paths.flatMap((_, index) => [`secrets "value-${index}"`, `configmaps "value-${index}"`]),
    );
    expect(said.match(/is a path/g)).toHaveLength(2 * paths.length);
  });

  it("let a trusted namespace set a priority, and nothing else", async () => {
    expect(await apply({ trustedNamespaces: ["default"] })).toEqual(succeeded);
    await eventually(30, async () => expect(await refusalOf(manifestOfCase("priority"))).toBe(""));
    expect(await refusalOf(manifestOfCase("priority"), "-n kube-public")).toContain("outrank");
    expect(await refusalOf(manifestOfCase("health"))).toContain("the health check");
  });
});

describe("Traefik", () => {
  /** The Service has no pods, so this is the status of an Ingress that is served. */
  const served = 503;

  beforeAll(async () => {
    api.startControllers(["endpointslice-controller"]);
    expect(await apply({})).toMatchObject({ code: 0, stderr: "" });
    await api.kubectl("create service clusterip hello --tcp 8080");
    await api.kubectl("create -f -", ingressOf("ours") + ingressOf("theirs", {}, "nginx"));
    await api.kubectl("create -f -", ingressOf("classless"));
    await api.kubectl(`patch ingress classless -p '{"spec":{"ingressClassName":null}}'`);
  });

  it("serves its class and Ingresses without a class, with the rights that it has", async () => {
    const statusOf = await startTraefik({});
    await eventually(30, async () => expect(await statusOf("ours")).toBe(served));
    expect(await statusOf("classless")).toBe(served);
    expect(await statusOf("theirs")).toBe(404);
  });

  it("takes a path with quotes for a path, and not for a rule about other hosts", async () => {
    const statusOf = await startTraefik({});
    for (const [index, quote] of ["`", '"'].entries()) {
      const ingress = JSON.parse(ingressOf(`quoted-${index}`));
      const { paths } = ingress.spec.rules[0].http;
      paths.push({ ...paths[0], path: `/a${quote}) || PathPrefix(${quote}/` });
      await api.kubectl("create -f -", JSON.stringify(ingress));
      await eventually(30, async () => expect(await statusOf(`quoted-${index}`)).toBe(served));
    }
    expect(await statusOf("unknown")).toBe(404);
  });

  it("lets no HTTPRoute replace the health check, or reach a backend of Traefik's own", async () => {
    await api.kubectl("apply -f -", gatewayCrds());
    expect(await apply({ gatewayApi: true })).toMatchObject({ code: 0, stderr: "" });
    const statusOf = await startTraefik({ gatewayApi: true });
    const group = "gateway.networking.k8s.io";
    const objectOf = (kind: string, name: string, spec: object): string =>
      JSON.stringify({ apiVersion: `${group}/v1`, kind, metadata: { name }, spec });
    const route = (host: string, backend: object): string =>
      objectOf("HTTPRoute", host, {
        parentRefs: [{ group, kind: "Gateway", name: "web" }],
        hostnames: [`${host}.example.com`],
        rules: [{ matches: [{ path: { type: "Exact", value: "/" } }], backendRefs: [backend] }],
      });
    // The policy does not know this test's port, so this Gateway is like one that was there before the policy.
    const listeners = (["web", "health"] as const).map((name) => ({
      name,
      protocol: "HTTP",
      port: ports[name],
      allowedRoutes: { namespaces: { from: "Same" } },
    }));
    const objects = [
      objectOf("Gateway", "web", { gatewayClassName: "traefik", listeners }),
      route("ping", { group: "traefik.io", kind: "TraefikService", name: "ping@internal" }),
      route("node", { group: "", kind: "Service", name: "hello", port: 8080 }),
    ];
    await api.kubectl("create -f -", objects.join("\n"));
    await eventually(30, async () => expect(await statusOf("node")).not.toBe(404));
    const statuses = { ping: await statusOf("ping"), health: await statusOf() };
    expect(statuses).toEqual({ ping: 404, health: 302 });
  });

  describe("with pods behind a Service", () => {
    const pods: ChildProcess[] = [];
    afterEach(async () => {
      await Promise.all(pods.splice(0).map((pod) => (pod.kill("SIGKILL"), once(pod, "exit"))));
    });

    /**
     * Serves NAME.example.com by local processes, which answer with 200, 201 and so on. After SIGUSR2 such a process is like a dead
     * machine: it accepts no connection, and is silent on the open ones. Only an EndpointSlice of the type FQDN may have a loopback address.
     */
    async function serve(name: string, count: number, module: string, annotations: object = {}) {
      const objects: object[] = [];
      for (let i = 0; i < count; i++) {
        const [address, port] = [`127.0.0.${i + 1}`, await freePort()];
        const program = `const server = require("${module}").createServer((_, answer) => answer.writeHead(${200 + i}).end());
          server.keepAliveTimeout = 0;
          server.on("connection", (socket) => socket.on("close", () => console.log("closed")));
          const listener = require("net").createServer((socket) => server.emit("connection", socket));
          process.on("SIGUSR2", () => (listener.close(), console.log("frozen"), process.kill(process.pid, "SIGSTOP")));
          listener.listen(${port}, "${address}", () => console.log("listening"));`;
        const pod = spawn(process.execPath, ["-e", program]);
        pods.push(pod);
        await once(pod.stdout, "data");
        objects.push({
          apiVersion: "discovery.k8s.io/v1",
          kind: "EndpointSlice",
          metadata: { name: `${name}-${i}`, labels: { "kubernetes.io/service-name": name } },
          addressType: "FQDN",
          ports: [{ name: "web", port }],
          endpoints: [{ addresses: [address], conditions: { ready: true } }],
        });
      }
      const spec = { ports: [{ name: "web", port: 8080 }] };
      objects.push({ apiVersion: "v1", kind: "Service", metadata: { name, annotations }, spec });
      objects.push(JSON.parse(ingressOf(name).replace('"hello"', `"${name}"`)));
      await api.kubectl("create -f -", objects.map((one) => JSON.stringify(one)).join("\n"));
    }

    it("closes an idle connection to a pod after two seconds", async () => {
      await serve("idle", 1, "http");
      const statusOf = await startTraefik({});
      await eventually(30, async () => expect(await statusOf("idle")).toBe(200));
      const begin = Date.now();
      await once(pods[0]!.stdout!, "data", { signal: AbortSignal.timeout(20_000) });
      expect(Date.now() - begin).toBeGreaterThan(1000);
      expect(Date.now() - begin).toBeLessThan(5000);
    });

    it("gives a silent pod of HTTP/2 up within seconds, if the Service asks for pings", async () => {
      await serve("pinged", 2, "http2", {
        "traefik.ingress.kubernetes.io/service.serversscheme": "h2c",
        "traefik.ingress.kubernetes.io/service.serverstransport": "ping-pods@file",
      });
      const statusOf = await startTraefik({});
      const twice = async () => [await statusOf("pinged"), await statusOf("pinged")];
      await eventually(30, async () => expect((await twice()).sort()).toEqual([200, 201]));
      pods[1]!.kill("SIGUSR2");
      await once(pods[1]!.stdout!, "data");
      const begin = Date.now();
      await Promise.race([twice(), sleep(20_000, undefined, { ref: false })]);
      expect(Date.now() - begin).toBeGreaterThan(1000);
      expect(Date.now() - begin).toBeLessThan(7000);
      expect([...(await twice()), ...(await twice())]).toEqual([200, 200, 200, 200]);
    });
  });

  it("serves only its class beside another default, but no run drops an Ingress unasked", async () => {
    const settings = { defaultClass: false };
    expect((await apply(settings)).stderr).toContain("default/classless has no class");
    const statusOf = await startTraefik(settings);
    await eventually(30, async () => expect(await statusOf("ours")).toBe(served));
    expect(await statusOf("classless")).toBe(404);

    await api.kubectl("delete ingress classless");
    expect(await apply(settings)).toEqual(succeeded);
    await eventually(30, async () => expect(await refusalOf(manifestOfCase("login"))).toBe(""));
    expect(await refusalOf(manifestOfCase("our-class"))).toContain("asks for a login");
  });
});
