import { readIdentities } from "../../cli/commands/adopt/own/hostIdentity";
import { ownerFindings } from "../../cli/commands/adopt/own/owner";
import { dashboard } from "../../cli/commands/monitoring/dashboard";
import { namePattern } from "../../cli/commands/monitoring/rule";
import { StackHosts } from "../../cli/shared/hosts/stackHosts";
import { separateLostHosts } from "../../config/facts/lostHosts";
import { loginsOf } from "../../config/sources/logins";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

process.env["SSH_AUTH_SOCK"] ??= "/nowhere";

const id = "00000000000000c1";
const controlPlanes = [{ name: "cp1.example.com", address: "192.168.1.21" }];
const loadBalancer = { kind: "existing", endpoint: "192.168.1.9" } as const;
const spec = {
  ...specOf(stackFile({}, { controlPlanes, workers: [], loadBalancer })),
  name: "cluster.local",
};

it("a lost state's hosts and members are recognized by names with dots", async () => {
  const settings = { ...separateLostHosts(spec), ...loginsOf(spec) };
  jest
    .spyOn(StackHosts.prototype, "run")
    .mockResolvedValue(
      `\u001emarker\ncluster=${id}\nname=cp1.example.com\nrole=control-plane\n` +
        "\u001enodes\nw1.example.com 192.168.1.101 m/192.168.1.101/1 worker\n",
    );
  const hosts = await readIdentities({ settings, sshPrivateKey: undefined });
  expect(ownerFindings(settings, id, hosts)).toMatchObject([
    { hosts: ["w1.example.com"], problem: expect.stringContaining("would remove this node") },
  ]);
});

it("alerts take a dot in a host's name literally", () => {
  const pattern = new RegExp(`^(${namePattern(spec.controlPlanes)})$`);
  expect([pattern.test("cp1.example.com"), pattern.test("cp1-example.com")]).toEqual([true, false]);
});

it("the dashboard's uid has no dot", () => {
  expect(dashboard(spec)).toMatchObject({ uid: "kubeadm-ha-cluster_local" });
});
