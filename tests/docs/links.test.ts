import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { files as packed } from "../../package.json";
import releasedLinks from "./releasedLinks.json";

const root = join(__dirname, "..", "..");
const read = (file: string) => readFileSync(join(root, file), "utf8");

function filesOf(...patterns: string[]): string[] {
  const args = ["ls-files", "--cached", "--others", "--exclude-standard", "--", ...patterns];
  return execFileSync("git", args, { cwd: root, encoding: "utf8" })
    .split("\n")
    .filter((file) => statSync(join(root, file), { throwIfNoEntry: false })?.isFile());
}

/** A page without its blocks of code, in which `#` begins no heading and brackets are no links. */
const prose = (page: string) => read(page).replace(/^ *```[^]*?^ *```/gm, "");

const headings = (page: string) => [...prose(page).matchAll(/^#+ (.*)$/gm)].map(([, text]) => text);

/** The anchors that GitHub gives a page's headings. A repeated one gets a number. */
function anchors(page: string): string[] {
  const plain = headings(page).map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\d _-]/gu, "")
      .replaceAll(" ", "-"),
  );
  return plain.map((anchor, i) => {
    const earlier = plain.slice(0, i).filter((other) => other === anchor).length;
    return earlier === 0 ? anchor : `${anchor}-${earlier}`;
  });
}

const leadsSomewhere = (file: string, anchor?: string) =>
  existsSync(join(root, file)) && (anchor === undefined || anchors(file).includes(anchor));

function matchesIn(files: string[], textOf: (file: string) => string, pattern: RegExp) {
  const found = files.flatMap((file) =>
    [...textOf(file).matchAll(pattern)].map(([text, ...parts]) => ({ file, text, parts })),
  );
  // A pattern that matches nothing would check nothing.
  expect(found).not.toEqual([]);
  return found;
}

const named = ({ file, text }: { file: string; text: string }) => `${file}: ${text}`;

// Tests are left out, because they also name pages that they make up.
const sources = filesOf(":!*.md", ":!tests", ":!lab/tests", ":!*go.sum", ":!package-lock.json");

const relativeLink = /\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)/g;

it("the links in all pages lead to files and headings", () => {
  const links = matchesIn(filesOf("*.md"), prose, relativeLink);
  const broken = links.filter(
    ({ file, parts: [path, anchor] }) =>
      !leadsSomewhere(path === "" ? file : join(dirname(file), path), anchor),
  );
  expect(broken.map(named)).toEqual([]);
});

it("the package's pages link only to what the package has", () => {
  const isBelow = (file: string, entry: string) => `${file}/`.startsWith(`${entry}/`);
  const isPacked = (file: string) =>
    [...packed, "README.md", "LICENSE"].some((entry) => isBelow(file, entry)) &&
    !packed.some((entry) => isBelow(`!${file}`, entry));
  const links = matchesIn(filesOf("*.md").filter(isPacked), prose, relativeLink);
  const broken = links.filter(
    ({ file, parts: [path] }) => path !== "" && !isPacked(join(dirname(file), path)),
  );
  expect(broken.map(named)).toEqual([]);
});

it("the pages and anchors that source files and messages mention exist", () => {
  const mentions = matchesIn(
    sources,
    read,
    /(?<![\w/])(?:kubeadm-ha\/)?(docs\/[\w/.-]+\.md)(?:#([\w-]+))?/g,
  );
  const broken = mentions.filter(({ parts: [page, anchor] }) => !leadsSomewhere(page, anchor));
  expect(broken.map(named)).toEqual([]);
});

it("the headings that source files and messages quote exist", () => {
  const pageFirst = /(?<![\w/])(?:kubeadm-ha\/)?(docs\/[\w/.-]+\.md), \\?"([^"\\\n]+)\\?"/g;
  const headingFirst = /"([^"\\\n]+)\\?" in (?:kubeadm-ha\/)?(docs\/[\w/.-]+\.md)/g;
  const quotes = sources.flatMap((file) => {
    const text = read(file);
    return [
      ...[...text.matchAll(pageFirst)].map(([, page, heading]) => ({ file, page, heading })),
      ...[...text.matchAll(headingFirst)].map(([, heading, page]) => ({ file, page, heading })),
    ];
  });
  expect(quotes).not.toEqual([]);
  // A message may quote only the beginning of a long heading.
  const broken = quotes.filter(
    ({ page, heading }) =>
      !leadsSomewhere(page) || !headings(page).some((one) => one.startsWith(heading)),
  );
  expect(broken).toEqual([]);
});

describe("the manual's index", () => {
  const index = "docs/README.md";
  /** The pages that the index lists, by their file names. */
  const listed = new Map(
    [...read(index).matchAll(/\[([\w-]+\.md)\]\(([^)]+)\)/g)].map(([, name, path]) => [
      name,
      join("docs", path),
    ]),
  );

  it("lists each page by its file name, which no other page has", () => {
    const pages = filesOf("docs/*.md", ":!docs/develop").filter((page) => page !== index);
    expect([...listed].sort()).toEqual(pages.map((page) => [basename(page), page]).sort());
  });

  /** Where the index leads for a page that was merged into another, by its file name. */
  const moved = new Map(
    [...read(index).matchAll(/^- `([\w-]+\.md)`: \[.*\]\(([^)#]+)/gm)].map(([, name, path]) => [
      name,
      join("docs", path),
    ]),
  );

  it("calls no page moved that still exists", () => {
    expect([...moved.keys()].filter((name) => listed.has(name))).toEqual([]);
  });

  // The list has what the scripts and alerts of released versions name. A command's own messages come with their version's manual.
  it.each(releasedLinks)("leads to %s, which a released version names", (link) => {
    const [name, anchor] = link.split("#");
    // Alerts have the path of the runbooks as a link, and stay in Prometheus after an update.
    const page =
      name === "runbooks.md" ? "docs/runbooks.md" : (listed.get(name) ?? moved.get(name));
    expect(page !== undefined && leadsSomewhere(page, anchor)).toBe(true);
  });
});
