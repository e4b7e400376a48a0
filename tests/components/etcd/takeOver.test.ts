import { ecdsaKey, entriesOf, issue } from "../../support/companyPki";
import { plan, stepOf, type Plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

const pki = {
  ...{ ...entriesOf("ca", issue("/CN=ca")), ...entriesOf("front-proxy-ca", issue("/CN=proxy")) },
  ...{ ...entriesOf("etcd/ca", issue("/CN=etcd")), "sa.key": ecdsaKey() },
};

let product: Plan;
beforeAll(async () => {
  const file = stackFile({ etcd: 3 }, { ...agent, adopt: { clusterId: "00000000000000c1" } });
  Object.assign(file.etcd!, {
    certificates: { serverNames: ["*.example.com", "10.0.0.9", "etcd1"] },
  });
  product = await plan(file, { secrets: { pki: JSON.stringify(pki) } });
});

it("never initializes the etcd of an adopted cluster", () => {
  expect([...product.commands.values()].map(stepOf)).not.toContain("init-etcd");
  expect(stepOf(product.command("etcd-init"))).toBe("take-over-etcd");
});

it("gives the API servers the stack's certificate only when etcd has accepted one", () => {
  expect(product.edges("cp1-certificates")).toContain("etcd-init");
});

it("puts further names only into the certificates for clients", () => {
  const request = (name: string) => product.get("tls:index/certRequest:CertRequest", name).inputs;
  expect(request("etcd-etcd1-server")).toMatchObject({
    dnsNames: ["etcd1", "localhost", "*.example.com"],
    ipAddresses: ["192.168.1.31", "127.0.0.1", "10.0.0.9"],
  });
  expect(request("etcd-etcd1-peer")["dnsNames"]).toEqual(["etcd1", "localhost"]);
});
