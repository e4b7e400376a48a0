import { journal } from "../cluster/journal";
import type { Suite } from "../suite/suite";
import { keptUpload } from "./traces";

/** Files, services and objects of a cluster by name, each with a value that changes whenever it is changed or restarted. */
export type Footprint = Readonly<Record<string, string>>;

/**
 * Where the product, kubeadm and the services have their files. Logs are excluded, because each run of a step writes them, and so are
 * snapshots of etcd, which are created all the time, and the uploaded program, which another login uploads again.
 */
const folders = [
  ...["/etc/kubernetes", "/var/lib/kubeadm-ha", "/usr/local/lib/kubeadm-ha", "/usr/local/bin"],
  ...[
    "/etc/etcd",
    "/opt/etcd",
    "/etc/haproxy",
    "/etc/nginx",
    "/etc/keepalived",
    "/etc/containerd",
    "/etc/cni",
  ],
  ...["/etc/systemd/system", "/etc/sysctl.d", "/etc/modules-load.d", "/etc/hosts", "/etc/fstab"],
  ...["/etc/apt", "/var/lib/kubelet/kubeadm-flags.env"],
  "/home/admin/.kube/config",
];

/** Services whose restarts and reloads are detected. */
const services = ["kubelet", "containerd", "haproxy", "nginx", "keepalived", "etcd"];

/** The footprint of hosts and their cluster, which a reset, a join or a restart would change. */
export async function footprintOf(suite: Suite, hosts: readonly string[]): Promise<Footprint> {
  const all = await Promise.all([
    clusterFootprint(suite),
    ...hosts.map((host) => hostFootprint(suite, host)),
  ]);
  return Object.assign({}, ...all) as Footprint;
}

/** Expects that no other steps than preflights have run on the hosts since then, but for those of their own timers. */
export async function expectOnlyPreflights(
  suite: Suite,
  hosts: readonly string[],
  since: number,
): Promise<void> {
  for (const host of hosts) {
    const said = (await journal(suite, host, since)).map(([, text]) => text);
    const others = said.filter((text) => !/^(preflight|backup|approve-kubelets): /.test(text));
    expect([host, others]).toEqual([host, []]);
  }
}

/** A host's files with their modification times, and its services with their start times. */
async function hostFootprint(suite: Suite, host: string): Promise<Footprint> {
  const text = await suite.outputOf(
    host,
    `find ${folders.join(" ")} '(' -type f -o -type l ')' -printf '%p\\t%T+ inode %i, %m %u %s\\n' 2>/dev/null |
      grep -v -e '^/var/lib/kubeadm-ha/snapshots/' -e '^${keptUpload}'
    # kubeadm writes it again with the same text.
    config=/var/lib/kubelet/config.yaml
    [[ ! -f $config ]] || printf '%s\\t%s\\n' "$config" "$(sha256sum <"$config")"
    for service in ${services.join(" ")}; do
      systemctl is-active --quiet "$service" || continue
      printf '%s\\t%s newest process %s\\n' "$service" "$(systemctl show "$service" \\
        --property ActiveEnterTimestampMonotonic,InvocationID,MainPID,NRestarts | paste -sd' ')" \\
        "$(pgrep --newest --exact "$service")"
    done`,
  );
  return record(text, host);
}

/** The cluster's Nodes, the containers of its pods, and the product's objects, without the pods of the verification. */
async function clusterFootprint(suite: Suite): Promise<Footprint> {
  const template = (path: string): string =>
    `{range .items[*]}{.kind}/{.metadata.name}{"\\t"}${path}{"\\n"}{end}`;
  const ask = (what: string, path: string): Promise<string> =>
    suite.kubectl(`get ${what} -o jsonpath='${template(path)}'`);
  const [found, pods, ...others] = await Promise.all([
    ask("nodes", "{.metadata.uid} {.metadata.labels} {.metadata.annotations} {.spec}"),
    ask(
      "pods --all-namespaces --selector app!=kubeadm-ha-verify",
      "{.metadata.uid} {.status.containerStatuses[*].containerID} on {.spec.nodeName}",
    ),
    ask(
      "daemonsets,deployments --all-namespaces --selector app!=kubeadm-ha-verify",
      // The generation also counts the pause of a DaemonSet's rollout while its settings are compared.
      "{.metadata.uid} {.spec}",
    ),
    ask(
      "configmaps --namespace kube-system --field-selector metadata.name=kubeadm-ha",
      "{.metadata.resourceVersion}",
    ),
  ]);
  const names = found.split("\n").map((line) => line.split("\t")[0]?.replace("Node/", ""));
  // Pods of a removed Node remain in the list for some minutes.
  const current = pods.split("\n").filter((line) => names.includes(line.split(" on ").at(-1)));
  return record([found, ...current, ...others].join("\n"), "cluster");
}

function record(text: string, of: string): Footprint {
  const entries = text.split("\n").flatMap((line) => {
    const [what, ...rest] = line.split("\t");
    return what === undefined || rest.length === 0 ? [] : [[`${of} ${what}`, rest.join(" ")]];
  });
  return Object.fromEntries(entries) as Footprint;
}

/** The names of everything that is new, missing or different. */
export function changedBetween(before: Footprint, after: Footprint): readonly string[] {
  const all = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...all].filter((what) => before[what] !== after[what]).sort();
}
