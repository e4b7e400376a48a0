// etcd 3.6 loses a voter if it saves a checkpoint while it replays its log (docs/develop/design.md#lost-voters).
import { join } from "node:path";

import { etcdRelease } from "../../lab/build/recipes/etcdRelease";
import { buildFirst } from "../support/builtPrograms";
import { Sandbox } from "../support/sandbox";

const release = etcdRelease("3.6.8");
const folderOf = buildFirst([release]);

/** Three hosts share one sandbox. `on` gives it the directories of a host. Members end with the text that has started them. */
const functions = `STEP=test LOG=/tmp/log asked=127.0.0.1; declare -A pids
  MEMBERS=$'cp1 127.0.0.1\\ncp2 127.0.0.2\\ncp3 127.0.0.3'
  trap 'kill -KILL \${pids[@]} 2>/dev/null || true; wait 2>/dev/null' EXIT
  on() { HOST_NAME=cp$1 ADDRESS=127.0.0.$1 ETCD_DATA=/data/cp$1; }
  await() { until "$@" >>$LOG 2>&1; do command sleep 0.1; done; }
  start() {
    local url=https://127.0.0.$1
    setpriv --pdeathsig KILL /opt/etcd/etcd --name cp$1 --data-dir /data/cp$1 --{listen,advertise}-client-urls=$url:2379 --{listen,initial-advertise}-peer-urls=$url:2380 \\
      --{,peer-}cert-file=$PKI/etcd/client.crt --{,peer-}key-file=$PKI/etcd/client.key --peer-trusted-ca-file=$PKI/etcd/ca.crt \\
      --snapshot-count=\${COUNT:-1000} --strict-reconfig-check=false "\${@:2}" &>/tmp/cp$1.log &
    pids[$1]=$!
  }
  stop() { kill -KILL \${pids[$1]}; wait \${pids[$1]} 2>/dev/null || true; }
  find_asked() { asked=$(healthy_member "$MEMBERS" "$@"); }
  start_all() { start 1; start 2; start 3; await find_asked; for i in 1 2 3; do await etcdctl_at 127.0.0.$i endpoint status; done; }
  join() {
    on $1
    await etcdctl_at $asked member add cp$1 --learner --peer-urls=https://$ADDRESS:2380
    start $1 --initial-cluster-state=existing --initial-cluster="$(initial_cluster $asked)"
    await promote $asked "$(member_ids $asked $ADDRESS)"
    await serves $ADDRESS
  }
  lead() { for i in 1 2 3; do if leads 127.0.0.$i; then etcdctl_at 127.0.0.$i move-leader "$(member_ids $asked 127.0.0.$1)" || true; fi; done; leads 127.0.0.$1; }
  report() { for i in 1 2; do on $i; echo "cp$i lacks [$(lost_voters)]"; done; }
  # These members need no 10,000 entries for a checkpoint.
  reach_first_checkpoint() { :; }
  # What raft says of itself.
  count_voters() { grep -o 'newRaft [^]]*\\|switched to configuration voters=([^)]*' /tmp/cp$1.log | tail -n 1 | sed 's/.*[[(]//' | tr , ' ' | wc -w; }
  `;

const machine = new Sandbox();
afterAll(() => machine.remove());

function run(text: string): string {
  const { stdout, stderr } = machine.bash(functions + text);
  return stdout + stderr;
}

const lacking = (address: string): string =>
  ["cp1", "cp2"].map((name) => `${name} lacks [${address}]\n`).join("");

beforeAll(() => {
  machine.mount(folderOf(release), "/opt/etcd");
  machine.mount(join(__dirname, "../../components/scripts/repair"), "/repair");
  // etcd replays a megabyte at a time, so the large values put the end of the first part between the two joins.
  const created = run(`ln -s /opt/etcd/etcdctl $LIBRARY/; mkdir -p $PKI/etcd /data; cd $PKI/etcd
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout client.key -out client.crt -subj /CN=etcd \\
      -addext subjectAltName=IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3 2>>$LOG
    cp client.crt ca.crt
    start 1 --initial-cluster=cp1=https://127.0.0.1:2380; await serves 127.0.0.1
    join 2; write_empty_entries $asked 300
    for i in {1..12}; do etcdctl_at 127.0.0.1 put large "$(printf %0100000d 0)" >>$LOG; done
    join 3
    # A snapshot makes a member commit its database.
    for i in 1 2 3; do await serves 127.0.0.$i; etcdctl_at 127.0.0.$i snapshot save /tmp/discarded &>>$LOG; done
    report`);
  expect(created).toBe(lacking(""));
  expect(run("cp -a /data /created")).toBe("");
}, 180_000);
beforeEach(() => expect(run("rm -r /data; cp -a /created /data")).toBe(""));

/** A lower snapshot-count makes the members save a checkpoint in the middle of their logs, as the entry with the version 3.5 does. */
const saveWrongCheckpoints = `COUNT=200 start_all
  has_checkpoint() { [[ -n $(newest_checkpoint) ]]; }
  for i in 1 2 3; do on $i; await has_checkpoint; await serves $ADDRESS; done`;

it("a member that would lose a voter at its next start first saves a correct checkpoint", () => {
  expect(
    run(`${saveWrongCheckpoints}; report
      on 1; release_member $asked "$MEMBERS" can_restart; stop 1; start 1; await serves $ADDRESS
      echo "$(count_voters 1) voters"; report`),
  ).toBe(`${lacking("127.0.0.3")}3 voters\n${lacking("")}`);
}, 120_000);

it("a member that has lost a voter is not restarted", () => {
  expect(
    run(`${saveWrongCheckpoints}; await lead 1
      stop 2; start 2; on 2; await serves $ADDRESS; echo "$(count_voters 2) voters"
      release_member $asked "$MEMBERS" can_restart`),
  ).toMatch(/^2 voters\n.*etcd has lost the voter on cp3.*\n.*run `kubeadm-ha repair cp3`, then/);
}, 120_000);

it("a leader is not restarted if the others have no quorum without it, and leads again", () => {
  expect(
    run(`${saveWrongCheckpoints}; await lead 1
      stop 2; start 2; await serves 127.0.0.2
      # A read that gets no answer must not take its five seconds each time.
      serves() { etcdctl_at "$1" --command-timeout=1s get kubeadm-ha/cluster &>>$LOG; }
      on 1; (release_member $asked "$MEMBERS" can_restart) || await leads $ADDRESS`),
  ).toMatch(/too few etcd members serve under another leader than cp1/);
}, 120_000);

it("all members count three voters once the lost one has joined again, also if it has led", () => {
  expect(
    run(`${saveWrongCheckpoints}; await lead 3
      stop 1; start 1; await etcdctl_at 127.0.0.1 endpoint status
      stop 2; start 2; await etcdctl_at 127.0.0.2 endpoint status
      echo "$(count_voters 1) voters"; report
      source /repair/aside.sh; source /repair/repair-etcd.sh
      on 3; repair_leadership "$MEMBERS"; guard_etcd "$MEMBERS"; find_asked $ADDRESS
      stop 3; rm -r /data/cp3; etcdctl_at $asked member remove "$(member_ids $asked $ADDRESS)" >>$LOG; join 3
      stop 1; start 1; await serves 127.0.0.1
      echo "$(count_voters 1) and $(count_voters 2) voters"; report`),
  ).toBe(`2 voters\n${lacking("127.0.0.3")}3 and 3 voters\n${lacking("")}`);
}, 120_000);
