import path from "node:path";

import { ensureKeyPair } from "../../../lab/hosts/ssh";
import { readStack } from "../../../lab/stack";
import { expectCorednsReady } from "../support/cluster/coredns";
import { eventually } from "../support/eventually";
import type { Forwarder } from "../support/faults/loopback";
import { openOtherPorts } from "../support/faults/otherPorts";
import { changedBetween, footprintOf, type Footprint } from "../support/hosts/footprint";
import { touchedHosts } from "../support/hosts/traces";
import { commandsOf } from "../support/suite/exportedState";
import { changedSteps } from "../support/suite/pulumiRun";
import { entriesOf, small, smallHosts } from "../support/suite/smallCluster";
import type { Edit } from "../support/suite/stackFile";

/** Another login: the user and the file of the key. */
const user = "ops";
const keyFile = `.lab/${small.lab.stack}/other_ed25519`;

let forwarders: ReadonlyMap<string, Forwarder> = new Map();
let before: Footprint;

/** What belongs to the login user. */
const ofLoginUser = /(\/\.kube\/config|\/kubeconfig-user)$/;

/** The footprint of the whole cluster without the login user's kubeconfig, after the pods of the verification have ended. */
async function footprint(): Promise<Footprint> {
  await eventually(60, async () => {
    const pods = await small.kubectl("get pods -n kube-system -l app=kubeadm-ha-verify -o name");
    if (pods !== "") throw new Error(`these pods are still there: ${pods}`);
  });
  const all = Object.entries(await footprintOf(small, smallHosts));
  return Object.fromEntries(all.filter(([what]) => !ofLoginUser.test(what)));
}

/** Runs `pulumi up` with another login. All Commands but `init`, past turns and `join-credentials` must run, and nothing may change. */
async function expectNoChange(what: string, edit: Edit): Promise<void> {
  small.writeStackFile(edit);
  const run = await small.pulumiUp();
  console.log(`${what}: ${run.seconds.toFixed(1)} s`);
  const commands = (await commandsOf(small)).filter(
    (name) => !/(^|-)init$|^join-credentials$|^(begin|end)-.*-(cp|w)\d$/.test(name),
  );
  expect(changedSteps(run)).toEqual(commands.map((name) => `updated ${name}`).sort());
  expect(changedBetween(before, await footprint())).toEqual([]);
}

const withOtherLogin: Edit = (stack) => {
  Object.assign(stack.config["kubeadm-ha:ssh"] as object, { user, privateKeyFile: keyFile });
  for (const { name, ssh } of entriesOf(stack)) ssh.port = forwarders.get(name)?.port ?? ssh.port;
};

const withoutSecondWorker: Edit = ({ config }) => void config["kubeadm-ha:workers"].pop();

beforeAll(async () => {
  await small.ensureCluster();
  await expectCorednsReady(small);
  before = await footprint();
});

afterAll(async () => {
  await small.ensureCluster(withoutSecondWorker);
  await Promise.all([...forwarders.values()].map((forwarder) => forwarder.close()));
  const away = `userdel --force --remove ${user}; rm -f /etc/sudoers.d/${user}`;
  await Promise.all(smallHosts.map((host) => small.onHost(host, away)));
});

describe("another login in the stack file", () => {
  it("would be seen in the comparison if it changed anything", async () => {
    await small.outputOf("w1", "touch /var/lib/kubeadm-ha/marker && systemctl restart kubelet");
    await small.outputOf("lb", "systemctl reload haproxy");
    const touched = await footprint();
    expect(changedBetween(before, touched)).toEqual([
      "lb haproxy",
      "w1 /var/lib/kubeadm-ha/marker",
      "w1 kubelet",
    ]);
    before = touched;
  });

  it("another user, another key and other ports: all steps run again and change nothing", async () => {
    const publicKey = await ensureKeyPair({
      ...readStack(small.lab),
      privateKeyFile: path.join(small.lab.root, keyFile),
    });
    const home = `/home/${user}`;
    const addUser = `useradd --create-home --shell /bin/bash ${user} &&
      echo '${user} ALL=(ALL:ALL) NOPASSWD: ALL' > /etc/sudoers.d/${user} &&
      install -d -m 0700 -o ${user} -g ${user} ${home}/.ssh &&
      install -m 0600 -o ${user} -g ${user} /dev/stdin ${home}/.ssh/authorized_keys`;
    await Promise.all(smallHosts.map((host) => small.outputOf(host, addUser, `${publicKey}\n`)));
    forwarders = await openOtherPorts(small);
    await expectNoChange("another SSH user, key and ports", withOtherLogin);
    // The setting loginUserKubeconfig also applies to the new user.
    await small.outputOf("cp1", `runuser -u ${user} -- kubectl get nodes`);
  });

  it("cleans a removed host that no longer accepts the login with which it was added", async () => {
    await small.outputOf("w2", "rm ~admin/.ssh/authorized_keys");
    small.writeStackFile((stack) => {
      withOtherLogin(stack);
      withoutSecondWorker(stack);
    });
    await small.pulumiUp();
    expect(await touchedHosts(small, ["w1", "w2"])).toEqual(["w1"]);
  });
});
