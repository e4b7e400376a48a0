import { assignments } from "../../components/text/assignments";
import { ensureSystemPackages } from "../../lab/build/systemPackages";
import { lines } from "../../lab/output";
import { Sandbox, stubBody, type Outcome } from "../support/sandbox";

// The real restic, and one repository in a folder that the tests fill one after the other.
const machine = new Sandbox();
const nameOn = (day: number): string => `2027010${day}T000000Z-cp1-r${day}.db`;

beforeAll(async () => {
  await ensureSystemPackages(lines(), ["restic"]);
  machine.write("/.usr-local/lib/kubeadm-ha/etcdutl", stubBody("etcdutl"), 0o755);
  machine.write("/run/kubeadm-ha/.folder", "");
  usePassword("Tr0ub");
  expect(asCluster("aaaa", "restic init --quiet").code).toBe(0);
}, 600 * 1000);
afterAll(() => machine.remove());

function usePassword(RESTIC_PASSWORD: string): void {
  const settings = { RESTIC_PASSWORD, RESTIC_REPOSITORY: "local:/store", REPOSITORY_DAYS: "1" };
  machine.write("/var/lib/kubeadm-ha/backup.env", assignments(settings));
}

/** Runs bash text on a member of a cluster. `snapshot NAME` creates one in /tmp with the cluster's id in its data. */
function asCluster(id: string, text: string): Outcome {
  machine.write("/var/lib/kubeadm-ha/marker", `cluster=${id}\nname=cp1\nrole=control-plane\n`);
  return machine.bash(`HOST_NAME=cp1 STEP=test LOG=/tmp/log; : >$LOG; load_backup_settings
    snapshot() {
      echo "revision 7"$'\\n'"${id} $1" >/tmp/data
      { cat /tmp/data; openssl dgst -sha256 -binary /tmp/data; } >/tmp/$1
    }
    ${text}`);
}

function send(id: string, day: number, { withId = true } = {}): void {
  const name = nameOn(day);
  const command = withId
    ? `send_to_repository etcd /tmp ${name}`
    : `restic backup --quiet --stdin --stdin-filename ${name} --tag etcd,bytes-9 </tmp/${name}`;
  expect(asCluster(id, `snapshot ${name}; ${command}`)).toMatchObject({ code: 0, stderr: "" });
}

const fetch = (from: string): string =>
  `read_copies_for ${from}; get_snapshot ${from} "$(chosen_snapshot ${from})" /tmp/got; sed -n 2p /tmp/got`;

it("a copy without a cluster's id is `latest` only for the cluster whose data it has", () => {
  send("aaaa", 1, { withId: false });
  expect(asCluster("aaaa", fetch("latest")).stdout).toBe(`aaaa ${nameOn(1)}\n`);
  expect(asCluster("bbbb", fetch("latest")).stderr).toContain("seems to be another cluster's");
});

it("`latest` is this cluster's newest copy, and one without an id can still be named", () => {
  send("aaaa", 2);
  send("bbbb", 3);
  send("bbbb", 4, { withId: false });
  expect(asCluster("aaaa", fetch("latest")).stdout).toBe(`aaaa ${nameOn(2)}\n`);
  expect(asCluster("aaaa", fetch(nameOn(1))).stdout).toBe(`aaaa ${nameOn(1)}\n`);
  const { stdout } = machine.step("list-backups", { HOST_NAME: "cp1" });
  expect(stdout.match(/\S+\.db/g)).toEqual([1, 2, 4].map(nameOn));
});

it("a restore needs no write access, and works with a password that an earlier release has cut", () => {
  usePassword("Tr0ub#dor");
  const readOnly = "mount --bind /store /store; mount -o remount,bind,ro /store";
  const { stdout, stderr } = asCluster("aaaa", `${readOnly}; ${fetch("latest")}`);
  expect(stderr).toBe("");
  expect(stdout).toMatch(/^warning cp1: test: the password that you have saved does not open/);
  expect(stdout).toContain(`\naaaa ${nameOn(2)}\n`);
  expect(stdout).not.toContain("Tr0ub");
  usePassword("other#dor");
  expect(asCluster("aaaa", "open_repository create").stderr).toContain("wrong password");
  usePassword("Tr0ub");
});

it("a cluster deletes only its own old copies", () => {
  // The last twenty are always kept. Here it is one, and the age does not count.
  const keepOne = `run_restic() { [[ $1 != forget ]] || set -- "\${@:1:5}" --keep-last 1; restic --quiet "$@"; }`;
  send("aaaa", 5);
  expect(asCluster("aaaa", `${keepOne}; forget_old_copies etcd`).stdout).toBe("");
  expect(machine.list("/store/snapshots")).toHaveLength(4);
  const { stdout } = machine.step("list-backups", { HOST_NAME: "cp1" });
  expect(stdout.match(/\S+\.db/g)).toEqual([1, 4, 5].map(nameOn));
});

it("the state of a run, which comes without the stack file, can be fetched as the manual says", () => {
  const parameters = { HOST_NAME: "cp1", STACK: "prod", STATE_EXPORT: '{ "version": 3 }' };
  const { code, stdout, stderr } = machine.step("keep-stack", parameters);
  expect([code, stderr]).toEqual([0, ""]);
  const file = `/${stdout.trim()}-state.json`;
  const fetched = asCluster("aaaa", `restic dump latest ${file} --path ${file}`);
  expect(JSON.parse(fetched.stdout)).toEqual({ version: 3 });
});

it.each([
  ["a run, which sends no stack file, deletes no", {}, false],
  ["kubeadm-ha backup deletes each old", { STACK_FILE: "config: {}" }, true],
])("%s copy of the stack", (_, more, deletes) => {
  machine.stub("restic", `exec /usr/bin/restic "$@"`);
  machine.forget();
  const parameters = { HOST_NAME: "cp1", STACK: "prod", STATE_EXPORT: "{}", ...more };
  expect(machine.step("keep-stack", parameters)).toMatchObject({ code: 0 });
  expect(machine.calls("restic").join().includes("forget --tag stack")).toBe(deletes);
});
