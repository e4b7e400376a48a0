import type { Sandbox } from "./sandbox";

/** The size and the time of each file, by its path. */
export type Files = Readonly<Record<string, string>>;

const listFiles =
  "find /etc /opt /usr/local /var/lib -path /etc/alternatives -prune -o ! -type d -printf '%p %s/%T@\\n' 2>/dev/null; echo";

/** Records what each flush of file systems has put on a sandbox's disk. A power failure may take any later change away, or keep it. */
export class WatchedDisk {
  constructor(private readonly machine: Sandbox) {
    machine.write("/tmp/flushes", "");
    machine.stub("sync", `[[ $1 != -f ]] || { ${listFiles}; } >>/tmp/flushes`);
  }

  /** The files at each flush, in the order of the flushes. */
  flushes(): Files[] {
    return (this.machine.read("/tmp/flushes") ?? "").split("\n\n").slice(0, -1).map(parseFiles);
  }

  /** The files as programs see them now. */
  files(): Files {
    return parseFiles(this.machine.run(["bash", "-c", listFiles], "").stdout);
  }

  /** The files that were on the disk when a marker was last created, or removed. @throws if no flush came before that. */
  beforeChangeOf(marker: string): Files {
    const hasMarker = (files: Files): boolean =>
      Object.keys(files).some((path) => `${path}/`.startsWith(`${marker}/`));
    const existsNow = hasMarker(this.files());
    const before = this.flushes().findLast((files) => hasMarker(files) !== existsNow);
    if (before === undefined) throw new Error(`no flush came before the change of ${marker}`);
    return before;
  }
}

function parseFiles(listing: string): Files {
  const lines = [...listing.matchAll(/^(.+) (\S+)$/gm)];
  return Object.fromEntries(lines.map(([, path = "", version = ""]) => [path, version]));
}
