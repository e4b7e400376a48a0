import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import * as pulumi from "@pulumi/pulumi";

import { plan, standardInput, type Plan } from "../../support/product";
import type { Registration } from "../../support/registrations";
import { sshKey } from "../../support/sshKey";
import { hostKey, stackFile } from "../../support/stackFile";

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-commands-"));
let product: Plan;
let all: Registration[];
beforeAll(async () => {
  const privateKeyFile = join(folder, "id_ed25519");
  writeFileSync(privateKeyFile, sshKey);
  const bastion = { host: "jump.example.com" };
  const knownHosts = join(folder, "known_hosts");
  writeFileSync(knownHosts, `jump.example.com ${hostKey("jump")}\n`);
  product = await plan(
    stackFile({}, { ssh: { user: "admin", privateKeyFile, knownHosts, bastion } }),
  );
  all = [...product.commands.values()];
});
afterAll(() => rmSync(folder, { recursive: true }));

/** A value for each Command by its name, so that a failure shows the name. */
function each<T>(value: (command: Registration) => T): Record<string, T> {
  return Object.fromEntries(all.map((command) => [command.name, value(command)]));
}
function same<T>(value: T): Record<string, T> {
  return each(() => value);
}
const hasKeys = ({ name }: Registration): boolean => /-certificates$|^w\d-join$/.test(name);
const isTeardown = ({ name }: Registration): boolean => name.endsWith("-teardown");
const isClaim = ({ name }: Registration): boolean => name.endsWith("-claim");
const hasDelete = ({ inputs }: Registration): boolean => "delete" in inputs;

describe("every Command", () => {
  it("shows nothing live but what a removal waits for, and does not send its previous output as environment variables", () => {
    expect(each(({ inputs }) => [inputs["logging"], inputs["addPreviousOutputInEnv"]])).toEqual({
      ...same(["none", false]),
      "reconcile-members": ["stderr", false],
    });
  });

  it("has no triggers, no environment, and no other input of the plugin", () => {
    expect(each(({ inputs }) => Object.keys(inputs).sort())).toEqual(
      each((command) =>
        [
          "addPreviousOutputInEnv",
          "connection",
          ...(isTeardown(command) ? [] : ["create"]),
          ...(hasDelete(command) ? ["delete"] : []),
          "logging",
          "stdin",
        ].sort(),
      ),
    );
  });

  it("runs one short line as root, with a time limit, and gets everything else on standard input", () => {
    const line =
      /^sudo -n timeout -k 30 (900|3600) (bash -s( claim)?|\/usr\/local\/lib\/kubeadm-ha\/scripts\/run [a-z-]+)$/;
    for (const { name, inputs } of all) {
      if (name.endsWith("-preflight")) continue;
      expect([name, inputs["create"] ?? inputs["delete"]]).toEqual([
        name,
        expect.stringMatching(line),
      ]);
    }
  });

  it("runs without sudo for the login user root, who may have none", async () => {
    const asRoot = await plan(stackFile({ workers: 1 }, { ssh: { user: "root", agent: true } }));
    for (const { name, inputs } of asRoot.commands.values()) {
      expect(`${name}: ${JSON.stringify(inputs)}`).not.toMatch(/sudo -n /);
    }
  });

  it("runs an installed script, but for the first steps on a host, the preparation, the claim and the teardown", () => {
    const withProgram = all.filter((command) => standardInput(command).program !== "");
    expect(withProgram.map(({ name }) => name).sort()).toEqual(
      all
        .map(({ name }) => name)
        .filter((name) => /-(preflight|prepare|claim|teardown)$/.test(name))
        .sort(),
    );
  });

  it("is the first to use sudo in a preflight, which explains why sudo refuses", () => {
    const { inputs } = product.command("w1-preflight");
    expect(inputs["create"]).toBe("bash -s");
    expect(inputs["stdin"]).toMatch(/^\{ sudo -n timeout -k 30 900 bash -s; code=/);
    expect(inputs["stdin"]).toContain(
      "w1: preflight: user admin cannot use sudo without a password",
    );
  });

  it("is never replaced because of a change, so that nothing runs twice; a claim is released before it is created again", () => {
    expect(
      each(({ options }) => [options.deleteBeforeReplace, options.retainOnDelete, options.protect]),
    ).toEqual(each((command) => [isClaim(command), false, false]));
  });

  it("connects to its host through the jump host, and checks both host keys", () => {
    const connection = (dialErrorLimit: number) => ({
      host: "192.168.1.101",
      port: 22,
      user: "admin",
      privateKey: sshKey,
      hostKey: hostKey("w1"),
      dialErrorLimit,
      perDialTimeout: 10,
      proxy: {
        host: "jump.example.com",
        port: 22,
        user: "admin",
        privateKey: sshKey,
        hostKey: hostKey("jump"),
        dialErrorLimit,
        perDialTimeout: 10,
      },
    });
    for (const step of ["preflight", "prepare", "certificates", "join"]) {
      expect(product.command(`w1-${step}`).inputs["connection"]).toEqual(connection(0));
    }
    // A deletion runs without the hook that retries connections.
    for (const step of ["claim", "teardown"]) {
      expect(product.command(`w1-${step}`).inputs["connection"]).toEqual(connection(10));
    }
  });

  it("waits until its host answers before it connects, and explains a connection that fails", () => {
    const before = each(({ options }) => [options.beforeCreate, options.beforeUpdate]);
    const contact = ["kubeadm-ha-order-cluster", "kubeadm-ha-contact-cluster"];
    const slow = /(prepare|join|update|verify-kubelets)$|^(init|addons|apply-manifests|verify)$/;
    expect(before).toEqual(
      each((one) => {
        const hooks = slow.test(one.name) ? [...contact, "kubeadm-ha-waiting-cluster"] : contact;
        return isTeardown(one) ? [[], []] : [hooks, hooks];
      }),
    );
    // `pulumi destroy` would need the hook, too, and does not run the program that has it.
    expect(each(({ options }) => options.onError)).toEqual(
      each((command) => (hasDelete(command) ? [] : ["kubeadm-ha-connection-cluster"])),
    );
  });
});

describe("secrets", () => {
  it("are all connections, and the standard input with keys", () => {
    expect(each(({ secretInputs }) => [...secretInputs].sort())).toEqual(
      each((command) => (hasKeys(command) ? ["connection", "stdin"] : ["connection"])),
    );
  });

  it("are in no other input", () => {
    // A private key as PEM, and as in a kubeconfig.
    const secret = /BEGIN [A-Z ]*PRIVATE KEY|LS0tLS1CRUdJTiBFQyBQUklWQVRF/;
    const readable = each(({ inputs, secretInputs }) =>
      JSON.stringify(Object.entries(inputs).filter(([key]) => !secretInputs.includes(key))),
    );
    for (const [name, text] of Object.entries(readable)) {
      expect([name, secret.exec(text)]).toEqual([name, null]);
    }
    // The expression finds keys where they are.
    expect(String(product.command("cp1-certificates").inputs["stdin"])).toMatch(secret);
    expect(Buffer.from("-----BEGIN EC PRIVATE KEY-----").toString("base64")).toMatch(secret);
  });

  it("of the CAs are on no worker", () => {
    const { parameters } = standardInput(product.command("w1-certificates"));
    expect(Object.keys(parameters)).toEqual([
      "BASELINE",
      "GENERATION",
      "HOST_NAME",
      "CA_CERTIFICATE",
    ]);
    expect(parameters["CA_CERTIFICATE"]).not.toContain("PRIVATE KEY");
    const { JOIN_KUBECONFIG = "" } = standardInput(product.command("w1-join")).parameters;
    const [, key = ""] = /client-key-data: (\S+)/.exec(JOIN_KUBECONFIG) ?? [];
    expect(Buffer.from(key, "base64").toString()).toMatch(/PRIVATE KEY.*of system:node:w1,/s);
    expect(standardInput(product.command("cp1-certificates")).parameters["CA_KEY"]).toContain(
      "PRIVATE KEY",
    );
  });

  it("are all outputs but those of preflights, joins, verifications, backups, add-ons, the control planes' updates, and the check and the removal of members", () => {
    const isPublic = (name: string): boolean =>
      /(^|-)(preflight|join|verify|schedule-backups)$/.test(name) ||
      /^cp\d-update$/.test(name) ||
      ["check-members", "reconcile-members", "addons", "backups-check"].includes(name);
    // The SDK adds the connection. The output of a deletion is never in the state.
    expect(each(({ options }) => [...options.additionalSecretOutputs].sort())).toEqual(
      each((command) => [
        "connection",
        ...(hasDelete(command) ? [] : ["stderr"]),
        ...(hasDelete(command) || isPublic(command.name) ? [] : ["stdout"]),
      ]),
    );
  });

  it("are in the kubeconfig, and not in the output of the verification", async () => {
    const { kubeconfig, health } = product.outputs;
    await expect(pulumi.isSecret(kubeconfig)).resolves.toBe(true);
    await expect(pulumi.isSecret(health)).resolves.toBe(false);
  });
});

it("only the claim and the teardown run something when they are deleted", () => {
  const withDelete = all.filter(hasDelete);
  expect(withDelete.map(({ name }) => name).sort()).toEqual(
    all
      .filter((command) => isTeardown(command) || isClaim(command))
      .map(({ name }) => name)
      .sort(),
  );
});
