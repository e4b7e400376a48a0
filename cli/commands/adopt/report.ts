// Prints the report of `kubeadm-ha adopt`: the cluster that it has found, and the findings, grouped by their kind.
import { objectionText } from "../../../config/common/failure";
import { keyText } from "../../shared/setup/loginKeys";
import { targetText } from "../../shared/setup/target";
import { say } from "../../shared/terminal/print";
import { indentedTable } from "../../shared/terminal/table";
import type { Finding } from "./description";
import type { FoundCluster, FoundHost } from "./foundCluster";
import type { Logins } from "./logins";
import { endpointIn, isStacked } from "./record";

/** The heading for each kind of finding, in the report's order. The kinds that need action come last, so that they stay on the screen. */
const headings: Readonly<Record<Finding["kind"], string>> = {
  restart: "The first `pulumi up` restarts, one host at a time:",
  note: "Notes:",
  loss: "Losses, which no setting expresses and the takeover would end:",
  obstacle: "Obstacles:",
};

/** Prints the cluster and its hosts. */
export function showCluster(
  { version, configuration }: FoundCluster,
  hosts: readonly FoundHost[],
  logins: Logins,
): void {
  const { host, port } = endpointIn(configuration);
  const { keyFile, bastion } = logins.access;
  const rows = hosts.map((foundHost) => [
    foundHost.name,
    foundHost.address,
    foundHost.role,
    targetText(logins.loginOf(foundHost)),
  ]);
  const through = bastion === undefined ? "" : `, through ${targetText(bastion)}`;
  const facts = [
    ["API", `https://${host}:${port}`],
    ["etcd", isStacked(configuration) ? "stacked" : "external"],
    ["login", `${keyText(keyFile)}${through}`],
  ];
  say(
    ...[`Kubernetes ${version}:`, ...indentedTable(rows), "", ...indentedTable(facts)].map(
      printable,
    ),
  );
}

/** Shows the findings by their kinds. */
export function showFindings(findings: readonly Finding[]): void {
  for (const [kind, heading] of Object.entries(headings)) {
    const lines = findings.filter((finding) => finding.kind === kind).flatMap(linesOf);
    if (lines.length > 0) say(heading, ...lines);
  }
}

/** Formats a finding as an item of a list: `  - cp1, cp2: WHAT`, and below that `    fix: FIX`. */
export function linesOf(finding: Finding): string[] {
  // Each line of a fix loses its indentation, so that all fixes align, also one in a quoted failure.
  return objectionText(finding)
    .split("\n")
    .map((line, i) =>
      printable(`${i === 0 ? "  - " : "    "}${line.replace(/^ {2}fix: /, "fix: ")}`),
    );
}

/**
 * Replaces control characters and line separators with spaces. Findings quote text from hosts, which could otherwise control the terminal.
 * Where the lines become comments in YAML, a line break would also end the comment.
 */
function printable(line: string): string {
  return line.replace(/[\p{Cc}\p{Zl}\p{Zp}\ufeff\ufffe\uffff]/gu, " ");
}
