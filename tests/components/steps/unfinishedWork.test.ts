// Each file that scripts keep in the host's state folder is either a marker of unfinished work, or in the architecture's table of files.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { scriptNames, scriptText } from "../../support/stepContracts";

const [, table = ""] = /^UNFINISHED_WORK="\\\n([^"]*)"/m.exec(scriptText("unfinished-work")) ?? [];
const rows = table.split("\n").map((line) => line.split(/ +/));
const markers = rows.map(([marker = ""]) => marker);

/** Expands `a{b,c}` as a shell does. */
function expanded(word: string): string[] {
  const [braces, choices = ""] = /\{([^{}]*)\}/.exec(word) ?? [];
  if (braces === undefined) return [word];
  return choices.split(",").flatMap((one) => expanded(word.replace(braces, one)));
}

function documented(): string[] {
  const page = readFileSync(join(__dirname, "../../../docs/develop/architecture.md"), "utf8");
  const section = page.slice(page.indexOf("### Files on a host"));
  const cells = section.match(/^\| `[^|]*/gm) ?? [];
  const names = cells.flatMap((cell) => cell.match(/(?<=`)[^`, ][^` ]*(?=`)/g) ?? []);
  return names.flatMap(expanded).map((name) => name.replace(/\/(<step>\/)?$/, ""));
}

/** The names in the state folder that scripts use, and the deeper paths that have a variable of their own. `*` stands for an argument. */
function pathsIn(text: string): string[] {
  const direct = text.matchAll(/(?:\$STATE|\$\{STATE\}|\/var\/lib\/kubeadm-ha)"?\/([\w.,{}$-]+)/g);
  const folders = new Map(
    [...text.matchAll(/^(\w+)=\$STATE\/(\S+)$/gm)].map(([, name, path]) => [name, path]),
  );
  const deeper = [...text.matchAll(/^\w+=\$(\w+)\/([\w.-]+)$/gm)].flatMap(([, folder, name]) =>
    folders.has(folder) ? [`${folders.get(folder)}/${name}`] : [],
  );
  const names = [...direct].map(([, name = ""]) => name.replace(/\$\{\w+\}|\$\w+/g, "*"));
  return [...new Set([...names.flatMap(expanded), ...deeper])];
}

// The first of these only deletes the files of format 1.
const scripts = scriptNames()
  .filter((name) => !["first-format", "unfinished-work"].includes(name))
  .map(scriptText)
  .join("\n");

function unclassified(text: string): string[] {
  const known = [...markers, ...documented()];
  return pathsIn(text).filter((path) => !known.some((one) => `${one}/`.startsWith(`${path}/`)));
}

it("every file of the state folder is in scripts/host/unfinished-work.sh or in docs/develop/architecture.md", () => {
  expect(unclassified(scripts)).toEqual([]);
});

it.each([
  ['DUE=$STATE/restart-due\n: >"$DUE"', "restart-due"],
  ['touch "$STATE"/{joined,half-done}', "half-done"],
  [': >"${STATE}/former-$name.yaml"', "former-*.yaml"],
  ["DUE=$PKI/restart-due", "pki/restart-due"],
])("a new marker is noticed in %j", (line, marker) => {
  expect(unclassified(`${scripts}\n${line}\n`)).toEqual([marker]);
});

it("no marker is in the table of the other files, and each is one that a script uses", () => {
  expect(markers.filter((marker) => documented().includes(marker))).toEqual([]);
  const used = pathsIn(scripts);
  const isUsed = (marker: string): boolean =>
    marker.startsWith("/") ? scripts.includes(marker) : used.includes(marker.split("/")[0] ?? "");
  expect(markers.filter((marker) => !isUsed(marker))).toEqual([]);
});

it.each(rows)(
  "%s has a command that finishes it, and a meaning",
  (_, finisher, reset, ...words) => {
    expect(scriptText("unfinished-work")).toContain(`    ${finisher}) printf`);
    expect(["reset", "-"]).toContain(reset);
    expect(words).not.toEqual([]);
  },
);

it("markers are removed with end_work, which first flushes the work to the disk", () => {
  // These vouch for no file on the host.
  const exceptions = ["etcd-image", "cordoned"];
  const variables = [...scripts.matchAll(/\b(\w+)=(?:\$STATE\/)?([\w./-]+)\s/g)]
    .filter(([, , path = ""]) => markers.includes(path) && !exceptions.includes(path))
    .map(([, name]) => name);
  expect(variables).toEqual(expect.arrayContaining(["NEW_KEYS", "FORMER_KUBELET_UNIT"]));
  const removal = new RegExp(`\\brm .*"\\$(${variables.join("|")})"`);
  // A teardown abandons the work.
  const lines = scripts.replace(scriptText("teardown-node"), "").split("\n");
  expect(lines.filter((line) => removal.test(line))).toEqual([]);
});
