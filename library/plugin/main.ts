#!/usr/bin/env node
// The executable `pulumi-resource-kubeadm-ha`: the plugin through which Pulumi programs in other languages use the component.
// Pulumi starts it in the program's directory, anew for each preview and each update.
import * as pulumi from "@pulumi/pulumi";

import { shortenStackTraces } from "../../components/engine/stackTraces";
import { clusterProvider } from "./provider";

// Pulumi ends a plugin with SIGINT. If Pulumi is killed, the plugin's standard input closes. Both must lead to `process.exit`, because only
// the event `exit` removes the uploads' temporary files.
const exit = (): void => process.exit();
process.on("SIGINT", exit).on("SIGTERM", exit);
process.stdin.on("end", exit).resume();

void pulumi.provider.main(clusterProvider(), process.argv.slice(2));
// This must follow `main`, which installs its own format of stack traces.
shortenStackTraces();
