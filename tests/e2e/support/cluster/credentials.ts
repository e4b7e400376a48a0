import { kubeconfigEntriesIn } from "../../../../cli/commands/kubeconfig/entries";
import { clusterStatus } from "../../../../lab/pulumi";
import type { Suite } from "../suite/suite";

/** The client certificate of a kubeconfig and its key, in PEM. */
export function clientOf(kubeconfig: string): string {
  const { user } = kubeconfigEntriesIn(kubeconfig);
  return ["client-certificate-data", "client-key-data"]
    .map((key) => Buffer.from(String(user[key]), "base64").toString())
    .join("");
}

/**
 * The statuses with which the API servers on these hosts answer a request for the Nodes.
 *
 * @param credential a token, or a certificate with its key in PEM.
 */
export function statusesFor(
  suite: Suite,
  hosts: readonly string[],
  credential: string,
  path = "/api/v1/nodes",
): Promise<number[]> {
  const isToken = !credential.includes("BEGIN CERTIFICATE");
  const ask = `file=$(mktemp -p /run); trap 'rm "$file"' EXIT; cat >"$file"
    curl -sk -m 20 -o /dev/null -w '%{http_code}' ${isToken ? '-H @"$file"' : '--cert "$file"'} https://127.0.0.1:6443${path}`;
  const input = isToken ? `Authorization: Bearer ${credential}` : credential;
  return Promise.all(hosts.map(async (host) => Number(await suite.outputOf(host, ask, input))));
}

/** What kubectl prints with this kubeconfig, which must also know the API servers' CA. @throws if it fails. */
export function kubectlWith(suite: Suite, kubeconfig: string, args: string): Promise<string> {
  const run = `file=$(mktemp -p /run); trap 'rm "$file"' EXIT; cat >"$file"
    kubectl --kubeconfig "$file" --cache-dir=/run/kubeadm-ha/kubectl --request-timeout=20s ${args}`;
  return suite.outputOf("cp1", run, kubeconfig);
}

/** What `kubeadm-ha status` says of a replacement of keys. */
export async function keyReplacement(suite: Suite): Promise<any> {
  const { stdout } = await clusterStatus(suite.lab, ["--json", "--wait", "20s"]);
  return JSON.parse(stdout).keyReplacement;
}
