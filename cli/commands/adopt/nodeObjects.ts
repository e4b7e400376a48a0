// Parses the API's list of Nodes into the few facts by which `kubeadm-ha adopt` and `convert` decide whether they can handle each node.
import { z } from "zod";

import { Failure } from "../../../config/common/failure";
import type { Tree } from "../../../config/common/tree";
import { ipv4 } from "../../../config/schema/values";
import type { FoundNode } from "./foundCluster";

const text = z.string().default("");

/** The fields of a Node that are read here. With `prefault({})`, a missing object is parsed as an empty one, so its fields get defaults. */
const nodeObject = z.object({
  metadata: z.object({ name: z.string(), labels: z.record(z.string(), z.string()).default({}) }),
  status: z
    .object({
      addresses: z.array(z.object({ type: text, address: text })).default([]),
      conditions: z.array(z.object({ type: text, status: text })).default([]),
      nodeInfo: z
        .object({ operatingSystem: text, containerRuntimeVersion: text, kubeletVersion: text })
        .prefault({}),
    })
    .prefault({}),
});

/** What a Node says about its host. `address` is its internal IPv4 address, or empty if it has none. `node` is the whole Node object. */
export interface NodeFacts extends Pick<FoundNode, "name" | "address" | "role" | "node"> {
  /** All IP addresses and host names in the Node's status. */
  readonly addresses: readonly string[];
  readonly isReady: boolean;
  /** The Node's active conditions of a shortage, such as `DiskPressure`. */
  readonly pressures: readonly string[];
  /** The operating system, such as `linux`. */
  readonly system: string;
  /** The container runtime, such as `containerd://2.1.4`. */
  readonly runtime: string;
  /** The kubelet's version, without a leading v. */
  readonly version: string;
}

/** Reads the API's list of Nodes. @throws Failure if it is something else. */
export function nodesIn(list: Tree | undefined): NodeFacts[] {
  const parsed = z.array(nodeObject).safeParse(list?.["items"]);
  if (!parsed.success) {
    throw new Failure("the API has no list of Nodes", "check `kubectl get nodes`");
  }
  return parsed.data.map(({ metadata, status: { addresses, conditions, nodeInfo } }, i) => ({
    name: metadata.name,
    address:
      addresses.find(
        ({ type, address }) => type === "InternalIP" && ipv4.safeParse(address).success,
      )?.address ?? "",
    role: "node-role.kubernetes.io/control-plane" in metadata.labels ? "control-plane" : "worker",
    // Parsing has dropped all other fields, so the whole Node comes from the original list.
    node: (list?.["items"] as readonly Tree[])[i] ?? {},
    addresses: addresses.map(({ address }) => address),
    isReady: conditions.some(({ type, status }) => type === "Ready" && status === "True"),
    pressures: conditions.flatMap(({ type, status }) =>
      /^(Disk|Memory|PID)Pressure$/.test(type) && status === "True" ? [type] : [],
    ),
    system: nodeInfo.operatingSystem,
    runtime: nodeInfo.containerRuntimeVersion,
    version: nodeInfo.kubeletVersion.replace(/^v/, ""),
  }));
}
