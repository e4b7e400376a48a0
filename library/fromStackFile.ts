import { shortenStackTracesOfProgram } from "../components/engine/stackTraces";
import { StackFileCluster } from "../components/stackFileCluster";
import { resolveConfig } from "../config/clusterConfig";
import { readStackFile } from "../config/readStackFile";
import { stackOutputsOf } from "./stackOutputs";
// This import is separate because the published .d.ts file repeats it, and Pulumi's own TypeScript 3.8 cannot read `import { type X }`.
import type { StackOutputs } from "./stackOutputs";

/**
 * Creates the cluster of the stack file, as a whole program: `module.exports = clusterFromStackFile()`. Unless that is an inline program
 * of the Automation API, the function also shortens the stack traces of this process, which makes large clusters faster.
 */
export function clusterFromStackFile(): StackOutputs {
  shortenStackTracesOfProgram();
  // The name is the same in every stack, because it is a part of the identity of all resources.
  return stackOutputsOf(new StackFileCluster("cluster", resolveConfig(readStackFile())));
}
