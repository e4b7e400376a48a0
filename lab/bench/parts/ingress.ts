import { traefikImage } from "../../../config/constants/builtInAddons";
import { eventually } from "../../../tests/e2e/support/eventually";
import { hostsOfClass, streamsManifest } from "../../../tests/e2e/support/ingress/application";
import { ask, openEvents } from "../../../tests/support/streams";
import { ensureArtefacts } from "../../build/artefacts";
import { ensureSystemPackages } from "../../build/systemPackages";
import { Failure } from "../../failure";
import { lines, type Progress } from "../../output";
import { capture } from "../../process";
import { prepareHosts } from "../../up";
import { median } from "../arithmetic";
import { amount, type Measurement, type PartResult } from "../report";
import { bench } from "../suite";

const { web: host } = hostsOfClass("traefik");
const [ingresses, connections] = [1000, 5000];

/** The load balancer's ports for HTTP and HTTPS: ours, and those of the two programs with minimal settings. */
const ports = { ours: { http: 80, https: 443 }, minimal: { http: 81, https: 444 } } as const;

/** By the row's name: the scheme, and a further header. */
const loads = {
  "HTTP, kept connections": ["http", "Connection: keep-alive"],
  "HTTPS, kept connections": ["https", "Connection: keep-alive"],
  "HTTP, a connection for each request": ["http", "Connection: close"],
} as const;

/** Requests a second, and the 99th percentile in milliseconds. */
interface Speed {
  readonly rate: number;
  readonly slow: number;
}

/** Requests through HAProxy and Traefik, beside the same two programs with minimal settings, and Traefik's memory under many routes. */
export async function ingress(report: Progress): Promise<PartResult> {
  await ensureSystemPackages(report, ["wrk"]);
  await ensureArtefacts(report, { extras: ["streams"] });
  const grid = [["load", "requests a second", "minimal", "99th percentile", "minimal"]];
  const measurements: Measurement[] = [];
  try {
    await report.step("a load balancer, a control plane node and a worker", createCluster);
    for (const [name, [scheme, header]] of Object.entries(loads)) {
      const [ours, minimal] = await report.step(
        name,
        () => compare(scheme, header),
        JSON.stringify,
      );
      const times = [ours, minimal].map(({ slow }) => amount({ value: slow, unit: "ms" }));
      grid.push([name, ours.rate.toFixed(0), minimal.rate.toFixed(0), ...times]);
      measurements.push({
        what: `${name}: our rate / theirs`,
        value: ours.rate / minimal.rate,
        unit: "×",
      });
    }
    const what = `Traefik's memory with ${ingresses} Ingresses and ${connections} open requests`;
    const value = await report.step(what, peakMemory, String);
    measurements.push({ what, value, unit: "MiB", goal: 2048 });
  } finally {
    await bench.removeHosts();
  }
  return { grid, measurements };
}

async function createCluster(): Promise<void> {
  await bench.removeHosts();
  bench.writeStackFile(({ config }) => {
    config["kubeadm-ha:controlPlanes"].splice(1);
    config["kubeadm-ha:workers"].splice(1);
    // Both Traefiks run on the worker.
    const pool = "edge";
    config["kubeadm-ha:pools"] = [{ name: pool }];
    for (const worker of config["kubeadm-ha:workers"]) worker["pool"] = pool;
    config["kubeadm-ha:ingress"] = { pool, nginxClass: "instead", maxConnectionsPerClient: 8192 };
  });
  await prepareHosts(bench.lab, {}, lines());
  await bench.pulumiUp();
  await bench.kubectl("apply -f -", { input: `${streamsManifest}---\n${minimalTraefik}` });
  const worker = bench.addressOf("w1");
  const listeners = Object.entries(ports.minimal).map(
    ([name, port]) => `listen ${name}\n  bind :${port}\n  server w1 ${worker}:${11_000 + port}\n`,
  );
  const defaults = "defaults\n  timeout connect 5s\n  timeout client 1m\n  timeout server 1m\n";
  const start = "cat >/run/minimal.cfg && systemd-run --quiet haproxy -f /run/minimal.cfg";
  await bench.outputOf("lb", start, defaults + listeners.join(""));
  for (const { https } of Object.values(ports)) await awaitSite(host, https);
}

const minimalTraefik = `
apiVersion: v1
kind: Pod
metadata: { name: minimal, namespace: kube-system }
spec:
  serviceAccountName: traefik
  containers:
    - name: traefik
      image: ${traefikImage}
      args: ["--entrypoints.web.address=:80", "--entrypoints.websecure.address=:443", --entrypoints.websecure.http.tls, --providers.kubernetesingress]
      ports: [{ containerPort: 80, hostPort: 11081 }, { containerPort: 443, hostPort: 11444 }]
      resources: { requests: { cpu: 100m } }
`;

function awaitSite(name: string, port: number): Promise<void> {
  return eventually(300, async () => {
    const { status } = await ask({ address: bench.addressOf("lb"), port, host: name });
    if (status !== 200) throw new Failure(`${name} answers ${status} at the port ${port}`);
  });
}

/** The two take turns, so that both meet the same changes of the machine. @returns the medians: ours first. */
async function compare(scheme: "http" | "https", header: string): Promise<[Speed, Speed]> {
  const runs: [Speed[], Speed[]] = [[], []];
  for (let turn = 0; turn < 5; turn++) {
    runs[0].push(await load(scheme, ports.ours[scheme], header));
    runs[1].push(await load(scheme, ports.minimal[scheme], header));
  }
  const middle = (speeds: readonly Speed[]): Speed => ({
    rate: median(speeds.map(({ rate }) => rate)),
    slow: median(speeds.map(({ slow }) => slow)),
  });
  return [middle(runs[0]), middle(runs[1])];
}

async function load(scheme: string, port: number, header: string): Promise<Speed> {
  const url = `${scheme}://${bench.addressOf("lb")}:${port}/`;
  const options = ["-t1", "-c32", "-d5s", "--latency", "-H", `Host: ${host}`, "-H", header];
  const printed = await capture("wrk", [...options, url]);
  if (printed.includes("Non-2xx")) throw new Failure(`requests have failed:\n${printed}`);
  const [, time = "", unit = ""] = /99% +([\d.]+)(us|ms|s)/.exec(printed) ?? [];
  const slow = Number(time) * ({ us: 0.001, ms: 1 }[unit] ?? 1000);
  return { rate: Number(/Requests\/sec: +([\d.]+)/.exec(printed)?.[1]), slow };
}

/** Each Ingress has a Service of its own, and the classes take turns. Each request is a stream of events by HTTPS. @returns MiB. */
async function peakMemory(): Promise<number> {
  await bench.kubectl("-n kube-system delete pod minimal --now");
  const items = Array.from({ length: ingresses }, (_, i) => {
    const metadata = { name: `site-${i}` };
    const backend = { service: { ...metadata, port: { number: 8080 } } };
    const rules = [
      {
        host: `site-${i}.example.com`,
        http: { paths: [{ path: "/", pathType: "Prefix", backend }] },
      },
    ];
    const service = { clusterIP: "None", selector: { app: "streams" }, ports: [{ port: 8080 }] };
    const spec = { ingressClassName: i % 2 === 0 ? "traefik" : "nginx", rules };
    return [
      { apiVersion: "v1", kind: "Service", metadata, spec: service },
      { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata, spec },
    ];
  }).flat();
  for (let i = 0; i < items.length; i += 200) {
    const input = JSON.stringify({
      apiVersion: "v1",
      kind: "List",
      items: items.slice(i, i + 200),
    });
    await bench.kubectl("create -f -", { input });
  }
  for (const last of [1, 2]) await awaitSite(`site-${ingresses - last}.example.com`, 443);
  const address = bench.addressOf("lb");
  const open = [];
  try {
    for (let i = 0; i < connections; i++)
      open.push(
        await openEvents({ address, port: 443, host: `site-${i % ingresses}.example.com` }, 1800),
      );
    const restarts = await bench.kubectl(
      "-n kube-system get pods -l k8s-app=traefik -o jsonpath={..restartCount}",
    );
    if (restarts !== "0") throw new Failure("Traefik has restarted");
    return (
      Number(
        await bench.outputOf("w1", "awk '/VmHWM/ { print $2 }' /proc/$(pgrep -x traefik)/status"),
      ) / 1024
    );
  } finally {
    for (const answer of open) answer.destroy();
  }
}
