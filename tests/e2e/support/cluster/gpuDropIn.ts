import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import { nodes } from "./nodes";

/** Where NVIDIA's GPU Operator puts its settings. */
export const gpuDropIn = "/etc/containerd/conf.d/99-nvidia.toml";

const program = "/usr/local/bin/nvidia-runtime";
const used = "/run/nvidia-runtime-used";

/**
 * Does on a node what the operator does: it writes containerd's whole configuration with one more runtime as a drop-in, and restarts
 * containerd. The runtime is runc, and leaves a trace. @returns the drop-in's version.
 */
export async function addGpuRuntime(suite: Suite, node: string): Promise<number> {
  const table = "plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.nvidia";
  const runtime = `[${table}]
runtime_type = 'io.containerd.runc.v2'
[${table}.options]
BinaryName = '${program}'
SystemdCgroup = true
`;
  const version = await suite.outputOf(
    node,
    `set -e
    printf '#!/bin/sh\\ntouch ${used}\\nexec runc "$@"\\n' | install -m 0755 /dev/stdin ${program}
    dump=$(containerd config dump)
    { echo "$dump"; cat; } >${gpuDropIn}
    systemctl restart containerd
    sed -n 's/^version = //p' ${gpuDropIn}`,
    runtime,
  );
  return Number(version);
}

/** Expects that a pod of the runtime class runs on the node, which is Ready. @returns what `ulimit -n` says in that pod. */
export async function runGpuPod(suite: Suite, node: string): Promise<number> {
  // Of the lab's images, this one has a shell.
  const image = await suite.kubectl(
    "-n kube-system get daemonset kube-proxy -o jsonpath={.spec.template.spec.containers[0].image}",
  );
  const input = `apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: nvidia}
handler: nvidia
---
apiVersion: v1
kind: Pod
metadata: {name: gpu}
spec:
  nodeName: ${node}
  runtimeClassName: nvidia
  restartPolicy: Never
  containers: [{name: gpu, image: "${image}", command: [sh, -c, ulimit -n]}]
`;
  await suite.outputOf(node, `rm -f ${used}`);
  await suite.kubectl("apply -f -", { input });
  await eventually(120, async () => {
    expect(await suite.kubectl("get pod gpu -o jsonpath={.status.phase}")).toBe("Succeeded");
  });
  await suite.outputOf(node, `test -e ${used}`);
  expect((await nodes(suite)).get(node)?.ready).toBe(true);
  const limit = Number(await eventually(30, () => suite.kubectl("logs gpu")));
  await suite.kubectl("delete pod gpu");
  return limit;
}
