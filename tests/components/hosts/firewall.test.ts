import { execFileSync } from "node:child_process";

import { firewallAdvice } from "../../../components/render/hosts/firewallAdvice";
import { firewallRules } from "../../../components/render/hosts/firewallRules";
import { validate } from "../../../config/checks/validate";
import { testGoldens } from "../../support/golden";
import { beginRun, edited } from "../../support/plans";
import { standardInput } from "../../support/product";
import { up } from "../../support/runs";
import { specOf } from "../../support/spec";
import { agent, dualStack, hosts, stackFile } from "../../support/stackFile";

jest.mock("../../../components/engine/firstContact", () => ({
  ...jest.requireActual("../../../components/engine/firstContact"),
  untilItAnswers: () => Promise.resolve(),
}));

const small = { controlPlanes: 1, workers: 2 };
const guarded = stackFile(small, { ...agent, firewall: { enabled: true } });
const withWorkers = (count, base = guarded) => ({ ...base, workers: hosts("w", count, 100) });
const linesOf = async (state, file) =>
  (await beginRun(state, file)).plan.actions.filter(({ text }) => text.includes("firewall"));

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
    const moved = edited(guarded, (file) => (file.workers[0].address = "192.168.1.150"));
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

  it("takes new rules after a removal has failed", async () => {
    const failed = await up(created.state, withWorkers(1), "reconcile-members");
    const limited = { ...withWorkers(1), firewall: { apiFrom: [] } };
    expect((await beginRun(failed.state, limited)).plan.refusals).toEqual([]);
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
  const { state } = await up({}, stackFile(small, agent));
  expect((await beginRun(state, guarded)).plan.actions).toMatchObject([
    {
      text: "change the firewall of lb1, cp1, w1 and w2: close the inner ports to all but the cluster's hosts and pods",
      restarts: [],
      needsApproval: ["interrupts"],
    },
  ]);
});

it("the firewall does not come in a run that removes a host, unless that host is trusted", async () => {
  const { state } = await up({}, stackFile(small, agent));
  expect((await beginRun(state, withWorkers(1))).plan.refusals).toMatchObject([
    { problem: "the new firewall would cut w2 off before the run has removed it" },
  ]);
  const trusting = { ...guarded, firewall: { trustedNetworks: ["192.168.1.0/24"] } };
  expect((await beginRun(state, withWorkers(1, trusting))).plan.refusals).toEqual([]);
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
  const advice = (kind, role, file = stackFile({ controlPlanes: 1, workers: 1 })) =>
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

  it("leaves the limits to our firewall if the stack has it", () => {
    expect(calls("ufw", "worker", guarded).slice(0, 2)).toEqual([
      "allow 10250/tcp",
      "allow 8472/udp",
    ]);
  });

  it("lets VRRP in with a rule that ufw 0.36.1 takes, and that is never there twice", () => {
    const [, edit, reload] = calls(
      "ufw",
      "load-balancer",
      stackFile({ balancers: 2, virtualIp: true }),
    );
    const rule = "-A ufw-before-input -p 112 -j ACCEPT";
    expect(edit).toBe(`-i -e /^${rule}/d -e /^:ufw-not-local /a ${rule} /etc/ufw/before.rules`);
    expect(reload).toBe("reload");
  });

  it("gives firewalld a rule for each family", () => {
    const file = dualStack(stackFile({ controlPlanes: 1, workers: 1 }));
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
