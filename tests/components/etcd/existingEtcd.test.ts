import { existingEtcdParameters } from "../../../components/render/etcd/existingEtcd";
import { refuseOtherEtcdOwner } from "../../../components/resources/pki/identity";
import type { EtcdTopology, SpecInput } from "../../../config/schema/spec";
import { entriesOf, issue } from "../../support/companyPki";
import { formerState } from "../../support/formerState";
import { standardInput } from "../../support/product";
import { runProgram } from "../../support/program";
import { registrations, type Registration } from "../../support/registrations";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

const ca = issue("/CN=etcd");
const newClient = () =>
  entriesOf(
    "apiserver-etcd-client",
    issue("/CN=client", { by: ca, extensions: "extendedKeyUsage=clientAuth" }),
  );
const pki = { "etcd/ca.crt": ca.certificate, ...newClient() };
const etcd: SpecInput["etcd"] = {
  topology: "existing",
  endpoints: ["https://b.example.com:2379", "https://a.example.com:2379"],
};
const file = stackFile({ controlPlanes: 2, workers: 1 }, { etcd });

const run = (files: object) => runProgram(() => ({ ...file, ...agent, pki: files }));
const parameters = (all: readonly Registration[], name: string) =>
  standardInput(all.find((one) => one.name === `cluster-${name}`)!).parameters;

let created: readonly Registration[];
beforeAll(async () => {
  created = await run(pki);
});

it("has no resource for etcd's keys, members or backups", () => {
  const names = created.map(({ name }) => name).filter((name) => /etcd|backup/.test(name));
  expect(names).toEqual(["cluster-backups"]);
});

it("gives control planes the user's files, and kubeadm the endpoints", () => {
  expect(parameters(created, "cp2-certificates")).toMatchObject({
    ETCD_CA_CERTIFICATE: ca.certificate,
    ETCD_CA_KEY: "",
    ETCD_ENDPOINTS: "https://a.example.com:2379 https://b.example.com:2379",
    ETCD_PREFIX: "/registry/",
    BACKUP_SETTINGS: "",
  });
  expect(parameters(created, "init")["KUBEADM_CONFIG"]).toMatch(
    /external:\s+endpoints:\s+- "?https:\/\/a.example.com:2379/,
  );
  expect(parameters(created, "w1-prepare")).toMatchObject({ HAS_ETCD: "no", EXISTING_ETCD: "yes" });
});

it("updates the control planes for other CAs, but not for another client", async () => {
  const update = parameters(created, "cp1-update");
  expect(parameters(await run({ ...pki, ...newClient() }), "cp1-update")).toEqual(update);
  const bundle = ca.certificate + issue("/CN=next").certificate;
  const changed = await run({ ...pki, "etcd/ca.crt": bundle });
  expect(parameters(changed, "cp1-update")).not.toEqual(update);
});

it("reads below the API servers' own prefix", () => {
  const apiServer = { extraArgs: [{ name: "etcd-prefix", value: "prod" }] };
  const spec = specOf({ ...file, kubernetes: { version: "1.37.2", cluster: { apiServer } } });
  expect(existingEtcdParameters(spec).ETCD_PREFIX).toBe("/prod/");
});

describe("another topology", () => {
  type State = Record<string, object>;
  const check = (topology: EtcdTopology, outputsInState: State) =>
    registrations(
      async () => {
        const former = await formerState();
        refuseOtherEtcdOwner(former, topology);
      },
      () => ({}),
      { project: "site", stack: "test", inState: Object.keys(outputsInState), outputsInState },
    );
  const ofExisting = () => ({
    "cluster-id": created.find(({ name }) => name === "cluster-id")!.inputs,
  });

  it("is refused in both directions", async () => {
    await expect(check("existing", { "cluster-id": {} })).rejects.toThrow(
      "cannot change to existing",
    );
    await expect(check("stacked", ofExisting())).rejects.toThrow("cannot change from existing");
  });

  it("is not seen in an unchanged stack", async () => {
    await expect(check("existing", ofExisting())).resolves.toBeDefined();
    await expect(check("external", { "cluster-id": {} })).resolves.toBeDefined();
  });
});
