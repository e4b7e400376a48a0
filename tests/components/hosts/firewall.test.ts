import { execFileSync } from "node:child_process";

import { firewallAdvice } from "../../../components/render/hosts/firewallAdvice";
import { firewallRules } from "../../../components/render/hosts/firewallRules";
import { validate } from "../../../config/checks/validate";
import { testGoldens } from "../../support/golden";
import { beginRun, edited } from "../../support/plans";
import { plan, standardInput } from "../../support/product";
import { up } from "../../support/runs";
import { specOf } from "../../support/spec";
import { agent, dualStack, hostKey, hosts, stackFile } from "../../support/stackFile";

jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: () => Promise.resolve(),
}));

const newMachine = { address: "192.168.1.150", ssh: { hostKey: hostKey("new") } };

const mockDown = new Set<string>();
jest.mock("../../../components/engine/silentHosts", () => ({
  silentHosts: ({ logins }) =>
    Promise.resolve(new Set([...logins.keys()].filter((name) => mockDown.has(name)))),
}));
afterEach(() => mockDown.clear());

// An error of the program rejects all of the cluster's outputs, which Jest would report. So the check's error is kept here.
const mockErrors: Error[] = [];
jest.mock("../../../components/resources/hosts/firewallCheck", () => ({
  checkFirewall: (machines) =>
    jest
      .requireActual("../../../components/resources/hosts/firewallCheck")
      .checkFirewall(machines)
      .catch((error) => (mockErrors.push(error), [])),
}));
afterEach(() => expect(mockErrors.splice(0)).toEqual([]));

const small = { controlPlanes: 1, workers: 2 };
const guarded = stackFile(small, { ...agent, firewall: { enabled: true } });
const unguarded = { ...guarded, firewall: { enabled: false } };
const withWorkers = (count, base = guarded) => ({ ...base, workers: hosts("w", count, 100) });
const linesOf = async (state, file) =>
  (await beginRun(state, file)).plan.actions.filter(({ text }) => text.includes("firewall"));

const restore = { from: "latest", reason: "test" };

const limits = {
  trustedNetworks: ["10.1.0.0/16"],
  apiFrom: ["10.8.0.0/16", "2001:db8:8::/48"],
  nodePortsFrom: ["10.9.0.1"],
};
testGoldens("firewall", {
  "control-plane.nft": () => firewallRules("control-plane", specOf(guarded), 22),
  "load-balancer.nft": () =>
    firewallRules("load-balancer", specOf({ ...guarded, ingress: {} }), 22),
  "limits.nft": () => firewallRules("control-plane", specOf({ ...guarded, firewall: limits }), 22),
});

describe("a cluster with the firewall", () => {
  let created;
  beforeAll(async () => {
    jest.spyOn(console, "warn").mockImplementation();
    created = await up({}, guarded);
  }, 120_000);

  it("has it on each host before the host's keys, and the next run leaves it alone", async () => {
    expect(created.edges("cp1-certificates")).toContain("cp1-firewall");
    expect(created.edges("lb1-configure")).toContain("lb1-firewall");
    const { ran } = await up(created.state, guarded);
    expect(ran.filter((name) => /firewall|dismiss|preflight/.test(name))).toEqual([]);
  });

  it("admits a new host everywhere before that host is prepared", async () => {
    const run = await up(created.state, withWorkers(3));
    const others = ["cp1", "lb1", "w1", "w2"];
    expect(run.edges("w3-prepare")).toEqual(
      expect.arrayContaining(others.map((host) => `${host}-firewall`)),
    );
    expect(run.ran.filter((name) => name.startsWith("w1-")).sort()).toEqual([
      "w1-dismiss-hosts",
      "w1-firewall",
      "w1-preflight",
    ]);
    expect(await linesOf(created.state, withWorkers(3))).toMatchObject([
      {
        text: "change the firewall of lb1, cp1, w1 and w2: admit 192.168.1.103",
        needsApproval: [],
      },
    ]);
  });

  it("does the same for a host that has another address", async () => {
    const moved = edited(guarded, (file) => Object.assign(file.workers[0], newMachine));
    expect((await up(created.state, moved)).edges("w1-prepare")).toContain("w2-firewall");
  });

  it("dismisses a removed host after the cluster is verified without it, and once only", async () => {
    const run = await up(created.state, withWorkers(1));
    expect(run.edges("w1-dismiss-hosts")).toContain("verify");
    expect(standardInput(run.command("w1-dismiss-hosts")).parameters).toMatchObject({
      HOSTS: "192.168.1.101 192.168.1.11 192.168.1.21",
      DISMISS: "yes",
    });
    expect((await up(run.state, withWorkers(1))).ran).toEqual([]);
  });

  it.each([true, false])(
    "lets a host that is replaced admit its successor, with enabled: %s",
    async (enabled) => {
      const file = edited({ ...withWorkers(3), firewall: { enabled } }, ({ workers }) =>
        workers.splice(1, 1),
      );
      const run = await up(created.state, file);
      expect(run.edges("w3-prepare")).toContain("w2-admit-hosts");
      expect(standardInput(run.command("w2-admit-hosts")).parameters).toMatchObject({
        HOST_NAME: "w2",
        HOSTS: expect.stringContaining("192.168.1.103"),
      });
    },
  );

  it("lets a new host admit the host that it replaces, but not after the dismissal", async () => {
    const file = edited(withWorkers(3), ({ workers }) => workers.splice(1, 1));
    const run = await up(created.state, file);
    const admissions = run.ran.filter((name) => name.endsWith("-admit-hosts"));
    expect(admissions.sort()).toEqual(["w2-admit-hosts", "w3-admit-hosts"]);
    expect(standardInput(run.command("w3-admit-hosts")).parameters["HOSTS"]).toContain(".102");
    // The teardown has failed, so the state still has w2.
    expect((await up({ ...created.state, ...run.state }, file)).ran).toEqual([]);
  });

  it("dismisses a host that only a failed run has admitted", async () => {
    const failed = await up(created.state, withWorkers(3), "w3-join");
    expect((await up(failed.state, guarded)).ran).toContain("w1-dismiss-hosts");
  });

  it("warns of a host in maintenance that misses a new host", async () => {
    const file = edited(withWorkers(3), ({ workers }) => (workers[0].maintenance = true));
    expect((await beginRun(created.state, file)).plan.warnings).toContainEqual({
      problem: "the firewall of w1 drops the packets of the new hosts until the maintenance ends",
      fix: expect.stringContaining("trustedNetworks"),
    });
  });

  describe("and a host that is down", () => {
    const replaced = edited(withWorkers(3), ({ workers }) => (workers[1].gone = true));
    const stepsOf = (host, { ran }) => ran.filter((name) => name.startsWith(`${host}-`)).sort();

    it("replaces another host, says so, and lets the first catch up when it is back", async () => {
      const warn = jest.spyOn(console, "warn").mockClear();
      mockDown.add("w1");
      const run = await up(created.state, replaced);
      expect(run.ran).toEqual(expect.arrayContaining(["w3-join", "cp1-firewall", "verify"]));
      expect(stepsOf("w1", run)).toEqual([]);
      expect(String(warn.mock.calls)).toMatch(/w1 does not answer.*\n.*when w1 is back/);

      const stillDown = await up(run.state, replaced);
      expect(stillDown.ran).toEqual([]);

      mockDown.clear();
      expect(await linesOf(stillDown.state, replaced)).toMatchObject([
        {
          text: "change the firewall of w1: admit 192.168.1.103, and stop admitting 192.168.1.102",
        },
      ]);
      const back = await up(stillDown.state, replaced);
      expect(back.ran.toSorted()).toEqual(["w1-dismiss-hosts", "w1-firewall", "w1-preflight"]);
      expect((await up(back.state, replaced)).ran).toEqual([]);
    });

    it("takes back a run that has failed at that host", async () => {
      const failed = await up(created.state, withWorkers(3), "w1-firewall");
      mockDown.add("w1");
      expect(stepsOf("w1", await up(failed.state, guarded))).toEqual([]);
    });

    it("goes on if the run that brought the firewall has not ended", async () => {
      const state = { ...created.state };
      delete state["w1-dismiss-hosts"];
      mockDown.add("w1");
      expect(stepsOf("w1", await up(state, replaced))).toEqual([]);
    });

    it("does not wait for that host to admit its own successor", async () => {
      mockDown.add("w2");
      const file = edited(withWorkers(3), ({ workers }) => workers.splice(1, 1));
      expect(stepsOf("w2", await up(created.state, file))).toEqual([]);
    });

    it("does not leave that host out of new rules", async () => {
      mockDown.add("w1");
      const run = await up(created.state, { ...guarded, firewall: { nodePortsFrom: [] } });
      expect(run.ran).toContain("w1-firewall");
    });
  });

  it("admits a new worker on the other workers before it is prepared, also in a restore", async () => {
    const run = await up(created.state, { ...withWorkers(3), restore });
    expect(run.edges("w3-prepare")).toEqual(expect.arrayContaining(["w1-firewall", "w2-firewall"]));
    expect(run.waitsFor("restore").filter((name) => name.startsWith("w"))).toEqual([]);
  });

  it("loses it in each host's preparation, before a new host joins", async () => {
    const file = withWorkers(3, { ...guarded, firewall: { enabled: false } });
    const run = await up(created.state, file);
    expect(run.ran).toEqual(expect.arrayContaining(["lb1-prepare", "cp1-prepare", "w1-prepare"]));
    expect(standardInput(run.command("cp1-prepare")).parameters["HAS_FIREWALL"]).toBeUndefined();
    expect(run.edges("w3-prepare")).toContain("w2-prepare");
    expect(await linesOf(created.state, file)).toMatchObject([
      { text: expect.stringContaining("remove it, which opens the inner ports") },
    ]);
  });
});

it("a running cluster gets the firewall without a restart, and a pipeline asks for an approval", async () => {
  const { state } = await up({}, unguarded);
  expect((await beginRun(state, guarded)).plan.actions).toMatchObject([
    {
      text: "change the firewall of lb1, cp1, w1 and w2: close the inner ports to all but the cluster's hosts and pods, and drop what strangers route to pods and Services",
      restarts: [],
      needsApproval: ["interrupts"],
    },
  ]);
});

describe("before a running cluster gets the firewall", () => {
  let state;
  beforeAll(async () => ({ state } = await up({}, unguarded)), 120_000);
  const members = "node cp1 192.168.1.21\nnode w1 192.168.1.101 10.9.9.9\n";
  async function errorWith(nodes: string, file: any = guarded, from = state) {
    await plan(file, { state: from, printed: { "cp1-firewall-check": members + nodes } });
    return mockErrors.pop()?.message;
  }

  it("all hosts wait for a list of the Nodes, which each attempt asks for until a host has the rules", async () => {
    const failed = await up(state, guarded, "lb1-prepare");
    for (const host of ["lb1", "cp1", "w1"])
      expect(failed.waitsFor(`${host}-firewall`)).toContain("cp1-firewall-check");
    const second = await up(failed.state, guarded);
    expect(second.ran).toContain("cp1-firewall-check");
    const third = await up(second.state, guarded);
    expect(third.ran).toEqual([]);
    expect(third.state).toHaveProperty("cp1-firewall-check");
  });

  it("the run stops for a Node outside of the stack file, and for one with another address", async () => {
    const nodes = "node w2 10.0.0.2 192.168.1.102\nnode by-hand 192.168.1.200\n";
    expect(await errorWith(nodes)).toMatch(
      /the Nodes w2 \(10.0.0.2\) and by-hand \(192.168.1.200\).*\n.*firewall.trustedNetworks/,
    );
  });

  it("IPv6 only counts with dual stack, in any spelling", async () => {
    const nodes = (address) => `node w2 192.168.1.102 ${encodeURIComponent(address)}\n`;
    expect(await errorWith(nodes("2001:db8::999"))).toBeUndefined();
    const dual = (await up({}, dualStack(unguarded))).state;
    expect(await errorWith(nodes("2001:DB8:0::102"), dualStack(guarded), dual)).toBeUndefined();
    expect(await errorWith(nodes("2001:db8::999"), dualStack(guarded), dual)).toContain(
      "the Node w2 (2001:db8::999)",
    );
  });

  it.each([
    [
      "a trusted Node",
      "node by-hand 10.1.0.7",
      (file) => (file.firewall.trustedNetworks = ["10.1.0.0/16"]),
    ],
    ["a host that is gone", "node w2 192.168.1.102", (file) => (file.workers[1].gone = true)],
    [
      "a host in maintenance",
      "node w2 192.168.1.102",
      (file) => (file.workers[1].maintenance = true),
    ],
    [
      "a replaced host",
      "node w2 192.168.1.102",
      (file) => Object.assign(file.workers[1], newMachine),
    ],
    ["a kubelet's own text", "node w2 %24%28reboot%29", () => undefined],
  ])("%s does not stop the run", async (_, node, edit) => {
    expect(await errorWith(`${node}\n`, edited(guarded, edit))).toBeUndefined();
  });

  it("a control plane node that stays is asked", async () => {
    const three = stackFile(
      { controlPlanes: 3, workers: 0 },
      { ...agent, firewall: { enabled: false } },
    );
    const file = edited({ ...three, firewall: {} }, (f) => (f.controlPlanes[0].generation = 2));
    const { ran } = await up((await up({}, three)).state, file);
    expect(ran.filter((name) => name.endsWith("firewall-check"))).toEqual(["cp2-firewall-check"]);
  });

  it("a restore does not need the API, and warns", async () => {
    const file = { ...guarded, restore };
    expect((await up(state, file)).ran).not.toContain("cp1-firewall-check");
    expect((await beginRun(state, file)).plan.warnings).toContainEqual({
      problem: expect.stringContaining("Nodes outside of the stack file"),
      fix: expect.stringContaining("trustedNetworks"),
    });
  });
});

it("a host that leaves in the run that brings the firewall is admitted until the end", async () => {
  const { state } = await up({}, dualStack(unguarded));
  const file = dualStack(withWorkers(1));
  const run = await up(state, file);
  const hostsOf = (step) => standardInput(run.command(step)).parameters["HOSTS"];
  expect(run.edges("w1-firewall")).toContain("w1-admit-hosts");
  expect(hostsOf("w1-admit-hosts")).toBe(
    `${hostsOf("w1-dismiss-hosts")} 192.168.1.102 2001:db8::102`,
  );
  expect((await up(run.state, file)).ran).toEqual([]);
});

it("a new host in a trusted network runs no step on the other workers", async () => {
  const trusting = { ...guarded, firewall: { trustedNetworks: ["192.168.1.0/24", "fd00::/8"] } };
  const { ran } = await up((await up({}, trusting)).state, withWorkers(3, trusting));
  expect(ran).toContain("w3-firewall");
  expect(ran.filter((name) => /^(w[12]|lb1)-/.test(name))).toEqual([]);
});

it.each([
  [{ firewall: { apiFrom: ["10.0.0.1/8"] } }, "firewall.apiFrom[0]"],
  [
    { firewall: { trustedNetworks: ["10.0.0.0/8 }; flush ruleset"] } },
    "firewall.trustedNetworks[0]",
  ],
  [
    {
      firewall: { nodePortsFrom: [] },
      network: { cni: { plugin: "cilium", replaceKubeProxy: true } },
    },
    "firewall.nodePortsFrom",
  ],
])("validation refuses %j", (settings, path) => {
  expect(validate({ ...guarded, ...settings })).toMatchObject({ ok: false, problems: [{ path }] });
});

describe("the advice for a host's own firewall", () => {
  const withoutOurs = withWorkers(1, unguarded);
  const advice = (kind, role, file = withoutOurs) =>
    firewallAdvice({ name: "cp1", role, printed: `sftp yes\nfirewall ${kind}\n` }, specOf(file));

  /** Runs the advised line with programs that only print their arguments. */
  function calls(...args) {
    const line = /not so yet: (.*) \(kubeadm-ha/.exec(advice(...args))?.[1] ?? "false";
    const programs = ["ufw", "firewall-cmd", "sed"].map((name) => `${name}() { echo "$*"; }`);
    const script = [...programs, line].join("\n");
    return execFileSync("bash", ["-ec", script], { encoding: "utf8" }).trim().split("\n");
  }

  it("opens ufw's inner ports to the other hosts alone", () => {
    const inner = ["2379 proto tcp", "2380 proto tcp", "10250 proto tcp", "8472 proto udp"];
    expect(calls("ufw", "control-plane")).toEqual([
      "allow 6443/tcp",
      ...["192.168.1.11", "192.168.1.101"].flatMap((from) =>
        inner.map((port) => `allow from ${from} to any port ${port}`),
      ),
      "allow from 10.244.0.0/16",
      "route allow from 10.244.0.0/16",
      "route allow to 10.244.0.0/16",
    ]);
  });

  it("first exempts the SSH client from `ufw limit`, unless its address is other text", () => {
    const limited = "ufw\nssh-limit 10.1.1.5 2222";
    expect(advice(limited, "worker")).toContain("`ufw limit` refuses");
    expect(calls(limited, "worker")[0]).toBe(
      "prepend allow from 10.1.1.5 to any port 2222 proto tcp",
    );
    expect(advice("ufw\nssh-limit $(id) 22", "worker")).toBe(advice("ufw", "worker"));
  });

  it("leaves the limits to our firewall if the stack has it", () => {
    expect(calls("ufw", "worker", guarded).slice(0, 2)).toEqual([
      "allow 10250/tcp",
      "allow 8472/udp",
    ]);
  });

  it("lets VRRP in with a rule that ufw 0.36.1 takes, and that is never there twice", () => {
    const [, offers, edit, reload] = calls(
      "ufw",
      "load-balancer",
      stackFile({ balancers: 2, virtualIp: true }),
    );
    const rule = "-A ufw-before-input -p 112 -j ACCEPT";
    expect(edit).toBe(`-i -e /^${rule}/d -e /^:ufw-not-local /a ${rule} /etc/ufw/before.rules`);
    expect(reload).toBe("reload");
    expect(offers).toBe("allow 8405/udp");
  });

  it("gives firewalld a rule for each family", () => {
    const file = dualStack(withoutOurs);
    expect(calls("firewalld", "control-plane", file)).toEqual(
      expect.arrayContaining([
        "--permanent --add-port=6443/tcp",
        "--permanent --add-rich-rule=rule family=ipv4 source address=192.168.1.101 port port=2379 protocol=tcp accept",
        "--permanent --add-rich-rule=rule family=ipv6 source address=2001:db8::101 port port=8472 protocol=udp accept",
        "--permanent --zone=trusted --add-source=fd00:244::/56",
        "--reload",
      ]),
    );
  });

  it("says it in words for other rules, and nothing without a firewall", () => {
    expect(advice("rules", "control-plane")).toContain(
      "accept 6443/tcp; accept 2379/tcp 2380/tcp 10250/tcp 8472/udp from 192.168.1.11 192.168.1.101; forward what comes",
    );
    expect(advice("toString", "worker")).toBeUndefined();
  });
});
