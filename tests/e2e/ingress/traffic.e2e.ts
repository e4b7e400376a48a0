// Real traffic through the virtual IP, on the cluster that `init` proposes: three machines with all roles, Cilium, the hardened profile and
// the firewall. A worker shows which tokens cert-manager leaves there.
import { createHash } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { parse } from "yaml";

import { ensure } from "../../../lab/build/recipe";
import { certManagerChart, certManagerVersion } from "../../../lab/build/recipes/certManager";
import { lines } from "../../../lab/output";
import { clusterStatus } from "../../../lab/pulumi";
import { reserved } from "../../../lab/stack";
import {
  ask,
  grpcStream,
  idleEvents,
  idleWebSocket,
  upload,
  type Site,
} from "../../support/streams";
import { visitsDuring } from "../support/applications/visitor";
import { hardened } from "../support/cluster/hardening";
import { eventually } from "../support/eventually";
import { runCommand } from "../support/faults/deadMachine";
import { maintain, whileHostsReboot } from "../support/faults/maintenance";
import { hostsOfClass, streamsManifest } from "../support/ingress/application";
import { startPebble } from "../support/ingress/pebble";
import { say, Stages } from "../support/life/stages";
import { LocalReader } from "../support/manual/localReader";
import { tasks } from "../support/manual/tasks";
import { read, save, type Edit } from "../support/suite/stackFile";
import { machines, three, threeMachines, virtualIp } from "../support/suite/threeMachines";
import {
  accountsOfPodsOn,
  expectDocumentedRights,
  expectNoSecretsFor,
  tokensOn,
} from "../support/trust/tokens";

const nodes = [...machines, "w1"];
const classes = [hostsOfClass("traefik"), hostsOfClass("nginx")];
const siteOf = (host: string): Site => ({ address: virtualIp, port: 443, host });
/** The worker plays the trusted proxy, and a control plane node the client that is neither that proxy nor this machine. */
const proxy = three.hostEntry("w1", 21);
const ingress = {
  nginxClass: "instead",
  maxConnections: 1000,
  trustedProxies: [proxy.address],
};

const reader = new LocalReader(three);
const passed = path.join(three.lab.directory, "passed-ingress.json");
// With kept hosts, a second run goes on after the stages that have passed.
if (process.env["KUBEADM_HA_KEEP"] !== "1") rmSync(passed, { force: true });
const stages = new Stages(passed, () =>
  three.kubectl("get pods,ingresses -A -o wide").catch(String),
);

function edit(change: Edit): void {
  const stack = read(three.lab.stackFile);
  change(stack);
  save(three.lab.stackFile, stack);
}

const set = (key: string, value: unknown): void =>
  edit(({ config }) => void (config[`kubeadm-ha:${key}`] = value));

/** Expects that no request to these hosts fails during some work, unless it was open within a second of a move of the virtual IP. */
async function undisturbed(what: string, hosts: readonly string[], work: () => Promise<unknown>) {
  const since = Date.now();
  const working = work();
  const visits = await Promise.all(
    hosts.map((host) => visitsDuring(virtualIp, host, () => working)),
  );
  const list = "journalctl -u keepalived -o short-unix | grep 'Entering MASTER' || true";
  const logged = await Promise.all(machines.map((host) => three.outputOf(host, list)));
  const moves = logged
    .flatMap((text) => text.split("\n"))
    .map((line) => parseFloat(line) * 1000)
    .filter((time) => time > since);
  const failures = hosts.flatMap((host, i) => {
    const failed = visits[i]!.filter(({ failure }) => failure !== undefined);
    const others = failed.filter(
      ({ begin, end }) => !moves.some((time) => begin - 1000 < time && time < end + 1000),
    );
    const atMoves = `${failed.length - others.length} more at ${moves.length} moves of the virtual IP`;
    say(`${what}, ${host}: ${others.length} of ${visits[i]!.length} failed, and ${atMoves}`);
    return others.map(
      ({ begin, failure }) => `${host} ${new Date(begin).toISOString()} ${failure}`,
    );
  });
  expect(failures).toEqual([]);
}

/** Asks from a host's own address. @returns the headers that the application has got. */
async function headersFrom(host: string, site: string, options: string): Promise<object> {
  const curl = `curl -fsS -m 10 --interface ${three.addressOf(host)} -H 'Host: ${site}' ${options}`;
  return JSON.parse(await three.outputOf(host, `${curl} http://${virtualIp}/`)).headers;
}

async function expectRealTraffic(): Promise<void> {
  const seconds = 300;
  const long = classes.flatMap(({ web, grpc }) => [
    upload(siteOf(web), seconds),
    grpcStream(siteOf(grpc), seconds),
    idleWebSocket(siteOf(web), seconds),
    idleEvents(siteOf(web), seconds),
  ]);
  await Promise.all([...long, sleep(5000).then(expectFairShares)]);
  const forged = "-H 'X-Forwarded-For: 192.0.2.7' -H 'X-Forwarded-Proto: https'";
  for (const { web } of classes) {
    expect(await headersFrom("w1", web, forged)).toMatchObject({
      "X-Forwarded-For": [`192.0.2.7, ${proxy.address}`],
      "X-Forwarded-Proto": ["https"],
    });
    const headers = {
      "x-forwarded-for": "192.0.2.7",
      "x-forwarded-proto": "https",
      "x-real-ip": "192.0.2.7",
    };
    const { seen } = await ask({ ...siteOf(web), port: 80, isPlain: true }, "/", headers);
    expect(seen.headers).toMatchObject({
      "X-Forwarded-For": [reserved.gateway],
      "X-Forwarded-Proto": ["http"],
      "X-Real-Ip": [reserved.gateway],
    });
  }
}

/** This machine asks for more connections than port 80 has, and stalls in the middle of each request. */
async function expectFairShares(): Promise<void> {
  const open = new Set<Socket>();
  const stall = (text: string): void => {
    const socket = connect(80, virtualIp).on("error", () => undefined);
    open.add(socket.on("close", () => open.delete(socket)).resume());
    socket.write(text);
  };
  try {
    stall("");
    await eventually(45, async () => expect(open.size).toBe(0));
    for (let i = 0; i < 1.2 * ingress.maxConnections; i++) {
      stall("GET / HTTP/1.1\r\n");
      await sleep(5);
    }
    await sleep(5000);
    say(`one address holds ${open.size} stalled connections`);
    expect(open.size).toBeLessThanOrEqual(ingress.maxConnections / 4);
    expect(open.size).toBeGreaterThan(ingress.maxConnections / 5);
    for (const { web } of classes) await headersFrom("cp2", web, "");
  } finally {
    for (const socket of open) socket.destroy();
  }
}

beforeAll(async () => {
  await reader.install();
  if (stages.has("the cluster serves both classes")) await reader.logIn();
});

// No other scenario expects Cilium, or the hardened profile.
afterAll(() => (process.env["KUBEADM_HA_KEEP"] === "1" ? undefined : three.removeHosts()));

stages.add("the cluster serves both classes", async () => {
  await stages.once("the machines", async () => {
    three.writeStackFile((stack) => {
      [threeMachines, hardened].forEach((change) => change(stack));
      Object.assign(stack.config, {
        "kubeadm-ha:workers": [proxy],
        "kubeadm-ha:network": { cni: { plugin: "cilium" } },
        "kubeadm-ha:firewall": { enabled: true },
        "kubeadm-ha:ingress": ingress,
      });
    });
    await three.freshHosts();
  });
  await three.pulumiUp();
  await reader.logIn();
  await three.kubectl("apply -f -", { input: streamsManifest });
  await three.kubectl("rollout status deployment/streams --timeout=100s");
  // Each node's Traefik learns of each Service by itself. Simultaneous connections reach all of them.
  for (const { web, grpc } of classes) {
    const visit = async (): Promise<void> => {
      expect((await ask(siteOf(web))).status).toBe(200);
      await grpcStream(siteOf(grpc), 2);
    };
    await eventually(30, () => Promise.all([...nodes, ...nodes].map(visit)));
  }
  const metrics = await (await fetch(`http://${three.addressOf("cp1")}:10081/metrics`)).text();
  expect(metrics).toContain("traefik_entrypoint_requests_total{");
});

stages.add("HAProxy carries long requests, and shares its connections", expectRealTraffic);

stages.add(
  "the page ends with a certificate that curl verifies, and that renews itself",
  async () => {
    const page = tasks.trustedCertificate();
    const site = "hello.example.com";
    const pebble = await startPebble(three, "w1", `${virtualIp} ${site}`, 150);
    const [addon] = parse(page.settings).config.addons;
    const built = (await ensure([certManagerChart], lines())).get(certManagerChart.name) ?? "";
    const file = path.join(built, `cert-manager-${certManagerVersion}.tgz`);
    const digest = `sha256:${createHash("sha256").update(readFileSync(file)).digest("hex")}`;
    const { version, values } = addon.chart;
    // The lab has no DNS for the application's name. The rest is what the page says of a company's ACME server.
    values.hostAliases = [{ ip: virtualIp, hostnames: [site] }];
    values.extraObjects[0] = values.extraObjects[0].replace(
      /( +)server: .*/,
      `$1server: ${pebble.url}\n$1caBundle: ${btoa(pebble.serverCertificate)}`,
    );
    set("addons", [{ ...addon, chart: { file, version, digest, values } }]);
    await three.pulumiUp();

    const [application = ""] =
      /^[^]*?(?=---\napiVersion: v1\nkind: PersistentVolumeClaim)/.exec(tasks.publish().manifest) ??
      [];
    await three.kubectl("apply -f -", { input: application });
    await three.kubectl("rollout status deployment/hello --timeout=100s");
    writeFileSync(path.join(reader.project, "pebble.crt"), `${pebble.root}\n`);
    const curl = `${page.curl} --noproxy '*' --cacert pebble.crt --resolve ${site}:443:${virtualIp}`;
    await reader.run(page.request, page.wait, page.ready);
    expect(await eventually(10, () => reader.run(curl))).toContain(
      `X-Real-Ip: ${reserved.gateway}`,
    );

    const plain = `curl -sS --noproxy '*' -w '%{redirect_url}' --resolve ${site}:80:${virtualIp} http://${site}`;
    expect(await reader.run(plain)).toContain(`https://${site}/`);

    const serial = (): Promise<string> =>
      reader.run(
        `openssl s_client -connect ${virtualIp}:443 -servername ${site} </dev/null 2>/dev/null | openssl x509 -noout -serial`,
      );
    const first = await serial();
    const tokens = new Set<string>();
    await undisturbed("a renewal", [site], async () => {
      await eventually(240, async () => {
        for (const account of await tokensOn(three, ["w1"])) tokens.add(account);
        expect(await serial()).not.toBe(first);
      });
      await sleep(3000);
    });
    await reader.run(curl);
    const accounts = [...tokens, ...(await accountsOfPodsOn(three, ["w1"]))];
    expect(accounts).not.toContainEqual(expect.stringMatching(/^cert-manager\//));
    await expectDocumentedRights(
      three,
      accounts.filter((account) => !account.includes("cilium")),
    );
    await expectNoSecretsFor(three, ["w1"]);

    // Without its ACME server, the next certificate expires.
    await three.outputOf("w1", "systemctl stop kha-pebble");
    await eventually(200, async () => {
      const { code, stdout } = await clusterStatus(three.lab);
      if (code !== 0) say(stdout);
      expect(stdout).toContain("the certificate in the Secret default/hello-tls expire");
      expect(code).toBe(0);
    });
    await three.kubectl("delete ingress,deployment hello");
  },
);

const webHosts = classes.map(({ web }) => web);

stages.add(
  "plan --live names what differs, and a bad argument stops at the first node",
  async () => {
    const annotation = "nginx.ingress.kubernetes.io/proxy-body-size";
    await three.kubectl(`annotate ingress nginx.example.com --overwrite ${annotation}=8m`);
    set("ingress", { ...ingress, extraArgs: { "accesslog.colour": "green" } });
    const { stdout } = await runCommand(three, ["plan", "--live"]);
    expect(stdout).toContain(`default/nginx.example.com differs: ${annotation} sets no limit`);
    await undisturbed("a bad argument, and its correction", webHosts, async () => {
      expect(await three.failingUp()).toMatch(/Traefik does not start on \w+ [^]*colour/);
      const page = tasks.accessLogs();
      set("ingress", { ...ingress, ...parse(page.settings).config.ingress });
      await three.pulumiUp();
      await eventually(10, async () =>
        expect(await reader.run(page.logs)).toContain('"RequestHost":"nginx.example.com"'),
      );
    });
  },
);

stages.add("no request of either class fails while all machines reboot", async () => {
  await Promise.all(nodes.map((host) => three.outputOf(host, "touch /run/reboot-required")));
  await undisturbed("the maintenance", webHosts, () =>
    whileHostsReboot(three, () => maintain(three, [])),
  );
});

stages.add("nginx carries long requests, and shares its connections", async () => {
  edit(({ config }) => void (config["kubeadm-ha:loadBalancer"].kind = "nginx"));
  await three.pulumiUp();
  await expectRealTraffic();
});
