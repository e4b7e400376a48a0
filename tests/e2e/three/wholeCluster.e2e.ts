import { sandboxImage } from "../support/cluster/sandboxImage";
import { eventually } from "../support/eventually";
import { powerOff, powerOn } from "../support/faults/machines";
import { expectSurvival } from "../support/faults/trials";
import {
  allRolesWork,
  machines,
  three,
  threeMachines,
  virtualIp,
} from "../support/suite/threeMachines";

/** The machine with the virtual IP. */
async function holderOfVirtualIp(): Promise<string> {
  const holders = await Promise.all(
    machines.map(async (name) => {
      const addresses = await three.outputOf(name, "ip -4 -oneline address show");
      return addresses.includes(` ${virtualIp}/`) ? [name] : [];
    }),
  );
  const [holder = ""] = holders.flat();
  expect(holders.flat()).toEqual([holder]);
  return holder;
}

const another = (name: string): string => machines.find((one) => one !== name) ?? "";

/** How many of the three pods of a user's Deployment are available. */
async function available(on: string): Promise<number> {
  const path = "-o 'jsonpath={.status.availableReplicas}'";
  return Number(await three.kubectl(`get deployment web ${path}`, { on }));
}

beforeAll(async () => {
  three.writeStackFile(threeMachines);
  await three.freshHosts();
});

describe("a cluster of three machines", () => {
  it("is created in one run, and a second one changes nothing", async () => {
    const run = await three.pulumiUp();
    console.log(`three machines: ${run.seconds.toFixed(1)} s`);
    expect(await three.stackOutput("endpoint")).toBe(`https://${virtualIp}:8443`);
    expect((await three.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
    await allRolesWork();
  });

  it("shows the metrics of its hosts, HAProxy, etcd and kube-proxy to a scraper", async () => {
    for (const name of machines) {
      for (const port of [9110, 8405, 2381, 10249]) {
        const { status } = await fetch(`http://${three.addressOf(name)}:${port}/metrics`);
        expect([name, port, status]).toEqual([name, port, 200]);
      }
    }
  });

  it("runs users' pods, and load balancers of Services may use its nodes", async () => {
    const image = await sandboxImage(three);
    const labels = { app: "web" };
    const spread = {
      maxSkew: 1,
      topologyKey: "kubernetes.io/hostname",
      whenUnsatisfiable: "DoNotSchedule",
    };
    const deployment = {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web" },
      spec: {
        replicas: 3,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            containers: [{ name: "web", image }],
            topologySpreadConstraints: [{ ...spread, labelSelector: { matchLabels: labels } }],
          },
        },
      },
    };
    await three.kubectl("apply -f -", { input: JSON.stringify(deployment) });
    await eventually(90, async () => expect(await available("cp1")).toBe(3));
    const excluded = "node.kubernetes.io/exclude-from-external-load-balancers";
    expect(await three.kubectl(`get nodes -l ${excluded} -o name`)).toBe("");
  });

  it("serves the API and two of three pods while the machine with the virtual IP is powered off", async () => {
    const name = await holderOfVirtualIp();
    const on = another(name);
    await expectSurvival(
      three,
      {
        name: `${name} of three machines powered off`,
        inject: () => powerOff(three, name),
        async repair() {
          expect(await available(on)).toBeGreaterThanOrEqual(2);
          await powerOn(three, name);
        },
      },
      () => allRolesWork(on),
      { writerOn: on },
    );
  });

  it("keeps its node addresses when kubelet and etcd restart on the host with the virtual IP", async () => {
    const holder = await holderOfVirtualIp();
    for (const again of ["systemctl restart kubelet", "pkill -x etcd"]) {
      await three.outputOf(holder, again);
      await allRolesWork(another(holder));
    }
    const address = `get node ${holder} -o 'jsonpath={.status.addresses[?(@.type=="InternalIP")].address}'`;
    expect(await three.kubectl(address)).toBe(three.addressOf(holder));
  });
});
