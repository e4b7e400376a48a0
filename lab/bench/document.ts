import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { Failure } from "../failure";
import { checkout } from "../lab";
import { markdownTable, type PartResult } from "./report";

/** Where a part was run. */
export interface Circumstances {
  readonly machine: string;
  /** What else kept the machine busy; empty where nothing did. */
  readonly disturbance: string;
}

/** The parts whose tables are in the users' manual. */
const forUsers: readonly string[] = ["create", "failover"];

/** Where a part's picture is, relative to its page. */
const pictureFile = "performance/timeline.svg";

/** The parts whose results only the terminal shows. */
const withoutTable: readonly string[] = ["gaps", "charts"];

/** The path of the page that has a part's table, below the checkout. */
export function pageOfPart(part: string): string {
  return forUsers.includes(part) ? "docs/reference/performance.md" : "lab/bench/README.md";
}

/** Puts a part's result into its page, and its picture beside it. */
export function writeDocument(part: string, result: PartResult, at: Circumstances): void {
  if (withoutTable.includes(part)) return;
  const page = path.join(checkout, pageOfPart(part));
  writeFileSync(page, withResult(readFileSync(page, "utf8"), part, result, at));
  if (result.picture === undefined) return;
  const picture = path.join(path.dirname(page), pictureFile);
  mkdirSync(path.dirname(picture), { recursive: true });
  writeFileSync(picture, result.picture);
}

/**
 * Replaces what a page has between `<!--PART-->` and `<!--/PART-->`. The rest of the page is written by hand, and stays.
 *
 * @throws Failure if the page lacks these marks.
 */
export function withResult(
  page: string,
  part: string,
  result: PartResult,
  { machine, disturbance }: Circumstances,
): string {
  const [begin, end] = [`<!--${part}-->`, `<!--/${part}-->`];
  const [from, to] = [page.indexOf(begin), page.indexOf(end)];
  if (from < 0 || to < from) {
    throw new Failure(`${pageOfPart(part)} has no place for ${part}: add ${begin} and ${end}`);
  }
  const disturbed = disturbance === "" ? "" : ` **Disturbed: ${disturbance}.**`;
  const paragraphs = [
    begin,
    `\`npm run bench -- ${part}\` on ${machine}.${disturbed}`,
    markdownTable(result).trimEnd(),
    ...(result.picture === undefined ? [] : [`![What ran when on which host](${pictureFile})`]),
  ];
  return page.slice(0, from) + [...paragraphs, page.slice(to)].join("\n\n");
}
