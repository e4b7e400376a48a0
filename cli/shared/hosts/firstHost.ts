import { asFailure, Failure, joinFailures } from "../../../config/common/failure";
import type { HostSpec } from "../../../config/schema/spec";

/**
 * Tries `run` on one host after the other, and returns the first host where it succeeds, with the output.
 *
 * @param triesNext whether the next host is tried after a failure. Default: always.
 * @throws Failure with all messages if it fails everywhere.
 */
export async function onFirstWorkingHost(
  hosts: readonly HostSpec[],
  run: (host: HostSpec) => Promise<string>,
  triesNext: (failure: Failure) => boolean = () => true,
): Promise<{ readonly host: HostSpec; readonly printed: string }> {
  const failures: Failure[] = [];
  for (const host of hosts) {
    const printed = await run(host).catch(asFailure);
    if (!(printed instanceof Failure)) return { host, printed };
    if (!triesNext(printed)) throw printed;
    failures.push(printed);
  }
  throw joinFailures(failures, "no-host-left");
}
