import type { Service } from "../../../../components/steps/definition";

/** One life of a service. */
export interface Life {
  /** Changes with each start. */
  readonly id: string;
  /** The sandbox of its pod, which stays when only the container starts again. */
  readonly pod?: string;
}

/** What runs on a host. */
export interface HostLook {
  readonly lives: Readonly<Partial<Record<Service, Life>>>;
  /** The settings that it runs with: `SERVICE --ARGUMENT`, or the key that {@link lookScript} prints. */
  readonly values: Readonly<Record<string, string>>;
}

/** The hosts that are switched on, by the last part of their addresses. */
export type Look = Readonly<Record<number, HostLook>>;

/** What the API has of a node. */
export interface NodeLook {
  readonly maxPods: string;
  readonly rack?: string;
  /** Whether it is cordoned, or has the record of a turn. The operator itself cordons no node. */
  readonly isInTurn?: boolean;
}

/** What the API has. */
export interface Objects {
  readonly nodes: Readonly<Record<string, NodeLook>>;
  /** The values of the add-ons' ConfigMaps, by name. */
  readonly addons: Readonly<Record<string, string>>;
}

/** The label that the operator gives to nodes. */
export const rackLabel = "example.com/rack";

/**
 * Prints the lines `life SERVICE ID [POD]` and `value KEY=VALUE` on a host. It asks processes, not their files. containerd does not tell
 * its settings, so its file only counts if it is older than the process.
 */
export const lookScript: string = String.raw`
for pair in kubelet:kubelet containerd:containerd load-balancer:haproxy; do
  IFS=: read -r service unit <<<"$pair"
  systemctl is-active -q "$unit" && echo "life $service $(systemctl show --value -p InvocationID "$unit")"
done
for pair in etcd:etcd kube-apiserver:kube-apiserver kube-controller-manager:kube-controller \
  kube-scheduler:kube-scheduler kube-proxy:kube-proxy pod-network:flanneld; do
  IFS=: read -r service program <<<"$pair"
  pid=$(pgrep -xo "$program") && read -r shim start < <(cut -d ' ' -f 4,22 "/proc/$pid/stat") || continue
  echo "life $service $pid-$start $(tr '\0' '\n' <"/proc/$shim/cmdline" | sed -n '/^-id$/ { n; p }')"
  tr '\0' '\n' <"/proc/$pid/cmdline" | sed -n "s/^--/value $service --/p"
done
curl -sm 5 http://127.0.0.1:10249/configz | grep -oiE '"configSyncPeriod": ?"[^"]*' | sed 's/.*"/value configSyncPeriod=/'
file=/etc/containerd/config.toml
if [[ -f $file ]] && systemctl is-active -q containerd; then
  started=$(systemctl show --timestamp=unix --value -p ExecMainStartTimestamp containerd | tr -d @)
  sed -nE "s/^ *stream_idle_timeout = .(.*).$/value stream_idle_timeout=\1/p" $file
  (($(stat -Lc %Y $file) <= started)) || echo "value stream_idle_timeout=a file that is newer than the process"
fi
true`;

/** Reads what {@link lookScript} has printed. */
export function hostLookIn(text: string): HostLook {
  const lives = [...text.matchAll(/^life (\S+) (\S+)(?: (\S+))?/gm)].map(
    ([, service = "", id = "", pod]) =>
      [service, pod === undefined ? { id } : { id, pod }] as const,
  );
  const values = [...text.matchAll(/^value ([^=\n]+)=(.*)$/gm)].map(
    ([, key = "", value = ""]) => [key, value] as const,
  );
  return { lives: Object.fromEntries(lives), values: Object.fromEntries(values) };
}

interface Item {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly labels?: Record<string, string>;
    readonly annotations?: Record<string, string>;
  };
  readonly spec?: { readonly unschedulable?: boolean };
  readonly status?: { readonly capacity?: { readonly pods?: string } };
  readonly data?: { readonly value?: string };
}

/** Reads `kubectl get nodes,configmaps -o json`. */
export function objectsIn(json: string): Objects {
  const { items } = JSON.parse(json) as { items: Item[] };
  const nodes: Record<string, Objects["nodes"][string]> = {};
  const addons: Record<string, string> = {};
  for (const { kind, metadata, spec, status, data } of items) {
    const maxPods = status?.capacity?.pods ?? "";
    const isInTurn =
      spec?.unschedulable === true || "kubeadm-ha/turn" in (metadata.annotations ?? {});
    if (kind === "Node")
      nodes[metadata.name] = { maxPods, rack: metadata.labels?.[rackLabel], isInTurn };
    else if (data?.value !== undefined) addons[metadata.name] = data.value;
  }
  return { nodes, addons };
}
