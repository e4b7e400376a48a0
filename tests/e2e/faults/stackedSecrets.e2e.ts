import { plantFile } from "../support/secrets/canary";
import { findsOf, misplaced, type Find } from "../support/secrets/hostScan";
import { allowed, keySearch, places, joinKey, sshKey } from "../support/secrets/keySearch";
import { Secrets } from "../support/secrets/secretScan";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const { healthy } = stackedCluster(stacked);
const controlPlanes = ["cp1", "cp2", "cp3"];
const { learn, look, holders } = keySearch(stacked, ["lb", ...controlPlanes, "w1"]);
const secrets = new Secrets();
const canary = "/tmp/canary";
let finds: readonly Find[];

beforeAll(async () => {
  await stacked.ensureCluster();
  await healthy();
  await learn(secrets);
  await plantFile(stacked, "w1", canary, "644");
  finds = await look(secrets);
});

afterAll(() => stacked.outputOf("w1", `rm -f ${canary}`));

describe("on hosts with stacked etcd", () => {
  it("a canary is found", () => {
    expect(places(findsOf(finds, ["the canary's key"]))).toContain(`w1 ${canary} 644 root`);
  });

  it("keys are only in the expected files, readable only by their owners", () => {
    expect(places(misplaced(findsOf(finds, secrets.names), allowed))).toEqual([]);
  });

  it("only control planes have the cluster's keys, including that of etcd's CA", () => {
    const all = [
      "ca",
      "front-proxy-ca",
      "etcd-ca",
      "etcd-client",
      "service-account",
      "administrator",
    ];
    for (const key of all) {
      expect([key, holders(finds, key)]).toEqual([key, controlPlanes]);
    }
    for (const key of [sshKey, "kubeconfig-1", "encryption-key", joinKey]) {
      expect([key, holders(finds, key)]).toEqual([key, []]);
    }
  });

  it("keys that kubeadm and the kubelet have created are only on their host", () => {
    const created = secrets.names.filter((name) => / \//.test(name));
    for (const name of created) {
      expect([name, holders(finds, name)]).toEqual([name, [name.split(" ")[0]]]);
    }
    const etcd = controlPlanes.flatMap((name) =>
      ["server", "peer", "healthcheck-client"].map(
        (key) => `${name} /etc/kubernetes/pki/etcd/${key}.key`,
      ),
    );
    expect(created).toEqual(expect.arrayContaining(etcd));
  });
});
