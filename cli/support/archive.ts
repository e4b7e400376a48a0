import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { create } from "tar";

import { writePrivateFile } from "../privateFile";

/** A compressed tar archive with one folder. Every text passes the redaction before it reaches a disk. */
export class Archive {
  /** The files wait here, because those of a large cluster may not fit into memory. */
  private readonly folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-"));

  /** @param name that of the folder in the archive. */
  constructor(
    private readonly name: string,
    private readonly redact: (text: string) => string,
  ) {
    process.once("exit", () => rmSync(this.folder, { recursive: true, force: true }));
  }

  /** Adds a file. */
  add(name: string, text: string): void {
    const file = path.join(this.folder, this.name, name);
    mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(file, this.redact(text), { mode: 0o600 });
  }

  /** Writes the archive, which only its owner can read. */
  save(file: string): void {
    const packed = path.join(this.folder, "archive");
    create({ file: packed, cwd: this.folder, gzip: true, sync: true, portable: true }, [this.name]);
    writePrivateFile(file, readFileSync(packed));
  }
}
