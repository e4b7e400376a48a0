#!/usr/bin/env node
// pulumi-resource-kubeadm-ha. Pulumi starts it in the program's folder, anew for each preview and each update.
import * as pulumi from "@pulumi/pulumi";

import { shortenStackTraces } from "../../components/engine/stackTraces";
import { clusterProvider } from "./provider";

// Pulumi ends a plugin with SIGINT, or is killed and leaves its standard input closed. Only `exit` removes the uploads' temporary files.
const exit = (): void => process.exit();
process.on("SIGINT", exit).on("SIGTERM", exit);
process.stdin.on("end", exit).resume();

void pulumi.provider.main(clusterProvider(), process.argv.slice(2));
// After `main`, which installs its own format of stack traces.
shortenStackTraces();
