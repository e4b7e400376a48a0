import { standardInputStep, installedStep } from "../../../components/programs/stepCommand";
import { ecdsaKey, entriesOf, issue } from "../../support/companyPki";
import { changeOf, firstKeys } from "../../support/keyStates";
import { edited, stateAfter } from "../../support/plans";
import { plan, type Plan } from "../../support/product";
import type { Registration } from "../../support/registrations";
import { agent, hosts, stackFile } from "../../support/stackFile";
import { keepalived, withPods } from "../../support/staticPods";
import { documentedSudoCommands, documentedSudoersRule } from "../../support/sudoersRule";

/** Together, these have every kind of host in every topology. */
const shapes = [{}, { etcd: 3, kind: "nginx" }, { balancers: 2, virtualIp: true }] as const;
/** These have steps of their own. */
const more = {
  restore: { from: "latest", reason: "all lost" },
  monitoring: { scrapers: ["192.168.1.40"] },
  firewall: {},
  metricsServer: true,
  profile: "hardened" as const,
  failover: "fast" as const,
};
/** The keys of a cluster that is taken over, except that of its etcd's CA. */
const pki = {
  ...{ ...entriesOf("ca", issue("/CN=ca")), ...entriesOf("front-proxy-ca", issue("/CN=proxy")) },
  "sa.key": ecdsaKey(),
};
/** What the commands in cli/ run, beside steps that Pulumi runs, too. */
const ofCommands = [
  ...(["backup", "list-backups", "keep-stack", "rehearse-restore"] as const),
  ...(["plan-maintenance", "begin-maintenance", "verify-host", "end-maintenance"] as const),
  ...(["observe", "probe", "drift", "begin-drill", "guard-existing-etcd"] as const),
  ...(["issue-kubeconfig", "list-etcd-members", "watch-drill", "out-of-service"] as const),
  "volume-claims",
] as const;

/** The commands that a Command runs with sudo, without sudo's options; a preflight does so on standard input. */
function commandsOf({ inputs }: Registration): string[] {
  const texts = [inputs["create"], inputs["delete"], inputs["stdin"]].map(String);
  const found = texts.flatMap((text) => [
    ...text.matchAll(/sudo -n (timeout -k \d+ \d+ [a-z/ -]+)/g),
  ]);
  return found.map(([, command = "nothing"]) => `/usr/bin/${command}`);
}

it("the documented sudo rule allows exactly the commands that the product runs", async () => {
  const plans: Plan[] = [];
  for (const shape of shapes) plans.push(await plan(stackFile(shape, { ...agent, ...more })));
  const adopting = stackFile({ etcd: 3 }, { ...agent, adopt: { clusterId: "00000000000000c1" } });
  plans.push(await plan(adopting, { secrets: { pki: JSON.stringify(pki) } }));
  const extended = JSON.stringify(changeOf(firstKeys, { extensions: 1 }).next);
  const withKeys = stackFile({}, { ...agent, keys: { extensions: 1 } });
  plans.push(await plan(withKeys, { state: { id: {}, pki: { keys: extended } } }));
  const formerLoadBalancer = { kind: "existing", endpoint: "old.example.com" } as const;
  plans.push(await plan(stackFile({}, { ...agent, formerLoadBalancer })));
  const pods = withPods([keepalived()]);
  const replaced = edited(pods, (file) => (file.controlPlanes[0] = hosts("cp", 4, 20)[3]));
  plans.push(await plan(replaced, { state: await stateAfter(pods) }));
  const state = await stateAfter(stackFile({}, { ...agent, kubernetes: { version: "1.36.4" } }));
  plans.push(await plan(stackFile({}, agent), { state }));
  const moved = stackFile({}, { ...agent, ingress: {}, pools: [{ name: "edge" }] });
  const inPool = edited(moved, (file) => (file.ingress.pool = file.workers[0].pool = "edge"));
  plans.push(await plan(inPool, { state: await stateAfter(moved) }));
  const commands = [
    ...plans.flatMap((one) => [...one.commands.values()].flatMap(commandsOf)),
    ...ofCommands.map((step) => installedStep(step, "admin").replace("sudo -n ", "/usr/bin/")),
    standardInputStep("volume-directories", "admin").replace("sudo -n ", "/usr/bin/"),
  ];
  expect([...documentedSudoCommands()].sort()).toEqual([...new Set(commands)].sort());
});

it("the rule allows one user to run them, and only as root", () => {
  const [last, ...rest] = documentedSudoersRule().trim().split("\n").reverse();
  expect(last).toBe("admin ALL=(root) NOPASSWD: KUBEADM_HA");
  expect(rest.filter((line) => /ALL|\*/.test(line))).toEqual([]);
});
