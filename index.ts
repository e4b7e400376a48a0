// Pulumi's entry point if the project is a git clone of this repository. components/createCluster.ts has the order of all that it creates.
import { clusterFromStackFile } from "./library/fromStackFile";

export = clusterFromStackFile();
