// The rights of the ServiceAccounts whose tokens are on workers: as SECURITY.md lists them, and as an API server reports them.
import { readFileSync } from "node:fs";
import path from "node:path";

/** Rights in the words of SECURITY.md, sorted. */
export interface Rights {
  /** Such as `pods` or `secrets in cilium-secrets`. */
  readonly reads: readonly string[];
  /** Such as `create/update ciliumnodes`. */
  readonly writes: readonly string[];
}

/** Runs kubectl as an administrator. */
export type Kubectl = (args: string, input?: string) => Promise<string>;

/** The table of SECURITY.md, by `namespace/account`. */
export function documentedRights(): Record<string, Rights> {
  const page = readFileSync(path.join(__dirname, "..", "..", "SECURITY.md"), "utf8");
  const section = page.split(/^## /m).find((text) => text.startsWith("Tokens on a worker")) ?? "";
  const codeIn = (cell = ""): string[] =>
    [...cell.matchAll(/`([^`]+)`/g)].map(([, code]) => code!).sort();
  const rows = section.split("\n").filter((line) => line.startsWith("| `"));
  return Object.fromEntries(
    rows.map((row) => {
      const [, account, , reads, writes] = row.split("|");
      return [codeIn(account).join(), { reads: codeIn(reads), writes: codeIn(writes) }];
    }),
  );
}

/** What an account, given as `namespace/account`, may do in any namespace beyond what every ServiceAccount may. */
export async function rightsOf(kubectl: Kubectl, account: string): Promise<Rights> {
  const listed = await kubectl("get namespaces -o 'jsonpath={.items[*].metadata.name}'");
  const namespaces = listed.split(" ");
  // Only the rights for the whole cluster hold in a namespace that does not exist.
  const [everywhere = [], ...inEach] = await grantsOf(kubectl, account, ["absent", ...namespaces]);
  const [ofAnybody = []] = await grantsOf(kubectl, "absent/absent", ["absent"]);
  const grants = everywhere.filter((grant) => !ofAnybody.includes(grant));
  for (const [index, own] of inEach.entries())
    for (const grant of own)
      if (!everywhere.includes(grant)) grants.push(`${grant} in ${namespaces[index]}`);

  const reads = new Set<string>();
  const verbsByResource = new Map<string, Set<string>>();
  for (const grant of grants) {
    const [verb = "", ...words] = grant.split(" ");
    const resource = words.join(" ");
    if (["get", "list", "watch"].includes(verb))
      reads.add(resource.startsWith("cilium") ? "cilium*" : resource);
    else verbsByResource.set(resource, (verbsByResource.get(resource) ?? new Set()).add(verb));
  }
  const writes = [...verbsByResource].map(
    ([resource, verbs]) => `${[...verbs].sort().join("/")} ${resource}`,
  );
  return { reads: [...reads].sort(), writes: writes.sort() };
}

/** The rights with which an account reads Secrets outside of the namespace `cilium-secrets`. */
export async function secretsReadBy(kubectl: Kubectl, account: string): Promise<string[]> {
  const { reads, writes } = await rightsOf(kubectl, account);
  const withAllVerbs = writes.flatMap((write) => /^\*\S* (.*)/.exec(write)?.[1] ?? []);
  return [...reads, ...withAllVerbs].filter(
    (target) =>
      /^(secrets\b|\* of (\*| |,|$))/.test(target) && !target.endsWith(" in cilium-secrets"),
  );
}

interface Rule {
  readonly verbs: string[];
  readonly apiGroups?: string[];
  readonly resources?: string[];
  readonly resourceNames?: string[];
  readonly nonResourceURLs?: string[];
}

/** For each namespace, a text `verb resource` for each thing that the account may do there. */
async function grantsOf(
  kubectl: Kubectl,
  account: string,
  namespaces: readonly string[],
): Promise<string[][]> {
  const apiVersion = "authorization.k8s.io/v1";
  const reviews = namespaces.map((namespace) =>
    JSON.stringify({ apiVersion, kind: "SelfSubjectRulesReview", spec: { namespace } }),
  );
  const user = `system:serviceaccount:${account.replace("/", ":")}`;
  const printed = await kubectl(
    `create --as ${user} --validate=false -o json -f -`,
    reviews.join("\n"),
  );
  // kubectl prints one indented object after the other.
  const answers = printed.split(/^(?=\{)/m).map((text) => JSON.parse(text).status);
  expect(answers).toHaveLength(namespaces.length);
  return answers.map(({ resourceRules, nonResourceRules }) =>
    [...resourceRules, ...nonResourceRules].flatMap((rule: Rule) =>
      rule.verbs.flatMap((verb) => targetsOf(rule).map((target) => `${verb} ${target}`)),
    ),
  );
}

function targetsOf({ apiGroups, resources = [], resourceNames, nonResourceURLs }: Rule): string[] {
  const names = resourceNames === undefined ? "" : ` ${resourceNames.join()}`;
  const named = resources.map((resource) =>
    resource.startsWith("*") ? `${resource} of ${apiGroups?.join()}` : resource + names,
  );
  return nonResourceURLs ?? named;
}
