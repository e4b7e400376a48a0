// The redirect of an Ingress with `tls`, with a real API server and a real Traefik.
import { ingressRulesParameter } from "../../config/addons/ingressRules";
import { eventually } from "../e2e/support/eventually";
import { ingressOf } from "../support/ingresses";
import { api, apply, applySpec, ports, specWith, startTraefik } from "../support/realTraefik";
import { succeeded } from "../support/sandbox";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";
import { ask } from "../support/streams";

const middlewares = "traefik.ingress.kubernetes.io/router.middlewares";
const proxy = "127.0.0.9";
const settings = { trustedProxies: [proxy], nginxClass: "instead" as const };
const before136 = specOf(stackFile({}, { ingress: settings, kubernetes: { version: "1.35.12" } }));
/** The Service has no pods, so this is the status of a request that has got through to it. */
const served = 503;

function secure(name: string, annotations: Record<string, string> = {}, className?: string): any {
  const ingress = JSON.parse(ingressOf(name, annotations, className));
  ingress.spec.tls = [{ hosts: [`${name}.example.com`] }];
  return ingress;
}

/** Ingresses that neither get the annotation nor a warning. */
const deciding = [
  JSON.parse(ingressOf("without-tls")),
  secure("allowing", { "kubeadm-ha/allow-http": "true" }),
  secure("from-nginx", { "nginx.ingress.kubernetes.io/ssl-redirect": "false" }),
  secure("only-web", { "traefik.ingress.kubernetes.io/router.entryPoints": "web" }),
  secure("only-tls", { "traefik.ingress.kubernetes.io/router.tls": "true" }),
  secure("own", { [middlewares]: "next-pod@file" }),
  secure("class-nginx", {}, "nginx"),
];
const owed = [
  secure("both", { "traefik.ingress.kubernetes.io/router.entrypoints": "web,websecure" }),
  secure("old"),
];
const manifestOf = (...objects: object[]): string =>
  objects.map((object) => JSON.stringify(object)).join("\n");

async function warningsOf(...objects: object[]): Promise<string> {
  const create = 'kube create --dry-run=server -f - <<<"$MANIFEST"';
  const { code, stderr } = await api.bash(create, "", { MANIFEST: manifestOf(...objects) });
  expect(code).toBe(0);
  return stderr;
}

async function plainIngresses(): Promise<string> {
  const INGRESS_RULES = ingressRulesParameter(specWith(settings).ingress) ?? "";
  const list = `kube get ingresses -A -o json |
    jq -r --argjson wanted "$INGRESS_RULES" "$JQ_INGRESS"' .items | plain_ingresses($wanted).metadata.name'`;
  const { stdout, stderr } = await api.bash(list, "", { INGRESS_RULES });
  return (stdout + stderr).trim();
}

const annotationsOf = async (name: string): Promise<Record<string, string>> =>
  JSON.parse(await api.kubectl(`get ingress ${name} -o json`)).metadata.annotations ?? {};

const siteOf = (name: string) => ({
  address: "127.0.0.1",
  port: ports.web,
  host: `${name}.example.com`,
  isPlain: true,
});
const expectStatus = (name: string, status: number, path = "/"): Promise<void> =>
  eventually(30, async () => expect((await ask(siteOf(name), path)).status).toBe(status));

it("before 1.36, admission warns of the Ingresses that status names", async () => {
  expect(await applySpec(before136)).toEqual(succeeded);
  for (const ingress of owed)
    await eventually(30, async () => expect(await warningsOf(ingress)).toContain("plain HTTP"));
  expect(await warningsOf(...deciding)).toBe("");
  await api.kubectl("create -f -", manifestOf(...owed, ...deciding));
  expect(await plainIngresses()).toBe("both\nold");
});

describe("from 1.36 on", () => {
  beforeAll(async () => {
    api.startControllers(["endpointslice-controller"]);
    await api.kubectl("create service clusterip hello --tcp 8080");
    expect(await apply(settings)).toEqual(succeeded);
    await startTraefik(settings);
  });

  it("the run gives the existing Ingresses their redirect, and changes no other", async () => {
    expect(await plainIngresses()).toBe("");
    for (const { metadata } of deciding)
      expect(await annotationsOf(metadata.name)).toEqual(metadata.annotations);
    for (const name of ["old", "both"]) await expectStatus(name, 301);
    await expectStatus("class-nginx", 308);
    for (const name of ["without-tls", "allowing", "only-web"]) await expectStatus(name, served);
  });

  it.each(["", "--server-side"])("the redirect follows `kubectl apply %s`", async (option) => {
    const name = `applied${option}`;
    const steps = [
      [secure(name), 301],
      [secure(name, { "kubeadm-ha/allow-http": "true" }), served],
      [secure(name), 301],
      [JSON.parse(ingressOf(name)), served],
    ] as const;
    for (const [ingress, status] of steps) {
      await api.kubectl(`apply ${option} -f -`, manifestOf(ingress));
      await expectStatus(name, status);
    }
    expect(Object.keys(await annotationsOf(name)).join()).not.toMatch(/traefik|kubeadm-ha/);
  });

  it("a user's own redirect stays without tls", async () => {
    await api.kubectl("create -f -", ingressOf("asking", { [middlewares]: "https-only@file" }));
    await expectStatus("asking", 301);
  });

  it("only a trusted proxy can say that the client has used HTTPS", async () => {
    const headers = { "x-forwarded-proto": "https" };
    expect((await ask({ ...siteOf("old"), from: proxy }, "/", headers)).status).toBe(served);
    expect((await ask(siteOf("old"), "/", headers)).status).toBe(301);
  });

  describe("a challenge of ACME", () => {
    const withChallenge = (ingress: any, path: string): any => {
      const { paths } = ingress.spec.rules[0].http;
      paths.unshift({ ...paths[0], path, pathType: "Exact" });
      return ingress;
    };

    it("in an Ingress of its own is not redirected", async () => {
      const path = "/.well-known/acme-challenge/own";
      const solver = withChallenge(JSON.parse(ingressOf("old")), path);
      solver.metadata.name = "solver";
      solver.spec.rules[0].http.paths.pop();
      await api.kubectl("create -f -", manifestOf(solver));
      await expectStatus("old", served, path);
      await expectStatus("old", 301);
    });

    // An ACME server follows a redirect to port 443, and accepts any certificate there. So does cert-manager's own test.
    it("in the Ingress itself is served by HTTPS before the Secret exists", async () => {
      const path = "/.well-known/acme-challenge/in-place";
      const ingress = withChallenge(secure("in-place"), path);
      ingress.spec.tls[0].secretName = "not-yet";
      await api.kubectl("create -f -", manifestOf(ingress));
      await expectStatus("in-place", 301, path);
      const { headers } = await ask(siteOf("in-place"), path);
      expect(headers.location).toBe(`https://in-place.example.com${path}`);
      const byHttps = { ...siteOf("in-place"), port: ports.websecure, isPlain: false };
      expect((await ask(byHttps, path)).status).toBe(served);
    });
  });
});
