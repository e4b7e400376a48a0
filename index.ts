// Pulumi's entry point if the project is a git clone of this repository. components/createCluster.ts has the order of all that it creates.
import { shortenStackTracesOfProgram } from "./components/engine/stackTraces";
import { StackFileCluster } from "./components/stackFileCluster";
import { resolveConfig } from "./config/clusterConfig";
import { readStackFile } from "./config/readStackFile";
import { stackOutputsOf } from "./library/stackOutputs";

shortenStackTracesOfProgram();

const config = resolveConfig(readStackFile());
const cluster = new StackFileCluster("cluster", config);

export = stackOutputsOf(cluster);
