import { appendFileSync, readFileSync } from "node:fs";

import { hardened, storedSecret } from "../support/cluster/hardening";
import { nodes } from "../support/cluster/nodes";
import { containerStarts } from "../support/cluster/staticPods";
import { loseAndAdopt, withoutAdopt } from "../support/faults/lostState";
import { expectNoDrift } from "../support/hosts/drift";
import { createSnapshot, restoring } from "../support/restore/backup";
import { read, save } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const hosts = ["lb", "cp1", "w1"];
const password = "open-sesame";
const comment = "# The cluster of the shop.";

let kubeconfig: string;
let token: string;
let before: unknown;

/** What a restart or a new join would change. */
async function running(): Promise<unknown> {
  const services = "systemctl show -p InvocationID kubelet containerd";
  const containers = "ctr -n k8s.io tasks ls | awk '$3 == \"RUNNING\" { print $1 }' | sort";
  return {
    staticPods: await containerStarts(pair, ["cp1"]),
    services: await Promise.all(["cp1", "w1"].map((host) => pair.outputOf(host, services))),
    containers: await pair.outputOf("cp1", containers),
    nodes: [...(await nodes(pair)).values()].map(({ uid }) => uid),
  };
}

/** The digests of all that kubeadm-ha and kubeadm have written. */
function files(): Promise<string[]> {
  const list = "find /etc /var/lib/kubeadm-ha /usr/local/lib/kubeadm-ha /root -type f";
  const command = `${list} -exec sha256sum {} + | sort | sha256sum`;
  return Promise.all(hosts.map((host) => pair.outputOf(host, command)));
}

beforeAll(async () => {
  pair.writeStackFile(hardened);
  await pair.freshHosts();
  await pair.pulumiUp();
  await pair.kubectl(`create secret generic before --from-literal=password=${password}`);
  kubeconfig = await pair.stackOutput<string>("kubeconfig");
  token = await pair.kubectl("create token default");
  before = await running();
});

afterAll(() => pair.removeHosts());

it("adopt adds the id and the encrypted keys to the stack file, and changes no host", async () => {
  appendFileSync(pair.lab.stackFile, `${comment}\n`);
  const former = await files();
  const printed = await loseAndAdopt(pair);
  console.log(printed);
  expect(printed).toContain("restarts nothing");
  expect(await files()).toEqual(former);
  const text = readFileSync(pair.lab.stackFile, "utf8");
  const id = await pair.outputOf("cp1", "sed -n 's/^cluster=//p' /var/lib/kubeadm-ha/marker");
  const key = await pair.outputOf(
    "cp1",
    "sed -n 's/^ *secret: //p' /etc/kubernetes/files/kubeadm-ha-encryption.yaml",
  );
  for (const part of [comment, id, "encryption.key"]) expect(text).toContain(part);
  for (const part of ["PRIVATE KEY", key]) expect(text).not.toContain(part);
});

it("the first run restarts nothing", async () => {
  const { seconds } = await pair.pulumiUp();
  console.log(`the state was rebuilt in ${seconds.toFixed(1)} s`);
  expect(await running()).toEqual(before);
  await expectNoDrift(pair, hosts);
});

it("the old kubeconfig reads the Secret from before, and so does the new one", async () => {
  for (const one of [kubeconfig, await pair.stackOutput<string>("kubeconfig")]) {
    const get = "get secret before -o 'jsonpath={.data.password}' | base64 -d";
    const command = `cat > /run/kubeconfig && kubectl --kubeconfig /run/kubeconfig ${get}`;
    expect(await pair.outputOf("cp1", command, one)).toBe(password);
  }
});

it("an old token is valid, and new Secrets are encrypted", async () => {
  const review = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: { token } };
  const input = JSON.stringify(review);
  const create = "create -f - -o 'jsonpath={.status.authenticated}'";
  expect(await pair.kubectl(create, { input })).toBe("true");
  await pair.kubectl(`create secret generic after --from-literal=password=${password}`);
  expect(await storedSecret(pair, "cp1", "default", "after")).toMatch(/^k8s:enc:/);
});

it("the next preview has no changes, also without the section adopt", async () => {
  await pair.pulumiPreview(["--expect-no-changes", "--diff"]);
  await pair.pulumiPreview(["--expect-no-changes", "--diff"], withoutAdopt);
});

it("a state that is lost together with etcd's data is rebuilt, and restores a snapshot", async () => {
  await createSnapshot(pair);
  await pair.outputOf(
    "cp1",
    "systemctl stop kubelet && pkill -KILL -x etcd && rm -r /var/lib/etcd/member",
  );
  await loseAndAdopt(pair);
  const file = read(pair.lab.stackFile);
  restoring({ reason: "the disk is lost" })(file);
  save(pair.lab.stackFile, file);
  await pair.pulumiUp();
  const get = "get secret after -o 'go-template={{ .data.password | base64decode }}'";
  expect(await pair.kubectl(get)).toBe(password);
});

it("the stack, which is not protected, cleans its hosts", async () => {
  await pair.pulumiDestroy();
  for (const host of hosts) {
    expect((await pair.onHost(host, "test -e /var/lib/kubeadm-ha")).code).toBe(1);
  }
});
