// What a worker's join credential may do before a real API server, with the roles that the real kubeadm creates.
import { join } from "node:path";

import { joinCredentialParameters } from "../../components/render/keys/issuedKubeconfigs";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, currentVersion } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { keyPair } from "../support/keyPair";

jest.setTimeout(600_000);
const programsOf = buildReleasesFirst(currentReleases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();
const ca = keyPair("kubernetes");

async function succeed(...args: Parameters<ApiServer["bash"]>): Promise<string> {
  const { code, stdout, stderr } = await api.bash(...args);
  expect(code === 0 ? "" : stderr || api.log()).toBe("");
  return stdout;
}

beforeAll(async () => {
  const [certificate, key] = [api.write("ca.crt", ca.certificate), api.write("pki/ca.key", ca.key)];
  await api.start(programsOf(currentVersion), join(folderOf(etcd), "etcd"), undefined, {
    "client-ca-file": certificate,
    "authorization-mode": "Node,RBAC",
    "enable-admission-plugins": "NodeRestriction",
  });
  api.startControllers(["csrapproving", "csrsigning"], {
    "cluster-signing-cert-file": certificate,
    "cluster-signing-key-file": key,
  });
  const server = await api.kubectl("config view -o jsonpath={..server}");
  const parameters = joinCredentialParameters(["w1"], {
    ...{ address: "192.168.1.21", version: currentVersion, clusterName: "test" },
    endpoint: server.replace("https://", ""),
  });
  // This API server has signed its own certificate, which the credential must trust too.
  await succeed(
    `PKI=$STATE/pki NEXT_CA=$STATE/none
    cat $STATE/ca.crt $STATE/apiserver.crt >$PKI/ca.crt
    main >$STATE/join.conf
    for phase in "upload-config all" bootstrap-token "addon kube-proxy"; do
      kubeadm init phase $phase --kubeconfig $ADMIN_CONF --config /dev/stdin <<<"$KUBEADM_CONFIG"
    done`,
    "issue-kubeconfig",
    parameters,
  );
});
afterAll(() => api.stop());

/** Requests a kubelet's certificate with w1's credential, as the kubelet does, and prints the subject of what it gets. */
const request = (name: string) =>
  api.bash(
    `KUBELET_CONF=$STATE/join.conf KUBELET_CERTIFICATE=$STATE/kubelet/current.pem PKI=$STATE/pki
    FINAL_ERRORS=orbidden DRAFT=''
    request_client_certificate && openssl x509 -noout -subject -nameopt RFC2253 -in $KUBELET_CERTIFICATE`,
    "",
    { HOST_NAME: name },
  );

it("kubeadm reads with it all that a worker's join needs", async () => {
  // kubeadm writes into empty directories of its own, and finds no init system in its PATH.
  const output = await succeed(
    `unshare --map-root-user --mount bash -ec '
      mount -t tmpfs none /var/lib && mount -t tmpfs none /etc
      PATH=/nowhere "$0" join phase kubelet-start --discovery-file "$1" --node-name w1 --cri-socket unix:///nowhere 2>&1
      ls /var/lib/kubelet/config.yaml /etc/kubernetes/bootstrap-kubelet.conf' "$(command -v kubeadm)" $STATE/join.conf >$STATE/said ||
      cat $STATE/said >&2
    cat $STATE/said`,
  );
  expect(output).toMatch(/bootstrap-kubelet.conf\n\/var\/lib\/kubelet\/config.yaml\n$/);
});

it("it gets a kubelet's certificate for its own name, and none for another", async () => {
  expect((await request("w1")).stdout).toBe("subject=CN=system:node:w1,O=system:nodes\n");
  const other = await request("cp1");
  expect([other.code, other.stdout]).toEqual([1, ""]);
  expect(other.stderr).toContain("can only create a node CSR with CN=system:node:w1");
});

it("the shared credential of earlier releases loses its bindings, and no other binding goes", async () => {
  const bindings = () => api.kubectl("get rolebindings,clusterrolebindings -A -o name");
  const before = await bindings();
  const roles = {
    "-n kube-system create rolebinding --role": [
      ...["kubeadm:nodes-kubeadm-config", "kubeadm:kubelet-config", "kube-proxy"],
    ],
    "create clusterrolebinding --clusterrole": [
      ...["kubeadm:get-nodes", "system:node-bootstrapper"],
      "system:certificates.k8s.io:certificatesigningrequests:nodeclient",
    ],
  };
  for (const [create, names] of Object.entries(roles)) {
    for (const role of names) {
      const name = `kubeadm-ha:joiners:${role.replace(/^.*:/, "")}`;
      await api.kubectl(`${create} ${role} --group kubeadm-ha:joiners ${name}`);
    }
  }
  expect((await bindings()).match(/joiners/g)).toHaveLength(6);
  // A stack whose kubeconfig cannot be revoked passes no binding.
  await succeed("grant_access '' '' && grant_access '' ''");
  expect(await bindings()).toBe(before);
});
