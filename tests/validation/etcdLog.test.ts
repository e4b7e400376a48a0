import { execFileSync } from "node:child_process";

import { scriptsPath } from "../../components/programs/bundle";
import { requiredIntermediateEtcd } from "../../config/facts/etcdReleases";
import { etcdRelease } from "../../lab/build/recipes/etcdRelease";
import { buildFirst } from "../support/builtPrograms";
import { Sandbox } from "../support/sandbox";

const releases = ["3.5.37", "3.6.8", "3.7.5"];
const folderOf = buildFirst(releases.map(etcdRelease));
const pki = "/var/lib/kubeadm-ha/pki/etcd";

/** One certificate is the CA, the member and the client. */
const [key = "", certificate = ""] = execFileSync(
  "openssl",
  `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout - -subj /CN=etcd
  -addext subjectAltName=IP:127.0.0.1`.split(/\s+/),
  { encoding: "utf8", stdio: "pipe" },
).split(/(?=-----BEGIN CERTIFICATE)/);

let machine: Sandbox;
beforeAll(() => {
  machine = new Sandbox();
  machine.installScripts("etcd");
  for (const release of releases) machine.mount(folderOf(etcdRelease(release)), `/v${release}`);
  const etcdctl = '#!/usr/bin/bash\nexec /v3.7.5/etcdctl "$@"\n';
  machine.write("/.usr-local/lib/kubeadm-ha/etcdctl", etcdctl, 0o755);
  for (const name of ["ca.crt", "client.crt"]) machine.write(`${pki}/${name}`, certificate);
  machine.write(`${pki}/client.key`, key);
});
afterAll(() => machine.remove());

/** Starts a release with the data of the one before, and runs a script when it serves. @returns what that prints, or etcd's panic. */
function withEtcd(release: string, script: string): string {
  const text = `
    source ${scriptsPath}/load.sh ${scriptsPath}; unset BASH_ENV; unset -f sleep
    HOST_NAME=m1 STEP=test
    /usr/bin/timeout 55 /v${release}/etcd --data-dir /tmp/data --snapshot-count 2500 --{listen,advertise}-client-urls=https://127.0.0.1:2379 \\
      --client-cert-auth --cert-file=${pki}/client.crt --key-file=${pki}/client.key --trusted-ca-file=${pki}/ca.crt &>/tmp/log &
    member=$!
    trap 'kill $member 2>/dev/null; wait' EXIT
    until serves 127.0.0.1; do
      kill -0 $member 2>/dev/null || { grep -m 1 ^panic: /tmp/log; exit; }
      sleep 0.2
    done
    ask() { etcdctl_at 127.0.0.1 "$@"; }
    ${script}`;
  const { stdout, stderr } = machine.run(["bash", "-c", text], "");
  return stdout + stderr;
}

it("etcd 3.7 has all data after the steps have made a log with entries of 3.5 ready for it", () => {
  expect(withEtcd("3.5.37", "ask put name value")).toBe("OK\n");
  // The member must have raised the cluster's version, or 3.7 would refuse the data for that reason.
  const raised = `until [[ $(ask endpoint status -w fields) == *'"StorageVersion" : "3.6'* ]]; do sleep 0.5; done`;
  expect(withEtcd("3.6.8", raised)).toBe("");

  expect(withEtcd("3.6.8", "make_etcd_ready_for 127.0.0.1 3.7.5")).toBe("");
  const data = `ask get --prefix ''; ask endpoint status -w fields | status_field Revision`;
  expect(withEtcd("3.7.5", data)).toBe("name\nvalue\n2\n");
}, 300_000);

it.each(["3.6.0", "3.7.0"])("the plan and the hosts want the same release before %s", (release) => {
  const script = `source ${scriptsPath}/shared/versions.sh; lowest_etcd_before ${release[2]}`;
  expect(machine.run(["bash", "-c", script], "").stdout).toBe(requiredIntermediateEtcd(release));
});
