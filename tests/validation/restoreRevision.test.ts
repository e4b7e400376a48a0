import { etcd } from "../../lab/build/recipes/programs";
import { buildFirst } from "../support/builtPrograms";
import { issue } from "../support/companyPki";
import { Sandbox } from "../support/sandbox";

const machine = new Sandbox();
const folderOf = buildFirst([etcd]);

beforeAll(() => {
  machine.mount(folderOf(etcd), "/opt/etcd");
  machine.write("/var/lib/kubeadm-ha/backup.env", "SNAPSHOTS_KEPT=9\nSNAPSHOTS_MIB=99\n");
  // One certificate is the CA's, the server's and the client's.
  onHost(`ln -s /opt/etcd/* $LIBRARY/
    mkdir -p $PKI/etcd /etc/etcd/pki /run/kubeadm-ha && cd $PKI/etcd
    openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout client.key -out client.crt \\
      -subj /CN=etcd -addext subjectAltName=IP:127.0.0.1 2>>$LOG
    cp client.crt ca.crt; cp client.crt /etc/etcd/pki/server.crt; cp client.key /etc/etcd/pki/server.key`);
});
afterAll(() => machine.remove());

/** Runs bash text with the shared scripts. `start` starts etcd, which ends with the text. @returns its last line. */
function onHost(text: string): string {
  const { code, stdout, stderr } =
    machine.bash(`HOST_NAME=cp1 ADDRESS=127.0.0.1 STEP=test LOG=/tmp/log; : >$LOG
    start() {
      $LIBRARY/etcd --name cp1 --data-dir $ETCD_DATA --listen-client-urls https://$ADDRESS:2379 --advertise-client-urls https://$ADDRESS:2379 \\
        --listen-peer-urls http://$ADDRESS:2380 --cert-file $PKI/etcd/client.crt --key-file $PKI/etcd/client.key >/tmp/etcd.log 2>&1 &
      trap "kill $!; wait" EXIT
      wait_until 300 etcd etcdctl_at $ADDRESS endpoint health
    }
    ${text}`);
  expect([code, stderr]).toEqual([0, ""]);
  return stdout.trim().split("\n").at(-1) ?? "";
}

const write = "etcdctl_at $ADDRESS put /registry/pods/$RANDOM x";
const snapshot = (): string =>
  onHost(`start; ${write}; load_backup_settings; create_snapshot $ADDRESS; taken_snapshot`);

/** Restores on a host that remembers nothing of earlier restores. @returns etcd's revision after a write. */
function restore(from: string): number {
  return Number(
    onHost(`RESTORE=$RANDOM FROM=${from}
      rm -rf $HIGHEST_REVISION $REPLACED_DATA
      [[ $FROM == member ]] || (read_copies_for $FROM; get_snapshot $FROM "$(chosen_snapshot $FROM)" $FETCHED_SNAPSHOT)
      replace_data; start; ${write}; member_revision $ADDRESS`),
  );
}

it("etcd's revision grows with every restore, and its snapshots have it exactly", () => {
  const [older, newer] = [snapshot(), snapshot()];
  const begin = Date.now() * 1000;
  const revisions = [newer, older, older, "member"].map(restore);
  expect(snapshot()).toMatch(new RegExp(`-r${(revisions.at(-1) ?? 0) + 1}\\.db$`));
  revisions.push(restore("latest"));
  // Above the clock of the restore before, and not ahead of that of the next.
  const all = [begin, ...revisions, Date.now() * 1000];
  expect(all).toEqual([...new Set(all)].sort((a, b) => a - b));
});

it("a rehearsal restores as a restore does, and starts etcd with the data", () => {
  const revision = /-r(\d+)\.db$/.exec(snapshot())?.[1] ?? "";
  const { code, stdout } = machine.step("rehearse-restore", { HOST_NAME: "cp1", FROM: "latest" });
  expect([code, stdout]).toEqual([
    0,
    expect.stringMatching(`^revision ${revision}\n +\\d+ pods\n$`),
  ]);
  expect(machine.read("/var/log/kubeadm-ha/rehearse-restore.log")).toContain(
    "bumping latest revision",
  );
});

it("a rehearsal for the plan prints the volumes of the snapshot, also one that was deleted since", () => {
  const key = "/registry/persistentvolumes/pvc-1";
  onHost(`start; etcdctl_at $ADDRESS put ${key} stored`);
  const FROM = snapshot();
  onHost(`start; etcdctl_at $ADDRESS del ${key}`);
  const values = { HOST_NAME: "cp1", FROM, ONLY_VOLUMES: "yes" } as const;
  const { kvs } = JSON.parse(machine.step("rehearse-restore", values).stdout);
  expect(kvs).toMatchObject([{ key: btoa(key), value: btoa("stored") }]);
  expect(machine.has("/var/lib/kubeadm-ha/rehearsal")).toBe(false);
});

describe("the objects of former credentials and CAs", () => {
  const [old, next] = [issue("/CN=old").certificate, issue("/CN=next").certificate];
  const [proxy, nextProxy] = [issue("/CN=proxy").certificate, issue("/CN=next").certificate];
  const roots = ["kube-system", "shop"].map((one) => `configmaps/${one}/kube-root-ca.crt`);
  const bindings = [
    "clusterrolebindings/kubeadm-ha:admins",
    "rolebindings/kube-system/kubeadm-ha:joiners:kube-proxy",
  ];
  const clients = "configmaps/kube-system/extension-apiserver-authentication";
  const all = [...roots, ...bindings, clients, "clusterrolebindings/kubeadm-ha:drain"];

  it.each([
    ["a replacement", next, proxy, "", [...roots, clients]],
    ["a replacement of the front proxy's CA", old + next, nextProxy, "", [clients]],
    ["a change of other keys", old + next, proxy, "", []],
    ["a revocation", "", "", "yes", bindings],
  ])("are deleted from restored data after %s", (_, cas, proxyCas, hasRevoked, deleted) => {
    // The API server stores other bytes before and after the text.
    const put = `printf 'k8s\\0\\22%s\\32\\0%s' '${next + old}' "$([[ $key != */${clients.split("/")[2]} ]] || echo '${proxy}')" | $LIBRARY/etcdctl --endpoints=https://$ADDRESS:2379 --cacert=$PKI/etcd/ca.crt put`;
    onHost(`start; for key in ${all.join(" ")}; do ${put} /other/$key; done`);
    const left =
      onHost(`delete_outdated_objects $LIBRARY/etcd '${cas}' '${hasRevoked}' '${proxyCas}'
      start; etcdctl_at $ADDRESS get /other/ --prefix --keys-only | xargs`);
    expect(all.filter((key) => !left.split(" ").includes(`/other/${key}`))).toEqual(deleted);
  });

  it("are deleted from data with the alarm CORRUPT, with which etcd refuses all writes", () => {
    const alarm = JSON.stringify({ action: "ACTIVATE", memberID: "7", alarm: "CORRUPT" });
    const raised = onHost(`start; etcdctl_at $ADDRESS put /alarmed/${bindings[0]} x
      curl -sSf --cacert $PKI/etcd/ca.crt https://$ADDRESS:2379/v3/maintenance/alarm -d '${alarm}'`);
    expect(raised).toContain("CORRUPT");
    const left = onHost(`delete_outdated_objects $LIBRARY/etcd '' yes ''
      start; etcdctl_at $ADDRESS get /alarmed/ --prefix --keys-only | wc -w`);
    expect(left).toBe("0");
  });
});
