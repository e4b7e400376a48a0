import { faultsMet, movedIndex, setFaults } from "../../../lab/mirror/faults";
import { suite } from "../support/suite/suites";

const cluster = suite("special");

beforeAll(async () => {
  cluster.writeMachines({
    default: { system: "debian13", secondCard: true },
    w2: { system: "debian12", secondCard: true },
  });
  cluster.writeStackFile(({ config }) => void config["kubeadm-ha:controlPlanes"].splice(1));
  await cluster.freshHosts();
});

afterAll(async () => {
  await setFaults([]);
  await cluster.removeHosts();
  cluster.writeMachines();
});

/** Checks that the Nodes are ready on these releases of Debian, and that the pod network uses the addresses of the stack file. */
async function expectNodesOn(releases: Readonly<Record<string, string>>): Promise<void> {
  const names = Object.keys(releases);
  expect(await cluster.stackOutput("health")).toMatchObject({
    nodes: names.length,
    etcdMembers: 1,
  });
  for (const [name, release] of Object.entries(releases)) {
    expect(await cluster.outputOf(name, ". /etc/os-release; echo $VERSION_ID")).toBe(release);
  }
  const ofFlannel = ".metadata.annotations.flannel\\.alpha\\.coreos\\.com/public-ip";
  const addresses = await cluster.kubectl(
    `get nodes ${names.join(" ")} -o 'jsonpath={.items[*]${ofFlannel}}'`,
  );
  expect(addresses.split(" ")).toEqual(names.map((name) => cluster.addressOf(name)));
}

it("hosts with Debian 13 and 12 form a cluster, also when the default route uses another network card", async () => {
  // The package source fails for one host, and changes while another one reads it.
  await setFaults([
    { url: "^pkgs\\.k8s\\.io/.*/Release\\.key$", status: 503, times: 1 },
    movedIndex,
  ]);
  const run = await cluster.pulumiUp();
  expect(await faultsMet()).toEqual([1, 1]);
  console.log(`creation on Debian 13 with two network cards: ${run.seconds.toFixed(1)} s`);
  await expectNodesOn({ cp1: "13", w1: "13", w2: "12" });
  expect((await cluster.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
});
