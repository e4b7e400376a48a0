// A check of `kubeadm-ha adopt`: each API server must advertise its Node's address, and each worker must reach the API at the endpoint.
import { posix } from "node:path";

import { manifestsDirectory } from "../../../config/facts/staticPods";
import type { Describer, Finding } from "./description";
import { note, obstacle } from "./findings";
import { setKubeletArgument } from "./fixes";
import type { FoundNode } from "./foundCluster";
import { leadsToItself } from "./localProxy";
import { apiServerManifest } from "./readCluster";
import { endpointIn } from "./record";
import { replaceProxy } from "./refusals";

/** The kubelet's kubeconfig. */
export const kubeletConf = "/etc/kubernetes/kubelet.conf";

/** The usual configuration files of a load balancer or a virtual IP that runs as a service of the host. */
const balancerFiles = ["/etc/keepalived/keepalived.conf", "/etc/haproxy/haproxy.cfg"];

/** Checks where the API servers listen, and how the nodes get there. */
export const describeWayToApi: Describer = async ({ configuration, controlPlanes, workers }) => {
  const { host } = endpointIn(configuration);
  const findings = await Promise.all([
    ...controlPlanes.map(controlPlaneFindings),
    ...workers.map((worker) => workerFindings(worker, host)),
  ]);
  return { settings: {}, findings: findings.flat() };
};

async function controlPlaneFindings(host: FoundNode): Promise<Finding[]> {
  const hosts = [host.name];
  const manifest = (await host.readFiles([apiServerManifest])).get(apiServerManifest);
  if (manifest === undefined) {
    const problem = `the Node has the label of a control plane, but the host has no ${apiServerManifest}`;
    return [
      obstacle(
        problem,
        "put the manifest back, or run `kubectl label node NODE node-role.kubernetes.io/control-plane-`",
        hosts,
      ),
    ];
  }
  const findings: Finding[] = [];
  // Lines that are commented out do not count, and the last of several flags wins.
  const advertised = [...manifest.matchAll(/^[^#\n]*--advertise-address=([\w.:]+)/gm)].at(-1)?.[1];
  if (advertised !== undefined && advertised !== host.address) {
    findings.push(
      obstacle(
        `the API server advertises ${advertised}, but the Node's InternalIP is ${host.address}; a host has one address in a stack file`,
        setKubeletArgument("node-ip", advertised),
        hosts,
      ),
    );
  }
  // A load balancer in a static pod is reported by `describeStaticPods`, so a file is skipped here if any manifest names its directory.
  const manifestTexts = [...(await host.readFiles([`${manifestsDirectory}/*`])).values()].join();
  const unmanagedFiles = [...(await host.readFiles(balancerFiles)).keys()].filter(
    (path) => !manifestTexts.includes(posix.dirname(path)),
  );
  if (unmanagedFiles.length > 0) {
    const problem = `you still manage the load balancer of ${unmanagedFiles.join(", ")}: a new control plane will not get it`;
    findings.push({ kind: "note", hosts, problem });
  }
  return findings;
}

async function workerFindings(host: FoundNode, endpoint: string): Promise<Finding[]> {
  const hosts = [host.name];
  const files = await host.readFiles([kubeletConf, apiServerManifest]);
  if (files.has(apiServerManifest)) {
    const problem = "the host runs an API server, but its Node lacks the label of a control plane";
    return [
      obstacle(problem, "kubectl label node NODE node-role.kubernetes.io/control-plane=", hosts),
    ];
  }
  // `server` becomes the host name or address in the kubeconfig's URL. If none is found, the kubelet counts as using the endpoint.
  const [, server = endpoint] =
    /^\s*server: *["']?https:\/\/([\w.-]+)/m.exec(files.get(kubeletConf) ?? "") ?? [];
  if (server.toLowerCase() === endpoint) return [];
  const problem = `the kubelet reaches the API at ${server}, and not at the endpoint ${endpoint}`;
  const fix = `put the endpoint into ${kubeletConf}, and restart the kubelet`;
  // If `server` is the worker itself, the kubelet uses a local proxy. Nobody would keep that proxy's list of API servers up to date.
  if (await leadsToItself(host, server)) return [obstacle(problem, replaceProxy, hosts)];
  return [note(problem, fix, hosts)];
}
