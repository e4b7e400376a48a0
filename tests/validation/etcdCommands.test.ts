import { execFileSync } from "node:child_process";

import { membersIn, memberTable } from "../../cli/commands/etcd/members";
import { scriptsPath } from "../../components/programs/bundle";
import { ownOutput } from "../../components/programs/ownOutput";
import { stepCall } from "../../components/programs/stepCommand";
import type { Values } from "../../components/steps/steps";
import { hostLines } from "../../components/text/records";
import { etcdRelease } from "../../lab/build/recipes/etcdRelease";
import { etcd } from "../../lab/build/recipes/programs";
import { buildFirst } from "../support/builtPrograms";
import { Sandbox } from "../support/sandbox";

const recipes = [etcdRelease("3.5.37"), etcd];
const folderOf = buildFirst(recipes);
const hosts = [1, 2, 3].map((n) => ({ name: `m${n}`, address: `127.0.0.${n}` }));
const pki = "/var/lib/kubeadm-ha/pki/etcd";
const quota = 8 * 1024 ** 2;

/** One certificate is the CA, each member and the client. */
const [key = "", certificate = ""] = execFileSync(
  "openssl",
  `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout - -subj /CN=etcd
  -addext subjectAltName=${hosts.map(({ address }) => `IP:${address}`).join()}`.split(/\s+/),
  { encoding: "utf8", stdio: "pipe" },
).split(/(?=-----BEGIN CERTIFICATE)/);

/** The program of `defragment-etcd`. Its ACTION and MEMBER_ID come from the environment. */
const defragmentation = stepCall(
  { name: "m1", user: "root" },
  "defragment-etcd",
  { MEMBERS: hostLines(hosts) } as Values<"defragment-etcd">,
  { isMarked: false },
).input;

/**
 * Starts three members, which end with the shell, or else before the sandbox's time is over. `step` and `defragment` write their output
 * into a file. `defragment` calls the step's actions as the command does.
 */
const start = `
  source ${scriptsPath}/load.sh ${scriptsPath}; set +e; unset BASH_ENV; unset -f sleep
  trap 'kill -USR1 $(jobs -p); wait' EXIT
  for n in 1 2 3; do
    (
      /usr/bin/timeout -s KILL 55 $LIBRARY/etcd --name m$n --data-dir /tmp/m$n --quota-backend-bytes $quota --election-timeout 2000 \
        --{listen,advertise}-client-urls=https://127.0.0.$n:2379 --{listen,initial-advertise}-peer-urls=https://127.0.0.$n:2380 \
        --initial-cluster ${hosts.map(({ name, address }) => `${name}=https://${address}:2380`).join()} \
        --{,peer-}cert-file=${pki}/client.crt --{,peer-}key-file=${pki}/client.key --{,peer-}trusted-ca-file=${pki}/ca.crt &
      trap 'kill -KILL -- -$!' USR1
      wait
    ) &>/tmp/m$n.log &
    members[n]=$!
  done
  soon() { for _ in {1..100}; do "$@" && return; sleep 0.2; done; tail -n 5 /tmp/m1.log; exit 1; }
  ask() { etcdctl_at 127.0.0.1 "$@"; }
  step() { ${scriptsPath}/run "$2" <<<"HOST_NAME=m1 MEMBERS='${hostLines(hosts)}'" &>"/tmp/$1"; }
  defragment() {
    ACTION=begin bash /defragment >/tmp/turns || return
    grep -v '^member ' /tmp/turns
    for id in $(awk '$1 == "member" { print $2 }' /tmp/turns); do ACTION=member MEMBER_ID=$id bash /defragment || return; done
    ACTION=end bash /defragment
  } &>"/tmp/$1"
  for n in 1 2 3; do soon serves 127.0.0.$n; done`;

/** With a higher quota the members get more data than fit later. Then they get room again, and fail one after the other. */
const stories = [
  `head -c 1200000 /dev/zero >/tmp/value
  for i in {1..8}; do
    $LIBRARY/etcdctl --endpoints=https://127.0.0.1:2379 --cacert=${pki}/ca.crt --cert=${pki}/client.crt --key=${pki}/client.key \
      put "filling/$i" </tmp/value >/dev/null
  done`,
  `has_alarm() { ! ask put more data &>/dev/null && [[ -n $(ask alarm list) ]]; }
  soon has_alarm
  step full list-etcd-members
  defragment stillFull`,
  `ask del --prefix filling/ >/dev/null
  step before list-etcd-members
  defragment emptied
  ask put written again >/tmp/written
  step after list-etcd-members`,
  `kill -USR1 "\${members[3]}"
  soon serves 127.0.0.1
  step oneDown list-etcd-members
  defragment refused
  kill -USR1 "\${members[2]}"
  step twoDown list-etcd-members`,
];

describe.each(recipes)("with $name", (recipe) => {
  let machine: Sandbox;
  const printed = (name: string) => ownOutput(machine.read(`/tmp/${name}`));
  const members = (name: string) => membersIn(printed(name), hosts);

  beforeAll(() => {
    machine = new Sandbox();
    machine.mount(folderOf(recipe), "/programs");
    machine.installScripts("etcd");
    for (const name of ["etcd", "etcdctl"]) {
      const program = `#!/usr/bin/bash\nexec /programs/${name} "$@"\n`;
      machine.write(`/.usr-local/lib/kubeadm-ha/${name}`, program, 0o755);
    }
    for (const name of ["ca.crt", "client.crt"]) machine.write(`${pki}/${name}`, certificate);
    machine.write(`${pki}/client.key`, key);
    machine.write("/defragment", defragmentation);
    for (const [i, story] of stories.entries()) {
      const script = `quota=${i === 0 ? 8 * quota : quota}\n${start}\n${story}`;
      expect(machine.run(["bash", "-c", script], "").stdout).toBe("");
    }
  });
  afterAll(() => machine.remove());

  it("the members show their roles, sizes and the alarm", () => {
    const all = members("full");
    expect(all.map(({ role }) => role).sort()).toEqual(["follower", "follower", "leader"]);
    for (const member of all) {
      expect(member).toMatchObject({
        state: "healthy",
        quotaBytes: quota,
        version: recipe.name.slice(5),
      });
      expect(member.bytesInUse).toBeGreaterThan(quota);
    }
    expect(memberTable(all)).toMatch(/^m\d +127\.0\.0\.\d +[0-9a-f]+ +healthy .* 8 MiB +NOSPACE$/m);
  });

  it("the alarm stays while the data fill the quota", () => {
    expect(printed("stillFull")).toMatch(/still uses \d+ of its 8 MiB, so the alarm NOSPACE stays/);
  });

  it("after a deletion all are defragmented, the leader last, and accept writes again", () => {
    const leader = members("before").find(({ role }) => role === "leader")?.name;
    expect(printed("emptied").trimEnd().split("\n")).toEqual([
      expect.stringMatching(/^compacted/),
      ...["m\\d", "m\\d", leader].map((name) =>
        expect.stringMatching(`^${name}: [1-9]\\d* MiB before, 0 MiB now`),
      ),
      expect.stringMatching(/^disarmed the alarm NOSPACE/),
    ]);
    expect(printed("written")).toBe("OK\n");
    expect(members("after").flatMap(({ alarms }) => alarms)).toEqual([]);
  });

  it("nothing is defragmented while a member is down", () => {
    expect(members("oneDown").map(({ state }) => state)).toEqual([
      "healthy",
      "healthy",
      "unreachable",
    ]);
    expect(printed("refused")).toMatch(/^m1: defragment-etcd: .* these are not: m3\n {2}fix: /);
  });

  it("without a majority the last member still reports", () => {
    expect(members("twoDown").map(({ state }) => state)).toEqual([
      "unhealthy",
      "unreachable",
      "unreachable",
    ]);
  });

  it("a member that is not in the stack, and a host that is no member, are shown as such", () => {
    const others = [...hosts.slice(1), { name: "new", address: "127.0.0.9" }];
    expect(membersIn(printed("after"), others).slice(2)).toMatchObject([
      { name: "new", state: "absent", inStack: true },
      { name: "m1", state: "healthy", inStack: false },
    ]);
  });
});
