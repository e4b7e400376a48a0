import type { HostSpec } from "../../../config/schema/spec";
import { Failure } from "../terminal/failure";

/**
 * Runs something on the first host where it succeeds.
 *
 * @param passedOver the failures after which the next host is tried. Default: all.
 * @throws Failure with all messages if it fails everywhere.
 */
export async function onFirst(
  hosts: readonly HostSpec[],
  run: (host: HostSpec) => Promise<string>,
  passedOver: typeof Failure = Failure,
): Promise<{ readonly host: HostSpec; readonly printed: string }> {
  const failures: string[] = [];
  for (const host of hosts) {
    try {
      return { host, printed: await run(host) };
    } catch (error) {
      if (!(error instanceof passedOver)) throw error;
      failures.push(error.message);
    }
  }
  throw new Failure(failures.join("\n"));
}
