// The reading half of `kubeadm-ha adopt`: it reads the cluster, builds the text of a stack file, and checks that file. `kubeadm-ha convert`
// uses it too, to predict what an adoption will find after the conversion.
import type { Connections } from "../../shared/setup/connections";
import type { NewStack } from "../../shared/setup/newStack";
import type { Overrides } from "../../shared/setup/overrides";
import { plannedStackFile } from "../../shared/setup/stackText";
import { checkPlannedStackFile } from "./checks";
import { describeCluster, type WholeDescription } from "./describeCluster";
import type { Finding } from "./description";
import { merged, obstacle } from "./findings";
import type { FoundCluster } from "./foundCluster";
import type { Logins } from "./logins";
import { readCluster, type View } from "./readCluster";
import { stackFileText } from "./stackFileText";

/** The inputs of {@link examine}, besides the logins. */
export interface ExamineOptions {
  readonly connections: Connections;
  readonly overrides: Overrides;
  /** The stack that the adoption will create. */
  readonly stack: Pick<NewStack, "fileName" | "name">;
  /** The option `--etcd-ca-key`. */
  readonly etcdCaKey?: string | undefined;
  /** Lets `convert` show the hosts to the checks as they will be after the conversion. By default the checks see them as they are. */
  readonly view?: View;
}

/** What `kubeadm-ha adopt` finds out about a cluster. */
export interface Examination {
  readonly findings: readonly Finding[];
  /** Whether all checks could run. */
  readonly isChecked: boolean;
  /** The cluster, the settings that describe it, and the stack file's text without secrets. Missing if obstacles have ended the reading. */
  readonly found?: {
    readonly cluster: FoundCluster;
    readonly description: WholeDescription;
    readonly text: string;
  };
}

/** Reads a cluster, and checks the stack file that describes it. It changes and writes nothing. @throws Failure */
export async function examine(
  logins: Logins,
  { connections, overrides, stack, etcdCaKey, view }: ExamineOptions,
): Promise<Examination> {
  const { cluster, isDescribable, findings: nodeFindings } = await readCluster(logins, view);
  const obstacles = nodeFindings.filter(({ kind }) => kind === "obstacle");
  if (cluster === undefined) return { findings: merged(obstacles), isChecked: false };
  const description = await describeCluster(cluster, overrides, etcdCaKey);
  const text = stackFileText(description, logins, overrides);
  const file = plannedStackFile(text, stack, description.secrets);
  // If a part of the cluster could not be described, the stack file is incomplete, and its check would report problems that are not real.
  const isChecked = isDescribable && description.isComplete;
  const findings = merged([
    ...nodeFindings,
    ...description.findings,
    ...(isChecked
      ? await checkPlannedStackFile(file, cluster, description, [logins.access, connections])
      : []),
    // A name in --ssh that has matched no host is reported only after a complete reading. Otherwise its host may just have been skipped.
    ...(obstacles.length === 0 && isChecked ? logins.unusedNames.map(unknownName) : []),
  ]);
  return { findings, isChecked, found: { cluster, description, text } };
}

function unknownName(name: string): Finding {
  return obstacle(
    `--ssh names ${name}, which is no Node or address of this cluster`,
    "use a Node's name or an address from the table above, or leave it out",
  );
}
