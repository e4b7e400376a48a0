import type { Suite } from "../suite/suite";

/** Where the file system is mounted on its host. */
const root = "/run/kha-disk";

/** The kubelets of the lab want 1 GiB to be free. Memory is only used for what is written. */
const size = "2g";

/** Shrinks it to its contents, so that no block is free. Retried, because something may write in the meantime. */
const fill = `for i in {1..100}; do
  mount -o remount,size=$(df -k --output=used ${root} | tail -n 1 | tr -d ' ')k ${root} && exit 0
done
exit 1`;

/** A separate file system for some of a host's folders, as on a machine with a small disk for /var. */
export interface SmallDisk {
  /** Mounts it for these folders (absolute paths), with their contents. */
  attach(folders: readonly string[]): Promise<void>;
  /** Makes it full as soon as a step logs a line with this beginning. */
  fillWhen(beginning: string): Promise<void>;

  /** Restores its size. */
  makeRoom(): Promise<void>;
  /** Moves folders back to the host's disk, with their contents, if they are not there. What the disk had in them is deleted. */
  detach(folders: readonly string[]): Promise<void>;
}

/** A small disk for a host. */
export function smallDisk(suite: Suite, host: string): SmallDisk {
  return {
    async attach(folders) {
      await suite.outputOf(
        host,
        `mkdir -p ${root} && mount -t tmpfs -o size=${size},mode=0755 kha-disk ${root}`,
      );
      for (const folder of folders) {
        const own = `${root}${folder}`;
        await suite.outputOf(
          host,
          `mkdir -p ${folder} ${own} && cp -a ${folder}/. ${own}/ && mount --bind ${own} ${folder}`,
        );
      }
    },
    async fillWhen(beginning) {
      const follow = "journalctl -t kubeadm-ha --since now --follow -o cat --no-pager";
      const watch = `sed -u '/^${beginning}/q' < <(exec timeout 900 ${follow})\n${fill}`;
      await suite.outputOf(
        host,
        "cat > /run/kha-fill && systemd-run --quiet --collect --unit kha-fill bash /run/kha-fill",
        watch,
      );
    },
    async makeRoom() {
      await suite.outputOf(host, `mount -o remount,size=${size} ${root}`);
    },
    async detach(back) {
      for (const folder of back) {
        const own = `${root}${folder}`;
        const replace = `umount ${folder} && find ${folder} -mindepth 1 -delete && cp -a ${own}/. ${folder}/ && chmod --reference=${own} ${folder} && rm -r ${own}`;
        // The folder may be a mount point without this disk, too.
        await suite.outputOf(
          host,
          `[[ $(df --output=source ${folder}) != *kha-disk ]] || { ${replace}; }`,
        );
      }
    },
  };
}
