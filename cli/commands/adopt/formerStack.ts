// Handles `kubeadm-ha adopt HOST` for a cluster whose stack has lost both its state and its stack file. The hosts do not reveal all
// settings of that stack, so this file reports the features that would be lost, and those that prevent the adoption.
import type { Overrides } from "../../shared/setup/overrides";
import type { Description, Finding } from "./description";
import { loss, obstacle } from "./findings";
import type { FoundCluster, FoundNode } from "./foundCluster";
import { ownerOf } from "./identity";
import { ourPodNetworkIn } from "./podNetwork";
import { textAt } from "./record";

const fetchStackFileFix =
  "fetch Pulumi.STACK.yaml from git, or from the copy that `kubeadm-ha backup` has made, and run `kubeadm-ha adopt --stack STACK`";

/** Files on a control plane node that reveal a feature of the lost stack, or that kubeadm-ha's first version has created the cluster. */
const revealingFiles = {
  balancers: ["/etc/haproxy/haproxy.cfg", "/etc/nginx/nginx.conf"],
  backup: "/var/lib/kubeadm-ha/backup.env",
  firstVersion: "/usr/local/lib/kubeadm-ha/run",
  monitoring: "/etc/kubeadm-ha-metrics.nft",
} as const;

/** The program of each built-in add-on, by setting. If it is installed, the cluster's record lists the ClusterRole `kubeadm-ha:PROGRAM`. */
const builtInPrograms = { ingress: "traefik", localStorage: "local-path-provisioner" };

/** Reports what the former stack had installed. For a cluster that kubeadm-ha does not manage, the result is empty. */
export async function describeFormerStack(
  cluster: FoundCluster,
  overrides: Overrides,
): Promise<Description> {
  const [first] = cluster.controlPlanes;
  const clusterId = first && (await ownerOf(first));
  if (first === undefined || clusterId === undefined) return { settings: {}, findings: [] };
  const record = await cluster.get("/api/v1/namespaces/kube-system/configmaps/kubeadm-ha");
  // The cluster's record lists what the stack has applied, under keys such as `objects.pod-network` and `objects.addons`.
  const data = (record?.["data"] ?? {}) as Readonly<Record<string, string | undefined>>;
  const hasObjectsOf = (part: string): boolean => (data[`objects.${part}`] ?? "").trim() !== "";
  const hostFiles = await first.readFiles([
    revealingFiles.backup,
    revealingFiles.monitoring,
    revealingFiles.firstVersion,
  ]);
  if (hostFiles.has(revealingFiles.firstVersion)) {
    const what =
      "the first version of kubeadm-ha has created this cluster, which is only converted with its stack file";
    return {
      settings: {},
      findings: [obstacle(what, "follow kubeadm-ha/docs/operate/updating.md")],
    };
  }
  // A feature that the cluster has (`isThere`) is lost, unless the user gives its setting again with --set or --settings.
  const lossUnlessSet = (setting: string, isThere: boolean, what: string): Finding[] =>
    isThere && !overrides.has(setting)
      ? [
          loss(
            what,
            `use the previous stack file, or give \`${setting}\` again with --settings or before \`pulumi up\``,
          ),
        ]
      : [];
  const findings: Finding[] = [
    loss(
      `this is the cluster ${clusterId} of kubeadm-ha, and its hosts do not tell all of its stack file. Load balancers that kubeadm-ha has installed keep running, but are no longer managed. No other stack may still manage the cluster`,
      `if you can, ${fetchStackFileFix}`,
    ),
    ...(await Promise.all(cluster.controlPlanes.map(installedBalancerObstacles))).flat(),
  ];
  if (/^etcd\.topology=external$/m.test(textAt(record, "data.settings"))) {
    const what =
      "kubeadm-ha has installed the external etcd, whose settings only the stack file has";
    findings.push(obstacle(what, fetchStackFileFix));
  }
  const isNetworkKnown =
    overrides.has("network.cni.plugin") || (await ourPodNetworkIn(cluster)) !== undefined;
  if (hasObjectsOf("pod-network") && !isNetworkKnown) {
    findings.push(
      obstacle(
        "kubeadm-ha has installed the pod network, whose settings only the stack file has",
        "use the previous stack file, or give `network.cni` as it was, with --settings",
      ),
    );
  }
  findings.push(
    ...lossUnlessSet(
      "backup.repository",
      /^(export )?RESTIC_REPOSITORY=/m.test(hostFiles.get(revealingFiles.backup) ?? ""),
      "backups are no longer copied to their repository",
    ),
    ...lossUnlessSet(
      "monitoring",
      hostFiles.has(revealingFiles.monitoring),
      "the settings of monitoring are unknown, so Prometheus may lose its access",
    ),
    ...lossUnlessSet(
      "metricsServer",
      hasObjectsOf("metrics-server"),
      "metrics-server keeps running, but its certificate is no longer renewed",
    ),
    ...lossUnlessSet(
      "addons",
      hasObjectsOf("addons"),
      "the add-ons keep running unmanaged, and are deleted as soon as the stack has other ones",
    ),
    ...Object.entries(builtInPrograms).flatMap(([setting, program]) =>
      lossUnlessSet(
        setting,
        (data["objects.addons"] ?? "").includes(` kubeadm-ha:${program}`),
        `${program} keeps running unmanaged, and is deleted as soon as the stack has add-ons`,
      ),
    ),
  );
  return { settings: {}, entries: generationsIn(textAt(record, "data.members")), findings };
}

/** Reports an obstacle if kubeadm-ha has written the configuration of HAProxy or nginx on this control plane node. */
async function installedBalancerObstacles(host: FoundNode): Promise<Finding[]> {
  const texts = [...(await host.readFiles(revealingFiles.balancers)).values()];
  if (!texts.some((text) => text.includes("Written by kubeadm-ha"))) return [];
  const what =
    "kubeadm-ha has installed a load balancer on the control planes, whose settings only the stack file has";
  return [obstacle(what, fetchStackFileFix, [host.name])];
}

/**
 * Carries each node's `generation`, the counter that tells a new machine from an earlier one of that name, over to its entry in the new
 * stack file. With another generation, the node would count as a new machine, and be removed from the cluster.
 *
 * @param members the list of nodes in the cluster's record.
 */
function generationsIn(members: string): NonNullable<Description["entries"]> {
  // Each line begins with a node's name and address. Its third field ends in a slash and the generation, whose default is 1.
  const lines = [...members.matchAll(/^(\S+) \S+ \S+\/(\d+) /gm)];
  return Object.fromEntries(
    lines.flatMap(([, name = "", number]) =>
      number === "1" ? [] : [[name, { generation: Number(number) }]],
    ),
  );
}
