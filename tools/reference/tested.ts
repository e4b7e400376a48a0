import { currentVersion } from "../../lab/build/versions";
import { groups, type Group } from "../../tests/runner/scenarios";
import { subjects, type Subject } from "./testedSubjects";

/** What the table calls those optional builds of the lab whose names do not speak for themselves. */
const extraNames: Readonly<Record<string, string>> = {
  cilium: "Cilium",
  "cloudnative-pg": "CloudNativePG",
  debian13: "Debian 13",
  firstApplication: "Traefik and local storage",
  "flannel-chart": "flannel's chart",
  "local-path": "local-path-provisioner",
  metallb: "MetalLB",
  streams: "a server for uploads and streams",
  "ubuntu-like": "the imitation of Ubuntu",
  velero: "Velero",
};

/**
 * The text of tests/e2e/README.md.
 *
 * @throws if a subject names a group that the list of scenarios does not have.
 */
export function testedMarkdown(): string {
  return `# What the scenarios test

<!-- Written by \`npm run docs:update\` from tests/e2e/scenarios.json and tools/reference/testedSubjects.ts. -->

"Tested" means that a test runs it in [the lab](../../docs/develop/lab.md), and CI runs [only some of the scenarios](../../CONTRIBUTING.md#testing) for each commit.
[What is tested](../../docs/reference/tested.md) gives users the gaps that they must know, so edit that page too when such a gap opens or closes.

Unless a row says otherwise, the scenarios use Debian 12, flannel, HAProxy, and Kubernetes ${currentVersion}.

<!-- prettier-ignore -->
| subject | tested | some scenarios with | untested |
| --- | --- | --- | --- |
${subjects.map(row).join("\n")}
`;
}

function row(subject: Subject): string {
  const own = groupsOf(subject);
  return `| ${[subject.subject, subject.tested, variants(own), subject.untested].join(" | ")} |`;
}

function groupsOf({ groups: names = [] }: Subject): readonly Group[] {
  if (names === "others") {
    const named = subjects.flatMap((one) => one.groups ?? []);
    return groups.filter(({ name }) => !named.includes(name));
  }
  return names.map((name) => {
    const group = groups.find((one) => one.name === name);
    if (group !== undefined) return group;
    throw new Error(
      `tests/e2e/scenarios.json has no group ${name}\n  fix: correct tools/reference/testedSubjects.ts`,
    );
  });
}

/** The other versions of Kubernetes, and the optional programs and systems, that the scenarios of these groups need. */
function variants(own: readonly Group[]): string {
  const scenarios = own.flatMap((group) => group.scenarios);
  const versions = scenarios.flatMap(({ kubernetes = [], only }) =>
    [...kubernetes, only ?? []].flat(),
  );
  const minors = [...new Set(versions.map((version) => version.replace(/\.\d+$/, "")))].sort();
  const extras = new Set(scenarios.flatMap(({ extras = [] }) => extras));
  return [
    ...(minors.length === 0 ? [] : [`Kubernetes ${minors.join(", ")}`]),
    ...[...extras].map((extra) => extraNames[extra] ?? extra),
  ].join("; ");
}
