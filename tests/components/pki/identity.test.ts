import { join } from "node:path";

import { haproxyTrustedCaFile } from "../../../components/render/loadBalancer/haproxy";
import { checkedGivenKeys } from "../../../components/resources/pki/identity";
import { configOfArgs } from "../../../library/configOfArgs";
import { ecdsaKey, entriesOf, issue, openssl } from "../../support/companyPki";
import { formerState } from "../../support/formerState";
import { standardInput } from "../../support/product";
import { late, runProgram } from "../../support/program";
import { registrations, type Registration } from "../../support/registrations";
import { hostKey } from "../../support/stackFile";

const root = issue("/CN=root");
const ca = issue("/CN=ca", { by: root });
const etcdCa = issue("/CN=etcd", { by: root });
const saKey = ecdsaKey();
const pki = {
  ...entriesOf("ca", { ...ca, certificate: ca.certificate + root.certificate }),
  ...entriesOf("etcd/ca", etcdCa),
  "sa.key": saKey,
};

const host = (name: string, last: number) => ({
  name,
  address: `192.168.1.${last}`,
  ssh: { hostKey: hostKey(name) },
});
const settings = {
  kubernetes: { version: "1.37.2" },
  ssh: { user: "admin", agent: true },
  loadBalancer: { kind: "haproxy", hosts: [host("lb", 2)] },
  etcd: {
    topology: "external",
    allowSingle: true,
    checksumsFile: join(__dirname, "../../support/etcd-SHA256SUMS"),
    hosts: [host("etcd1", 3)],
  },
  controlPlanes: [host("cp1", 4)],
};

type State = Readonly<Record<string, object>>;
const run = (given: () => unknown, outputsInState: State = {}, preview = false) =>
  runProgram(() => ({ ...settings, pki: given() }), {
    ...{ outputsInState, preview },
    inState: Object.keys(outputsInState),
  });
const named = (all: readonly Registration[], name: string): Registration[] =>
  all.filter((one) => one.name === `cluster-${name}`);
const parameters = (all: readonly Registration[], name: string) =>
  standardInput(named(all, name)[0]!).parameters;

/** A preview up to the comparison. A whole program that fails would leave its outputs rejected. */
function compare(given: () => unknown, outputsInState: State) {
  const program = async () => {
    const former = await formerState();
    const config = await configOfArgs("cluster", { ...settings, pki: given() } as any);
    return checkedGivenKeys(former, config.pki);
  };
  const inState = Object.keys(outputsInState);
  return registrations(program, () => ({}), {
    project: "site",
    stack: "test",
    preview: true,
    inState,
    outputsInState,
  });
}

let created: readonly Registration[];
let state: State;
beforeAll(async () => {
  created = await run(() => pki);
  state = { "cluster-id": named(created, "id")[0]!.inputs, "cluster-front-proxy-ca": {} };
});

it("generates only what is not given, and gives hosts no chain", () => {
  const counts = ["ca", "front-proxy-ca", "etcd-ca", "service-account"].map(
    (name) => named(created, name).length,
  );
  expect(counts).toEqual([0, 2, 0, 0]);
  expect(parameters(created, "cp1-certificates")).toMatchObject({
    CA_CERTIFICATE: ca.certificate,
    CA_KEY: openssl("ec", ca.key),
    ETCD_CA_CERTIFICATE: etcdCa.certificate,
    ETCD_CA_KEY: "",
    SERVICE_ACCOUNT_PUBLIC_KEY: openssl("pkey -pubout", saKey),
  });
  expect(named(created, "etcd-etcd1-peer").at(-1)?.inputs["caCertPem"]).toBe(etcdCa.certificate);
  expect(parameters(created, "lb-configure")["BALANCER_CONFIG"]).toContain(haproxyTrustedCaFile);
});

it("has the keys only in secret inputs", () => {
  const plain = created.flatMap(({ inputs, secretInputs }) =>
    Object.entries(inputs).filter(([key]) => !secretInputs.includes(key)),
  );
  expect(JSON.stringify(plain)).not.toContain("BEGIN EC PRIVATE KEY");
});

it("takes the same keys in other forms for no change", async () => {
  const same = { ...pki, "ca.crt": ca.certificate, "sa.key": openssl("pkey", saKey) };
  const again = await run(() => same, state);
  for (const name of ["id", "cp1-certificates"]) {
    expect(named(again, name)[0]?.inputs).toEqual(named(created, name)[0]?.inputs);
  }
});

it.each([
  ['pki["sa.key"]: is not the key', { ...pki, "sa.key": ecdsaKey() }],
  ['pki["ca.key"]: is not the key', { ...pki, ...entriesOf("ca", issue("/CN=ca")) }],
  ['pki["etcd/ca.key"]: is missing, but', undefined],
  [
    'pki["ca.crt"]: is another certificate',
    { ...pki, ...entriesOf("ca", issue("/CN=ca", { key: ca.key, by: root })) },
  ],
  [
    'pki["front-proxy-ca.key"]: the cluster already has a generated key',
    { ...pki, ...entriesOf("front-proxy-ca", issue("/CN=proxy")) },
  ],
])("refuses in an existing cluster: %s", async (message, given) => {
  await expect(compare(() => given, state)).rejects.toThrow(message);
});

it("keeps a generated CA that is given, too", async () => {
  const generated = { "cluster-id": {}, "cluster-ca": { certPem: ca.certificate } };
  const all = await run(() => entriesOf("ca", ca), generated);
  expect(named(all, "ca")).toHaveLength(2);
  expect(named(all, "id")[0]?.inputs).toEqual({ byteLength: 8 });
});

it("previews a key from a new resource, but only for a new cluster", async () => {
  const given = () => ({ ...pki, "sa.key": late("key", saKey) });
  const all = await run(given, {}, true);
  expect([named(all, "service-account").length, named(all, "front-proxy-ca").length]).toEqual([
    0, 2,
  ]);
  await expect(compare(given, state)).rejects.toThrow("is not known in this preview");
});
