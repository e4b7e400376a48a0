import type { HostSpec } from "../config/schema/spec";
import { Failure } from "./failure";

/** Runs something on the first host where it succeeds. @throws Failure with all messages if it fails everywhere. */
export async function onFirst(
  hosts: readonly HostSpec[],
  run: (host: HostSpec) => Promise<string>,
): Promise<{ readonly host: HostSpec; readonly printed: string }> {
  const failures: string[] = [];
  for (const host of hosts) {
    try {
      return { host, printed: await run(host) };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      failures.push(error.message);
    }
  }
  throw new Failure(failures.join("\n"));
}
