import { clusterFromStackFile } from "./library/fromStackFile";

// The outputs of the stack.
export = clusterFromStackFile();
