import { mkdirSync } from "node:fs";
import path from "node:path";

import { currentVersion } from "../build/versions";
import { mirror } from "../mirror/mirror";
import { checkout } from "../lab";
import { run } from "../process";
import { readStack } from "../stack";
import { bench, place } from "./suite";

/** The folder with the scripts that create a cluster with plain kubeadm. */
const limitFolder = path.join(__dirname, "limit");

/** The part of a limit's run, and its seconds. */
export interface LimitStep {
  readonly name: string;
  readonly seconds: number;
}

/** One cluster created manually. */
export interface LimitRun {
  readonly seconds: number;
  readonly steps: readonly LimitStep[];
}

/** The Kubernetes that the benchmark's stack file has, with its defaults. */
const software = {
  KUBERNETES_VERSION: currentVersion,
  FLANNEL_IMAGES:
    "ghcr.io/flannel-io/flannel:v0.28.11 ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3",
} as const;

/**
 * Creates a cluster with plain kubeadm on fresh hosts.
 *
 * @throws Failure with its last lines when it does not come up.
 */
export async function createManually(): Promise<LimitRun> {
  const stack = readStack(bench.lab);
  const work = path.join(bench.lab.directory, "limit");
  mkdirSync(work, { recursive: true, mode: 0o700 });
  const began = performance.now();
  const { stdout } = await run("bash", [path.join(limitFolder, "up.sh")], {
    timeout: 600,
    env: {
      ...software,
      NET: place.network,
      PORTS: place.ports,
      SSH_KEY: stack.privateKeyFile,
      SSH_USER: stack.user,
      KNOWN_HOSTS: stack.knownHosts,
      APT_KEY: path.join(checkout, ".lab", "mirror", "apt-key.asc"),
      MIRROR: mirror.address,
      WORK: work,
    },
  });
  return { seconds: (performance.now() - began) / 1000, steps: stepsOf(stdout) };
}

/** Reads the lines that tell how long each part took: "TIME init 11873 ms". */
export function stepsOf(output: string): LimitStep[] {
  return [...output.matchAll(/^TIME (\S+) (\d+) ms$/gm)].map(([, name = "", ms]) => ({
    name,
    seconds: Number(ms) / 1000,
  }));
}
