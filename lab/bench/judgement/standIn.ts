import { writeFileSync } from "node:fs";
import path from "node:path";

/** The limit that the product asks for. */
const pageSize = 500;

/** Answers `get --raw PATH?…&continue=N` with a file. The cluster's record is empty. */
const kubectl = `#!/usr/bin/env bash
[[ $* == *' get --raw '* ]] || exit 0
request=\${!#} page=0
[[ $request != *continue=* ]] || page=\${request##*continue=}
request=\${request%%\\?*}
exec cat "\${0%/*}/\${request##*/}.$page"
`;

/**
 * Writes lists in pages into a folder, with a `kubectl` that serves them, and a `logger` that does nothing.
 *
 * @param lists objects by their kind.
 */
export function writeStandIn(
  folder: string,
  lists: Readonly<Record<string, readonly object[]>>,
): void {
  writeFileSync(path.join(folder, "kubectl"), kubectl, { mode: 0o755 });
  writeFileSync(path.join(folder, "logger"), "#!/bin/sh\n", { mode: 0o755 });
  for (const [kind, all] of Object.entries(lists)) {
    for (let from = 0; from === 0 || from < all.length; from += pageSize) {
      const next = from + pageSize;
      const metadata = next < all.length ? { continue: String(next) } : {};
      const page = { kind: `${kind}List`, metadata, items: all.slice(from, next) };
      writeFileSync(path.join(folder, `${kind.toLowerCase()}s.${from}`), JSON.stringify(page));
    }
  }
}
