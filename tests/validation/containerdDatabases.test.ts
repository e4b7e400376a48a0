// The diagnosis of `kubeadm-ha repair`, with the real containerd.
import { join } from "node:path";

import { containerd } from "../../lab/build/recipes/containerd";
import { versions } from "../../lab/build/versions";
import { buildFirst } from "../support/builtPrograms";
import { containerdDatabases, zeroFirstPages } from "../support/containerdDatabases";
import { Sandbox } from "../support/sandbox";

const release = containerd(versions.containerd, versions.containerd);
const folderOf = buildFirst([release]);

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  machine.mount(folderOf(release), "/opt/containerd");
  machine.mount(join(__dirname, "../../components/scripts/repair"), "/repair");
  machine.write(
    "/etc/containerd/config.toml",
    'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n',
  );
});
afterEach(() => machine.remove());

/** Gives containerd a snapshot, runs a command while containerd is stopped, and examines containerd after its next start. */
function diagnosisAfter(command: string): string {
  const { stdout, stderr } = machine.bash(`LOG=/tmp/log PATH=/opt/containerd:$PATH
    source /repair/findings.sh; source /repair/diagnose-node.sh
    service_state() { echo runs; }
    has_cri() { :; }
    start() {
      setpriv --pdeathsig KILL containerd &>/tmp/containerd.log &
      until grep -qs 'successfully booted' /tmp/containerd.log; do kill -0 $!; command sleep 0.1; done
    }
    trap 'kill $!; wait' EXIT
    start
    ctr -n k8s.io snapshots prepare new &>>$LOG; ctr -n k8s.io snapshots commit layer new &>>$LOG
    kill $!; wait; rm /tmp/containerd.log
    ${command}
    start
    examine_containerd || true`);
  return stdout + stderr;
}

it("a healthy containerd has no finding", () => {
  expect(diagnosisAfter("true")).toBe("");
}, 60_000);

it.each(containerdDatabases)(
  "a containerd that runs with zeros at the beginning of %s is damaged",
  (database) => {
    expect(diagnosisAfter(zeroFirstPages(`/var/lib/containerd/${database}`))).toMatch(
      /^containerd\tdamaged\t.*\t.*invalid database\n$/,
    );
  },
  60_000,
);
