// The ServiceAccounts whose tokens a worker has, or can ask for.
import { documentedRights, rightsOf, secretsReadBy } from "../../../support/workerTokens";
import type { Suite } from "../suite/suite";

/** Prints the claims of each token in a pod's volume, without the signature. Pods may end meanwhile. */
const printClaims =
  "find /var/lib/kubelet/pods -path '*/volumes/*' -type f -name token -exec cut -d . -f 2 {} + 2>/dev/null || true";

const distinct = (texts: readonly string[]): string[] => [...new Set(texts)].sort();

function accountsIn(printed: string): string[] {
  const claims = printed.split("\n").filter(Boolean);
  const subjects = claims.map(
    (encoded) => JSON.parse(Buffer.from(encoded, "base64url").toString()).sub as string,
  );
  return distinct(subjects.map((subject) => subject.split(":").slice(2).join("/")));
}

/** The accounts, as `namespace/account`, whose tokens are in the files of these hosts. */
export async function tokensOn(suite: Suite, hosts: readonly string[]): Promise<string[]> {
  const printed = await Promise.all(hosts.map((host) => suite.outputOf(host, printClaims)));
  return accountsIn(printed.join("\n"));
}

/** The accounts of the pods on these nodes. A kubelet can get their tokens, also if the pods mount none. */
export async function accountsOfPodsOn(suite: Suite, nodes: readonly string[]): Promise<string[]> {
  const pods = await suite.kubectl(
    `get pods -A -o 'jsonpath={range .items[*]}{.spec.nodeName} {.metadata.namespace}/{.spec.serviceAccountName}{"\\n"}{end}'`,
  );
  const lines = pods.split("\n").map((line) => line.split(" "));
  const own = lines.filter(([node = ""]) => nodes.includes(node));
  // A static pod has no account.
  return distinct(own.map(([, account = ""]) => account).filter((name) => !name.endsWith("/")));
}

/** What a worker had while a helper pod of local-path-provisioner was there. */
export interface WithHelper {
  readonly tokens: readonly string[];
  /** The helper pod's account. */
  readonly account: string;
}

/** Watches a worker during some work, which must make the provisioner start a helper pod there. */
export async function duringHelperPod(
  suite: Suite,
  worker: string,
  work: () => Promise<unknown>,
): Promise<WithHelper> {
  const hasHelper =
    "compgen -G '/var/lib/kubelet/pods/*/volumes/kubernetes.io~configmap/script' >/dev/null";
  const sample = `until ${hasHelper}; do ((SECONDS < 100)) || exit 1; sleep 0.05; done
    while ${hasHelper}; do ${printClaims}; sleep 0.1; done | sort -u`;
  const watch = `timeout 100 kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system get pods --watch \
    -o 'jsonpath={.metadata.name} {.spec.serviceAccountName}{"\\n"}' | grep -m 1 ^helper-pod`;
  const [claims, helper] = await Promise.all([
    suite.outputOf(worker, sample),
    suite.outputOf("cp1", watch),
    work(),
  ]);
  return { tokens: accountsIn(claims), account: `kube-system/${helper.split(" ")[1]}` };
}

/** Expects that no token that these workers have, or can ask for, reads Secrets outside of the namespace `cilium-secrets`. */
export async function expectNoSecretsFor(suite: Suite, workers: readonly string[]): Promise<void> {
  const kubectl = (args: string, input = ""): Promise<string> => suite.kubectl(args, { input });
  const mounted = await tokensOn(suite, workers);
  const accounts = distinct([...mounted, ...(await accountsOfPodsOn(suite, workers))]);
  expect(accounts).not.toEqual([]);
  const found: string[] = [];
  for (const account of accounts)
    for (const read of await secretsReadBy(kubectl, account)) found.push(`${account}: ${read}`);
  expect(found).toEqual([]);
}

/** Expects that each account has exactly the rights that SECURITY.md lists, and none if it is not listed. */
export async function expectDocumentedRights(
  suite: Suite,
  accounts: readonly string[],
): Promise<void> {
  const documented = documentedRights();
  const kubectl = (args: string, input = ""): Promise<string> => suite.kubectl(args, { input });
  const found: Record<string, unknown> = {};
  const wanted: Record<string, unknown> = {};
  for (const account of distinct(accounts)) {
    found[account] = await rightsOf(kubectl, account);
    wanted[account] = documented[account] ?? { reads: [], writes: [] };
  }
  expect(found).toEqual(wanted);
}
