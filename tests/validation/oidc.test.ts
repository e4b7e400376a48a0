// docs/operate/certificates.md#login-with-oidc with the real API servers and kubectl, under the hardened profile.
import { load } from "js-yaml";
import { minor as minorOf } from "semver";

import { argumentsOf } from "../../config/common/extraArgs";
import { weakenedControls } from "../../config/presets/weakenedControls";
import { withProfile } from "../../config/presets/withProfile";
import type { SpecInput } from "../../config/schema/spec";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, otherReleases } from "../../lab/build/versions";
import { tasks } from "../e2e/support/manual/tasks";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { installKubelogin, oidcProvider, type Claims } from "../support/oidcProvider";
import { Sandbox } from "../support/sandbox";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";
import { inputOf } from "../support/stackFiles";

/** The oldest release, the first ones for which the page has another file, and the one that the lab always builds. */
const releases = [...otherReleases, ...currentReleases].filter(({ version }) =>
  /^1\.(30\.|32\.|34\.|37\.2)/.test(version),
);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const provider = oidcProvider("127.0.0.1");
let machine: Sandbox;

beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

const configIn = (text: string) => (load(text) as { config: SpecInput }).config;

/** The page's settings, with the changes that it names for a version. */
function settingsFor(version: string): SpecInput {
  let text = provider.trustedIn(tasks.trustProvider().settings);
  if (minorOf(version) < 34) text = text.replace(/apiserver\.config\.k8s\.io\/v1/, "$&beta1");
  if (minorOf(version) < 32) text = text.replace(/^( *)anonymous:\n(\1 .*\n)+/m, "");
  const { kubernetes, ...others } = configIn(text);
  return { ...others, profile: "hardened", kubernetes: { ...kubernetes, version } };
}

/** Starts the provider, etcd and an API server with these arguments. No controller runs, so it creates what they would. */
const start = `set -e; cd /tmp; PATH=/programs:$PATH
trap 'kill -KILL $(jobs -p)' EXIT
${provider.install}
(cd site && exec ${provider.serve}) </dev/null >provider.log 2>&1 &
openssl genrsa -out sa.key 2048
echo 'token,admin,1,system:masters' >tokens
/etcd/etcd --data-dir=data --unsafe-no-fsync >etcd.log 2>&1 &
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=certs --advertise-address=192.168.1.21 --token-auth-file=tokens \\
  --service-account-{key,signing-key}-file=sa.key --service-account-issuer=https://issuer --authorization-mode=Node,RBAC \\
  --bind-address=127.0.0.1 "$@" >server.log 2>&1 &
status() { curl -ks -o /dev/null -w '%{http_code}' "https://127.0.0.1:6443$1"; }
until [[ $(status /readyz) == 200 ]]; do kill -0 $!; /usr/bin/sleep 0.5; done
status /version >version
kubectl config set-cluster test --server=https://127.0.0.1:6443 --certificate-authority=certs/apiserver.crt
kubectl config set-credentials admin --token=token
kubectl config set-context test --cluster=test --user=admin
kubectl config use-context test
kubectl create configmap kube-root-ca.crt --from-file=ca.crt=certs/apiserver.crt
kubectl get clusterrole system:aggregate-to-view -o json | /usr/bin/jq '.metadata = {name: "view"}' | kubectl replace -f -
kubectl create -f binding.yaml
${installKubelogin}`;

const usual = { aud: "kubernetes", email: "ada@example.com", groups: ["developers"] };

/** By name: how a token differs from the usual one, what kubectl is asked, and a part of its answer. */
const requests: Record<string, readonly [Claims, string, string]> = {
  read: [{}, "get configmap kube-root-ca.crt -o name", "configmap/kube-root-ca.crt"],
  secrets: [{}, "get secrets", "Forbidden"],
  write: [{}, "create configmap new", "is forbidden"],
  otherGroup: [{ groups: ["sales"] }, "get configmaps", "Forbidden"],
  masters: [{ groups: ["system:masters"] }, "get configmaps", "Forbidden"],
  otherClient: [{ aud: "other" }, "get configmaps", "You must be logged in"],
  unverified: [{ email_verified: false }, "get configmaps", "You must be logged in"],
  expired: [{ exp: 1 }, "get configmaps", "You must be logged in"],
};

it("the example has the page's settings", () => {
  const parsed = ({ kubernetes, addons = [] }: SpecInput) => [
    kubernetes.cluster,
    Object.entries(kubernetes.files ?? {}).map(([name, text]) => [name, load(text)]),
    addons,
  ];
  expect(parsed(inputOf("examples/Pulumi.oidc.yaml"))).toEqual(
    parsed(configIn(tasks.trustProvider().settings)),
  );
});

it.each(releases.map(({ version }) => version))(
  "with Kubernetes %s, the page's kubeconfig has the rights of the token's group",
  (version) => {
    const spec = specOf(stackFile({}, settingsFor(version)));
    const { cluster, files } = withProfile(spec).kubernetes;
    for (const [name, text] of Object.entries(files))
      machine.write(`/etc/kubernetes/files/${name}`, text);
    machine.write("/tmp/binding.yaml", spec.addons[0]?.manifest ?? "");
    machine.mount(programsOf(version), "/programs");
    machine.mount(folderOf(etcd), "/etcd");
    const { whoami, rights, ...write } = tasks.oidcKubeconfig();
    const program = [
      start,
      ...Object.values(write).map((command) => command.replace("192.168.1.10", "127.0.0.1")),
      `export ID_TOKEN=${provider.token(usual)}`,
      // The API server fetches the provider's keys in the background.
      `for _ in {1..30}; do ${whoami} >whoami && break; /usr/bin/sleep 0.5; done`,
      `${rights} | sort -u >rights`,
      "kubectl create clusterrolebinding viewer --clusterrole view --user viewer",
      "until kubectl auth can-i list pods --as viewer; do /usr/bin/sleep 0.1; done",
      "kubectl auth can-i --list --as viewer | sort -u >viewer",
      ...Object.entries(requests).map(
        ([name, [claims, args]]) =>
          `ID_TOKEN=${provider.token({ ...usual, ...claims })} kubectl --kubeconfig oidc.conf ${args} >${name} 2>&1 || true`,
      ),
    ];
    const args = argumentsOf(cluster["apiServer"]).map(
      ([name, value]) => `--${String(name)}=${String(value)}`,
    );
    const { code, stderr } = machine.run(["bash", "-c", program.join("\n"), "-", ...args], "");
    expect(code === 0 ? "" : `${machine.read("/tmp/server.log")?.slice(-1000)}${stderr}`).toBe("");

    expect(machine.read("/tmp/whoami")).toMatch(
      /oidc:ada@example\.com\nGroups +\[oidc:developers system:authenticated\]/,
    );
    expect(machine.read("/tmp/rights")).toMatch(/^pods .*\[get list watch\]$/m);
    expect(machine.read("/tmp/rights")).toBe(machine.read("/tmp/viewer"));
    for (const [name, [, , answer]] of Object.entries(requests))
      expect([name, machine.read(`/tmp/${name}`)]).toEqual([name, expect.stringContaining(answer)]);
    expect(machine.read("/tmp/oidc.conf")).not.toMatch(/client-key|token:|secret/);
    expect(machine.read("/var/log/kubeadm-ha/audit/audit.log")).toContain("oidc:ada@example.com");
    // Before 1.32 the profile cannot limit anonymous requests, with or without a provider.
    const isLimited = minorOf(version) >= 32;
    expect(machine.read("/tmp/version")).toBe(isLimited ? "401" : "200");
    expect(weakenedControls(spec, {})).toHaveLength(isLimited ? 0 : 1);
  },
);
