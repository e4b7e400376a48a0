import { etcdRelease } from "../../lab/build/recipes/etcdRelease";
import { versions } from "../../lab/build/versions";
import { buildFirst } from "../support/builtPrograms";
import { damageDatabase, proposedRestore } from "../support/restoreSource";
import { Sandbox, succeeded, type Outcome } from "../support/sandbox";

const releases = ["3.5.37", "3.6.8", versions.etcd];
const folderOf = buildFirst(releases.map(etcdRelease));

const MEMBERS = "cp1 127.0.0.1\ncp2 127.0.0.2\ncp3 127.0.0.3\n";
const databaseOf = (host: string): string => `/hosts/${host}/etcd/member/snap/db`;

/** Three hosts share one sandbox. `on` gives it the directories of a host. Members end with the text that has started them. */
const functions = `STEP=test LOG=/tmp/log; declare -A pids
  trap 'kill -KILL \${pids[@]} 2>/dev/null || true; wait 2>/dev/null' EXIT
  on() {
    HOST_NAME=$1 ADDRESS=127.0.0.\${1#cp}
    ln -sfn /hosts/$1/etcd $ETCD_DATA
    ln -sfn /hosts/$1/state $STATE
  }
  start() {
    local name address
    for name; do
      address=127.0.0.\${name#cp}
      $LIBRARY/etcd --name $name --data-dir /hosts/$name/etcd --listen-client-urls https://$address:2379 \\
        --advertise-client-urls https://$address:2379 --listen-peer-urls http://$address:2380 \\
        --initial-advertise-peer-urls http://$address:2380 --cert-file /pki/etcd/client.crt --key-file /pki/etcd/client.key \\
        --initial-cluster cp1=http://127.0.0.1:2380,cp2=http://127.0.0.2:2380,cp3=http://127.0.0.3:2380 >/tmp/$name.log 2>&1 &
      pids[$name]=$!
    done
  }
  crash() { kill -KILL \${pids[$1]}; wait \${pids[$1]} 2>/dev/null || true; }
  await() { until "$@" >>$LOG 2>&1; do command sleep 0.1; done; }
  # The member has the write, and a snapshot makes it commit its database.
  commit() { await serves 127.0.0.\${1#cp}; etcdctl_at 127.0.0.\${1#cp} snapshot save /tmp/discarded >>$LOG 2>&1; }
  `;

describe.each(releases)("with etcd %s", (release) => {
  const machine = new Sandbox();
  afterAll(() => machine.remove());

  function run(text: string): string {
    const { code, stdout, stderr } = machine.bash(functions + text);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    return stdout.trim();
  }

  function inspect(host: string): string {
    return run(`on ${host}; inspect_etcd_data $ADDRESS`);
  }

  function fetch(host: string, FROM: string, RESTORE: string): Outcome {
    const others = ["cp1", "cp2", "cp3"].filter((name) => name !== host);
    const INSPECTED = others.map(inspect).join("\n");
    run(`on ${host}`);
    const parameters = { HOST_NAME: host, MEMBERS, FROM, RESTORE, INSPECTED };
    return machine.step("fetch-snapshot", { ...parameters, EVEN_IF_HEALTHY: "no" });
  }

  /** @returns the value of the last write in the restored etcd. */
  function restore(host: string, from: string, id: string): string {
    expect(fetch(host, from, id)).toEqual(succeeded);
    return run(`on ${host}; RESTORE=${id} FROM=${from}; replace_data
      start ${host}; await serves $ADDRESS; etcdctl_at $ADDRESS get /last --print-value-only`);
  }

  // cp2 has missed the last write, whose revision is 5.
  beforeAll(() => {
    machine.mount(folderOf(etcdRelease(release)), "/opt/etcd");
    run(`ln -s /opt/etcd/* $LIBRARY/
      mkdir -p /pki/etcd /hosts/cp{1,2,3}/{etcd,state} && cd /pki/etcd
      for state in /hosts/*/state; do ln -s /pki $state/pki; done
      openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout client.key -out client.crt \\
        -subj /CN=etcd -addext subjectAltName=IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3 2>>$LOG
      cp client.crt ca.crt
      on cp3; start cp1 cp2 cp3; await serves $ADDRESS
      for kind in pods secrets; do
        { echo; printf "put /registry/$kind/%s $(printf %07000d 0)\\n" {1..100}; printf '\\n\\n'; } |
          $LIBRARY/etcdctl --endpoints=https://$ADDRESS:2379 --cacert=ca.crt --command-timeout=30s txn >>$LOG
      done
      etcdctl_at $ADDRESS put /last older >>$LOG
      commit cp2; crash cp2; await serves $ADDRESS
      etcdctl_at $ADDRESS put /last newest >>$LOG
      commit cp1; commit cp3; crash cp1; crash cp3
      cp -a --sparse=always /hosts /original`);
  });
  beforeEach(() => void run("rm -r /hosts; cp -a --sparse=always /original /hosts"));

  it("a damaged member is refused, and the printed section restores the last write of the intact one", () => {
    run(["cp1", "cp2"].map((host) => damageDatabase(databaseOf(host))).join("\n"));
    const files = "find /hosts -type f -printf '%p %s %T@\\n' | sort";
    const before = run(files);
    const { code, stderr } = fetch("cp1", "member", "r1");
    expect(code).toBe(1);
    expect(stderr).toContain(
      "the data of the etcd member on this host are damaged; nothing was changed\n" +
        "    the member on cp1: damaged\n" +
        "    the member on cp2: damaged\n" +
        "    the member on cp3: intact, revision 5\n",
    );
    expect(run(files)).toBe(before);
    const { host, from } = proposedRestore(stderr);
    expect(restore(host, from, "r2")).toBe("newest");
  });

  it.each([
    ["cut off", "truncate -s 65536 $MEMBER_DATABASE"],
    ["without any content", ": >$MEMBER_DATABASE"],
    ["missing", "rm $MEMBER_DATABASE"],
    ["zeroed", "dd if=/dev/zero of=$MEMBER_DATABASE bs=4096 seek=2 count=256 conv=notrunc 2>>$LOG"],
  ])("a database that is %s counts as damaged", (_, damage) => {
    run(`on cp1; ${damage}`);
    expect(inspect("cp1")).toBe("cp1 member damaged 0");
  });

  it("a running member reports the last write that it has applied: with quorum, without, and after a restart", () => {
    const printed = run(`on cp3; start cp1 cp3; await serves $ADDRESS
      etcdctl_at $ADDRESS put /last 6 >>$LOG; inspect_etcd_data $ADDRESS
      etcdctl_at $ADDRESS put /last 7 >>$LOG; crash cp1; inspect_etcd_data $ADDRESS
      is_locked() { ! flock -ns $MEMBER_DATABASE true; }
      crash cp3; start cp3; await is_locked; inspect_etcd_data $ADDRESS
      ls $STATE`);
    expect(printed.split("\n")).toEqual([
      "cp3 member intact 6",
      "cp3 member intact 7",
      "cp3 member intact 7",
      "pki",
    ]);
  });

  it("an older member is only restored by its path, and the data that this puts aside lead back", () => {
    const { stderr } = fetch("cp2", "member", "r1");
    expect(stderr).toContain("cp1 has newer data than the etcd member on this host");
    const path = /set restore\.from: (\S+);/.exec(stderr)?.[1] ?? "";
    run("for host in cp1 cp3; do on $host; put_data_aside; done");
    expect(restore("cp2", path, "r1")).toBe("older");
    const aside = run("on cp3; echo $REPLACED_DATA/*/snap/db");
    run("on cp2; put_data_aside");
    expect(restore("cp3", aside, "r2")).toBe("newest");
    expect(run(`on cp3; snapshot_revision ${aside}`)).toBe("5");
  });

  it("after a restore from the wrong member has failed, the right member is restored from what was put aside", () => {
    run(`for host in cp1 cp3; do on $host; put_data_aside; done
      on cp2; RESTORE=r1 FROM=member; replace_data`);
    expect(inspect("cp2")).toMatch(/^cp2 member intact 4\ncp2 \/var\/\S+\/snap\/db intact 4$/);
    expect(restore("cp3", "member", "r2")).toBe("newest");
  });
});
