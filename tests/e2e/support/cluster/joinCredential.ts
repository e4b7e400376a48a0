import { X509Certificate } from "node:crypto";

import { appliedIn, clusterIn } from "../../../../cli/shared/project/state";
import { pulumi } from "../../../../lab/pulumi";
import type { Suite } from "../suite/suite";
import { clientOf } from "./credentials";

/** Lets a host request a kubelet's certificate for this name, and wait until it is issued. The kubeconfig comes on standard input. */
const requestFor = (name: string): string => `set -eo pipefail
  file=$(mktemp -p /run); trap 'rm "$file"' EXIT; cat >"$file"
  as_joiner() { kubectl --kubeconfig "$file" --cache-dir=/run/kubeadm-ha/kubectl "$@"; }
  request=$(openssl ecparam -name prime256v1 -genkey -noout |
    openssl req -new -key /dev/stdin -subj /O=system:nodes/CN=system:node:${name} | base64 -w0)
  created=$(as_joiner create --validate=false -o name -f - <<<'{"apiVersion": "certificates.k8s.io/v1",
    "kind": "CertificateSigningRequest", "metadata": {"generateName": "test-"}, "spec": {"request": "'"$request"'",
    "signerName": "kubernetes.io/kube-apiserver-client-kubelet", "usages": ["digital signature", "client auth"]}}')
  as_joiner wait "$created" --for='jsonpath={.status.certificate}' --timeout=60s`;

/** Expects that no binding of the shared join credential of releases before 2.0 is left. */
export async function expectNoJoiners(suite: Suite): Promise<void> {
  const bindings = await suite.kubectl("get rolebindings,clusterrolebindings -A -o wide");
  expect(bindings).toContain("kubeadm:kubelet-config");
  expect(bindings).not.toContain("kubeadm-ha:joiners");
}

/**
 * Expects that the credential with which w1 has joined lasts at most a day, and gets a certificate for its own name only.
 *
 * @param state the export of the stack with its secrets. Default: that of the suite's own stack.
 */
export async function expectOwnJoinCredential(suite: Suite, state?: string): Promise<void> {
  const worker = "w1";
  state ??= (await pulumi(suite.lab, ["stack", "export", "--show-secrets"])).stdout;
  const input = appliedIn(clusterIn(state)!).applied(`${worker}-join`)?.JOIN_KUBECONFIG ?? "";
  const { validTo } = new X509Certificate(clientOf(input));
  expect(Date.parse(validTo)).toBeLessThan(Date.now() + 86_400_000);
  expect(await suite.outputOf(worker, requestFor(worker), input)).toContain("condition met");
  const { code, stderr } = await suite.onHost(worker, requestFor("cp1"), { input });
  expect([code, stderr]).toEqual([
    1,
    expect.stringContaining(`can only create a node CSR with CN=system:node:${worker}`),
  ]);
  await expectNoJoiners(suite);
}
