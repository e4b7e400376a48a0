import { gzipSync } from "fflate";

/** A cache, because hosts with the same role have the same program. */
const packedPrograms = new Map<string, string>();

/**
 * Returns a short shell program that unpacks this program in memory and runs it. That keeps Pulumi's state small where a program cannot be
 * uploaded. The compressor is pinned and written in JavaScript: `node:zlib` gives other bytes on other machines, which would run the step
 * again.
 */
export function packed(program: string): string {
  const text = packedPrograms.get(program) ?? pack(program);
  packedPrograms.set(program, text);
  return text;
}

function pack(program: string): string {
  const bytes = gzipSync(Buffer.from(program), { level: 9, mtime: 0 });
  // If the unpacking fails, the exit code is 3, because stepCommand.ts takes the code 1 for a refusal by sudo.
  return `program=$(base64 -d <<<${Buffer.from(bytes).toString("base64")} | gzip -d) || exit 3\neval "$program"\n`;
}
