// The setting `ingress` with a real API server and a real Traefik, both on the loopback address. No pod runs here.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ingressRulesParameter } from "../../config/addons/ingressRules";
import { entryPoints, traefikArguments, traefikFiles } from "../../config/addons/traefik";
import { allAddonsOf } from "../../config/allAddons";
import type { Spec, SpecInput } from "../../config/schema/spec";
import { etcd } from "../../lab/build/recipes/programs";
import { traefik } from "../../lab/build/recipes/traefik";
import { currentReleases } from "../../lab/build/versions";
import { eventually } from "../e2e/support/eventually";
import { ApiServer, freePort } from "./apiServer";
import { buildFirst, buildReleasesFirst } from "./builtPrograms";
import type { Outcome } from "./sandbox";
import { applyAddons } from "./sentAddons";
import { specOf } from "./spec";
import { stackFile } from "./stackFile";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd, traefik]);
export const api = new ApiServer();
const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-traefik-"));
let running: ChildProcess | undefined;
/** The ports of the running Traefik. */
export const ports = { web: 0, websecure: 0, health: 0 };

beforeAll(() => api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd")));
afterAll(async () => {
  await stopTraefik();
  await api.stop();
  rmSync(folder, { recursive: true });
});

export type Settings = NonNullable<SpecInput["ingress"]>;
export const specWith = (ingress: Settings, addons: SpecInput["addons"] = []): Spec =>
  specOf(stackFile({}, { ingress, addons }));

export function apply(ingress: Settings, addons?: SpecInput["addons"]): Promise<Outcome> {
  return applySpec(specWith(ingress, addons));
}

export function applySpec(spec: Spec): Promise<Outcome> {
  return applyAddons(api, allAddonsOf(spec, undefined, "applied"), {
    before: "wait_for_workloads() { :; }",
    ingressRules: ingressRulesParameter(spec.ingress),
  });
}

/** What the API server says about the creation of these objects: nothing if it accepts them. */
export async function refusalOf(MANIFEST: string, options = ""): Promise<string> {
  const create = `with_final_errors denied kube create --dry-run=server ${options} -f - <<<"$MANIFEST"`;
  const { code, stderr } = await api.bash(create, "", { MANIFEST });
  return code === 0 ? "" : stderr;
}

/** The sentences of the check of existing Ingresses. */
export async function faultsFor(ingress: Settings): Promise<string[]> {
  const { stdout } = await api.bash(
    `kube get ingressclasses,ingresses -A -o json | jq --argjson wanted "$INGRESS_RULES" "$JQ_INGRESS"' .items | ingress_faults($wanted)'`,
    "",
    { INGRESS_RULES: ingressRulesParameter(specWith(ingress).ingress) ?? "" },
  );
  return JSON.parse(stdout) as string[];
}

async function stopTraefik(): Promise<void> {
  if (running?.exitCode === null && running.kill("SIGKILL")) await once(running, "exit");
  running = undefined;
}

/** Starts Traefik with its own account, on free ports. @returns a function that gives the HTTP status of a host, or of the health check. */
export async function startTraefik(
  settings: Settings,
): Promise<(host?: string) => Promise<unknown>> {
  await stopTraefik();
  for (const name of ["web", "websecure", "health"] as const) ports[name] = await freePort();
  const kubeconfig = JSON.parse(await api.kubectl("config view --flatten -o json"));
  kubeconfig.users[0].user = { token: await api.kubectl("-n kube-system create token traefik") };
  writeFileSync(join(folder, "kubeconfig"), JSON.stringify(kubeconfig));
  writeFileSync(
    join(folder, "middlewares.yaml"),
    traefikFiles()["middlewares.yaml"].replace(`:${entryPoints.health}`, `:${ports.health}`),
  );
  const spec = specWith(settings);
  const args = traefikArguments(spec, spec.ingress!).map((argument) =>
    argument
      .replace(/(\w+)\.address=.*/, (_, name: keyof typeof ports) => {
        return `${name}.address=127.0.0.1:${ports[name]}`;
      })
      .replace(/(file\.directory)=.*/, `$1=${folder}`),
  );
  const env = { KUBECONFIG: join(folder, "kubeconfig") };
  running = spawn(join(folderOf(traefik), "traefik"), args, { env, stdio: "ignore" });
  const statusOf = (host?: string): Promise<unknown> =>
    new Promise((resolve) => {
      const port = host === undefined ? ports.health : ports.web;
      const headers = { host: `${host ?? "node"}.example.com` };
      get({ host: "127.0.0.1", port, headers, agent: false }, (answer) => {
        resolve(answer.resume().statusCode);
      }).on("error", resolve);
    });
  await eventually(60, async () => expect(await statusOf()).toBe(302));
  return statusOf;
}
