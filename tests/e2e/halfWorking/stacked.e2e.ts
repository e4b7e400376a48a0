// The faults of halfWorking/external with stacked etcd, and with the load balancers on control plane nodes that imitate Ubuntu.
import { run } from "../../../lab/process";
import { productCommand } from "../../../lab/pulumi";
import { eventually } from "../support/eventually";
import { HalfWorking } from "../support/faults/halfWorking";
import { powerOff, powerOn } from "../support/faults/machines";
import { kubernetes } from "../support/suite/stackFile";
import {
  machines,
  removeUbuntuMachines,
  three as suite,
  ubuntuMachines,
  virtualIp,
} from "../support/suite/threeMachines";
import { upWhileWriting } from "../support/writes/upWhileWriting";

const cluster = new HalfWorking({
  suite,
  virtualIp,
  controlPlanes: machines,
  etcdHosts: machines,
  balancers: machines,
});
const parts = Object.keys(cluster.parts) as (keyof typeof cluster.parts)[];

function writeStackFile(kind: string, verbosity = "0"): void {
  suite.writeStackFile((stack) => {
    const balancer = { kind, hosts: [], onControlPlanes: true, port: 8443, virtualIp };
    Object.assign(stack.config["kubeadm-ha:loadBalancer"], balancer);
    stack.config["kubeadm-ha:workers"].splice(1);
    kubernetes({ cluster: { apiServer: { extraArgs: { v: verbosity } } } })(stack);
  });
}

beforeAll(async () => {
  writeStackFile("haproxy");
  await ubuntuMachines();
  await suite.pulumiUp();
});

afterAll(removeUbuntuMachines);

cluster.eachFault("HAProxy", parts);

it("the load balancers change to nginx", async () => {
  writeStackFile("nginx");
  await upWhileWriting(suite, "HAProxy gives way to nginx");
});

cluster.eachFault("nginx", parts);

it("with nginx, a control plane node is powered off", async () => {
  const seconds = await cluster.trial("power off", cluster.parts["an API server"], async (host) => {
    await powerOff(suite, host);
    return async () => {
      await powerOn(suite, host);
    };
  });
  expect(seconds).toBeLessThan(15);
});

it("with nginx, the API servers restart in turn", async () => {
  writeStackFile("nginx", "1");
  await upWhileWriting(suite, "a new argument of the API servers");
});

it("with nginx beside ufw, an API server freezes", async () => {
  const rules = [
    "allow 22/tcp",
    "allow from 198.18.0.0/15",
    "allow from 10.0.0.0/8",
    "--force enable",
  ];
  for (const host of machines)
    await suite.outputOf(host, rules.map((rule) => `ufw ${rule}`).join(" && "));
  const server = cluster.parts["an API server"];
  expect(await cluster.trial("beside ufw", server, cluster.faultsOf(server).freezes)).toBeLessThan(
    15,
  );
});

it("the guards keep working after a release", async () => {
  const { program, args, options } = await productCommand(suite.lab, "release", ["--yes"]);
  await run(program, args, { ...options, input: "", timeout: 300 });
  await suite.outputOf("cp1", "systemctl restart kubeadm-ha-guard-api");
  await cluster.faultsOf(cluster.parts["an API server"]).freezes("cp2");
  await eventually(30, async () => {
    expect(await suite.outputOf("cp1", "nft list table ip kubeadm-ha-guard-api")).toContain(
      "cp2 silent",
    );
  });
});
