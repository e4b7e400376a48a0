import { createHash } from "node:crypto";

/** The SHA-256 of a text or of bytes, in hexadecimal digits. */
export function sha256Of(data: string | Buffer): string {
  return createHash("sha256").update(data).digest("hex");
}

/** A digest as registries write it, and as the stack file has it for a chart: `sha256:` and the digits. */
export function ociDigestOf(data: string | Buffer): string {
  return `sha256:${sha256Of(data)}`;
}
