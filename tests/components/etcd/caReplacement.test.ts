import { shortName } from "../../../lab/resourceNames";
import { ecdsaKey, entriesOf, issue } from "../../support/companyPki";
import { standardInput } from "../../support/product";
import { runProgram } from "../../support/program";
import type { Registration } from "../../support/registrations";
import { agent, stackFile } from "../../support/stackFile";

const pki = {
  ...{ ...entriesOf("ca", issue("/CN=ca")), ...entriesOf("front-proxy-ca", issue("/CN=proxy")) },
  "sa.key": ecdsaKey(),
};
const adopt = { clusterId: "00000000000000c1" };
const settings = { ...stackFile({ etcd: 3, controlPlanes: 2, workers: 1 }, agent), pki };
const hosts = ["etcd1", "etcd2", "etcd3", "cp1", "cp2"];
const rounds = ["trust-etcd-ca", "reissued-certificates", "drop-etcd-ca"];
const steps = rounds.flatMap((round) => hosts.map((host) => `${host}-${round}`));

const named = (all: readonly Registration[], name: string): Registration =>
  all.find((one) => one.name === `cluster-${name}`)!;
const stepsIn = (all: readonly Registration[]): string[] =>
  all
    .filter(({ type }) => type === "command:remote:Command")
    .map(({ name }) => shortName(name))
    .filter((name) => rounds.some((round) => name.endsWith(round)))
    .sort();

let first: readonly Registration[];
beforeAll(async () => (first = await runProgram(() => ({ ...settings, adopt }))));

it("runs three rounds in turn, before any host gets the stack's certificates", () => {
  expect(stepsIn(first)).toEqual(steps.toSorted());
  for (const [i, step] of steps.slice(1).entries()) {
    expect(named(first, step).dependencies).toContain(named(first, steps[i]!).urn);
  }
  for (const host of hosts) {
    const firewall = named(first, `${host}-firewall`);
    expect(firewall.dependencies).toContain(named(first, `${host}-watch-roster`).urn);
    expect(named(first, steps[0]!).dependencies).toContain(firewall.urn);
    expect(named(first, `${host}-certificates`).dependencies).toContain(
      named(first, "cp2-drop-etcd-ca").urn,
    );
  }
});

it("installs the certificates that the ordinary steps want", () => {
  const of = (name: string) => standardInput(named(first, name)).parameters;
  for (const name of ["SERVER_KEY", "PEER_CERTIFICATE", "CLIENT_KEY", "ETCD_CA_CERTIFICATE"]) {
    expect(of("etcd2-reissued-certificates")[name]).toBe(of("etcd2-certificates")[name]);
  }
  expect(of("cp1-reissued-certificates")["CLIENT_KEY"]).toBe(
    of("cp1-certificates")["ETCD_CLIENT_KEY"],
  );
});

it("has no step in a new cluster, nor with the key of etcd's CA", async () => {
  expect(stepsIn(await runProgram(() => settings))).toEqual([]);
  const all = { ...pki, ...entriesOf("etcd/ca", issue("/CN=etcd")) };
  expect(stepsIn(await runProgram(() => ({ ...settings, adopt, pki: all })))).toEqual([]);
});

describe("without the section adopt", () => {
  const later = (inState: readonly string[]) =>
    runProgram(() => settings, {
      inState: ["id", ...inState].map((name) => `cluster-${name}`),
      outputsInState: { "cluster-id": named(first, "id").inputs },
    });

  it("finishes a replacement that was interrupted", async () => {
    expect(stepsIn(await later(steps.slice(0, 2)))).toEqual(steps.toSorted());
  });

  it("keeps the finished steps as they are, and adds none for a new host", async () => {
    const done = steps.filter((step) => !step.startsWith("cp2-"));
    const all = await later([...done, "etcd-check-members"]);
    expect(stepsIn(all)).toEqual(done.toSorted());
    for (const step of done) expect(named(all, step).options.ignoreChanges).toEqual(["stdin"]);
  });
});
