import { argumentsOf } from "../../config/common/extraArgs";
import { withProfile } from "../../config/presets/withProfile";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, otherReleases } from "../../lab/build/versions";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { Sandbox } from "../support/sandbox";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

/** The oldest release, the first ones with each version of the AuthenticationConfiguration, and the one that the lab always builds. */
const releases = [...otherReleases, ...currentReleases].filter(({ version }) =>
  /^1\.(30\.|32\.|34\.|37\.2)/.test(version),
);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
let machine: Sandbox;

beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

/** Starts etcd and an API server with these arguments, and writes its answers to files. */
const program = `cd /tmp
openssl genrsa -out sa.key 2048
echo 'token,admin,1,system:masters' >tokens
/etcd/etcd --data-dir=data --unsafe-no-fsync >etcd.log 2>&1 &
/programs/kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=certs --advertise-address=192.168.1.21 --token-auth-file=tokens \\
  --service-account-{key,signing-key}-file=sa.key --service-account-issuer=https://issuer --authorization-mode=Node,RBAC \\
  --allow-privileged --disable-admission-plugins=ServiceAccount "$@" >server.log 2>&1 &
trap 'kill -KILL $(jobs -p)' EXIT
status() { curl -ks -o /dev/null -w '%{http_code}' "https://127.0.0.1:6443$1"; }
until [[ $(status /readyz) == 200 ]]; do kill -0 $! || exit 1; /usr/bin/sleep 0.5; done
status /version >version
kube() { /programs/kubectl --server=https://127.0.0.1:6443 --insecure-skip-tls-verify --token=token "$@"; }
kube run agent --image=pause --privileged >default 2>&1
kube -n kube-system run agent --image=pause --privileged >kube-system 2>&1
kube create secret generic password --from-literal=password=open-sesame
until grep -qs '"verb":"create".*"resource":"secrets"' /var/log/kubeadm-ha/audit/audit.log; do /usr/bin/sleep 0.1; done`;

it.each(releases.map(({ version }) => version))(
  "the API server %s follows the hardened profile",
  (version) => {
    const spec = specOf(stackFile({}, { profile: "hardened", kubernetes: { version } }));
    const { cluster, files } = withProfile(spec).kubernetes;
    for (const [name, text] of Object.entries(files))
      machine.write(`/etc/kubernetes/files/${name}`, text);
    machine.mount(programsOf(version), "/programs");
    machine.mount(folderOf(etcd), "/etcd");
    const args = argumentsOf(cluster["apiServer"]).map(
      ([name, value]) => `--${String(name)}=${String(value)}`,
    );
    const { code } = machine.run(["bash", "-c", program, "-", ...args], "");
    expect(code === 0 ? "" : machine.read("/tmp/server.log")).toBe("");
    expect(machine.read("/tmp/version")).toBe(version.startsWith("1.30.") ? "200" : "401");
    expect(machine.read("/tmp/default")).toContain('violates PodSecurity "restricted:latest"');
    expect(machine.read("/tmp/kube-system")).toBe("pod/agent created\n");
    const log = machine.read("/var/log/kubeadm-ha/audit/audit.log");
    expect(log).not.toContain(Buffer.from("open-sesame").toString("base64"));
    expect(log).not.toContain('"requestURI":"/readyz');
  },
);
