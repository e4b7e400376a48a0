import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../lab";
import { parts, type PartName } from "./parts";
import { pictureFile } from "./parts/create";
import { markdownTable, type PartResult } from "./report";

/** Where and when a part was run. */
export interface Circumstances {
  readonly machine: string;
  readonly date: string;
  readonly commit: string;
  /** What else kept the machine busy; empty where nothing did. */
  readonly disturbance: string;
}

const file = path.join(checkout, "docs", "performance.md");

const introduction = `# Performance

\`npm run bench -- --write\` writes this page. Each section names the run that it comes from.

The times are those of one machine on which all hosts are containers. Your times will differ, so compare the ratios:
both values of a ratio were measured in the same run.

\`\`\`sh
npm run bench
\`\`\`

This runs all parts, and takes about an hour. To run one part, add its name: \`npm run bench -- create\`.
The parts are: ${Object.keys(parts).join(", ")}. With \`--write\`, the command also updates this page.

The benchmark has the same requirements as \`npm run lab\`. It creates its own hosts (the stack \`bench\`) and deletes them
at the end. Builds are not part of the measured times. Nothing else should run on the machine.

- **Manually** means [lab/bench/limit/up.sh](../lab/bench/limit/up.sh): the same packages, images and cluster with plain
  kubeadm, as parallel as possible and without any check.
- **Downtime** is the longest time between two successful writes of a client. The client writes a new key ten times a
  second through the load balancer, with a timeout of one second. [faults.md](faults.md) has the results of further
  failures.
- **Many workers** are hosts that do not exist. A preview contacts no host. To measure the size of the state,
  \`pulumi up\` runs with a plugin that runs no commands.
`;

/** Puts a part's result into docs/performance.md; other parts' sections stay as they are. */
export function writeDocument(
  part: PartName,
  result: PartResult,
  circumstances: Circumstances,
): void {
  const before = existsSync(file) ? readFileSync(file, "utf8") : "";
  const sections = new Map(sectionsOf(before));
  sections.set(part, section(part, result, circumstances));
  const all = Object.keys(parts).flatMap((name) => sections.get(name) ?? []);
  writeFileSync(file, [introduction, ...all].join("\n"));
}

const mark = (part: string): string => `<!-- part: ${part} -->`;

function section(part: PartName, result: PartResult, at: Circumstances): string {
  const disturbed = at.disturbance === "" ? "" : ` **Disturbed: ${at.disturbance}.**`;
  const picture =
    part === "create"
      ? `\n![What ran when on which host](${path.posix.relative("docs", pictureFile)})\n`
      : "";
  return `${mark(part)}

## ${parts[part].title}

Run of ${at.date}, commit ${at.commit}, on ${at.machine}.${disturbed}

${markdownTable(result)}${picture}${result.remarks ?? ""}`;
}

/** The sections of the document by their parts. */
export function sectionsOf(text: string): [part: string, section: string][] {
  return text.split(/^(?=<!-- part: \w+ -->$)/m).flatMap((piece): [string, string][] => {
    const part = /^<!-- part: (\w+) -->/.exec(piece)?.[1];
    return part === undefined ? [] : [[part, `${piece.trimEnd()}\n`]];
  });
}
