import { externalEtcdDamages } from "../support/faults/damage";
import { causeOn, hostIn, repair, statusOf } from "../support/faults/repair";
import { driftOf, expectNoDrift, runRepair } from "../support/hosts/drift";
import { allHosts, external, monitored } from "../support/suite/external";

const scheduler = "echo '# edited' >>/etc/kubernetes/manifests/kube-scheduler.yaml";

const changes = {
  lb1: "echo '# edited' >>/etc/keepalived/keepalived.conf; nft delete table ip kubeadm-ha-vrrp",
  lb2: "systemctl disable --now keepalived; systemctl stop kubeadm-ha-exporter; nft delete table inet kubeadm-ha-metrics",
  // This member can only restart when the next one runs again.
  etcd1: "echo ETCD_LOG_LEVEL=warn >>/etc/etcd/etcd.env; chown root /etc/etcd/pki/ca.crt",
  etcd3: "systemctl disable --now etcd; systemctl stop kubeadm-ha-write-metrics.timer",
  cp1: scheduler,
  cp2: `${scheduler}; chmod 644 /etc/kubernetes/pki/apiserver-etcd-client.key`,
};

beforeAll(() => external.ensureCluster(monitored));

it("a cluster with external etcd, a virtual IP and monitoring has no drift", () =>
  expectNoDrift(external, allHosts));

it("changes on hosts of all these roles are found, and one printed command repairs them", async () => {
  for (const [host, command] of Object.entries(changes)) await external.outputOf(host, command);
  const { hosts, repair } = await driftOf(external);
  const drifted = hosts.filter(({ state }) => state === "drifted").map(({ name }) => name);
  expect(drifted.sort()).toEqual(Object.keys(changes).sort());
  await runRepair(external, repair ?? "false");
  await expectNoDrift(external, allHosts);
});

it.each(externalEtcdDamages)("$text on etcd1 is named, and repaired", async (damage) => {
  await external.outputOf("etcd1", damage.script);
  const cause = await causeOn(external, "etcd1", damage.cause);
  expect(`${cause.text}\n${cause.error}`).toMatch(damage.says);
  const { code, output } = await repair(external, [hostIn(cause.command), "--yes"]);
  if (code !== 0) throw new Error(output);
  expect((await statusOf(external, "--wait", "1m")).problems).toEqual([]);
});
