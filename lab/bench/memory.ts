import { readdirSync, readFileSync } from "node:fs";

/**
 * Watches the memory of all processes below this one: Pulumi's engine, the program and the plugins.
 *
 * @param interval how often memory is looked at, in milliseconds.
 * @returns a function that ends the watch, and returns the highest sum that was seen, in bytes.
 */
export function watchMemory(interval: number = 200): () => number {
  let peak = 0;
  const timer = setInterval(() => (peak = Math.max(peak, residentBelow(process.pid))), interval);
  return () => {
    clearInterval(timer);
    return peak;
  };
}

function residentBelow(root: number): number {
  const all = readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap(statusOf);
  const below = (pid: number): number =>
    all
      .filter(({ parent }) => parent === pid)
      .reduce((sum, child) => sum + child.resident + below(child.pid), 0);
  return below(root);
}

function statusOf(pid: string): { pid: number; parent: number; resident: number }[] {
  try {
    const status = readFileSync(`/proc/${pid}/status`, "utf8");
    const field = (key: string): number =>
      Number(new RegExp(`^${key}:\\s+(\\d+)`, "m").exec(status)?.[1] ?? 0);
    return [{ pid: Number(pid), parent: field("PPid"), resident: field("VmRSS") * 1024 }];
  } catch {
    // The process has ended meanwhile.
    return [];
  }
}
