import type { StackFile } from "../suite/stackFile";
import type { HostLook, Objects } from "./look";

type Config = StackFile["config"];

/** A setting that the operator edits. */
export interface Setting {
  /** Values that must work. None if the setting cannot change, or is not drawn. */
  readonly good: readonly string[];
  /** A value with which no run may become green. */
  readonly bad?: string;
  /** How often it is edited. Default: 1. */
  readonly weight?: number;
  readonly write: (config: Config, value: string) => void;
  /** Missing if the setting cannot change. */
  readonly seen?: {
    readonly on: "controlPlanes" | "nodes" | "cluster";
    /** What `read` gives while the file lacks the setting. Default: undefined. */
    readonly unset?: string;
    /** The value that is in effect. */
    readonly read: (at: {
      readonly objects: Objects;
      readonly name: string;
      readonly values: HostLook["values"];
    }) => string | undefined;
  };
}

/** Sets a value below the stack file's `config`. @param path its keys, with dots. */
function put(config: Config, path: string, value: unknown): void {
  const keys = `kubeadm-ha:${path}`.split(".");
  const last = keys.pop() ?? "";
  let section: Record<string, unknown> = config;
  for (const key of keys) section = (section[key] ??= {}) as Record<string, unknown>;
  section[last] = value;
}

function argument(component: string, service: string, name: string, good: string[]): Setting {
  return {
    good,
    bad: "wrong",
    write: (config, value) =>
      put(config, `kubernetes.cluster.${component}.extraArgs`, [{ name, value }]),
    seen: { on: "controlPlanes", read: ({ values }) => values[`${service} --${name}`] },
  };
}

/** An add-on with one ConfigMap. The API server rejects the bad one for its key. */
function addon(name: string): Setting {
  return {
    good: ["first", "second"],
    bad: "rejected",
    write: (config, value) => {
      const data = value === "rejected" ? { "no key": value } : { value };
      const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data };
      const others = (config["kubeadm-ha:addons"] ?? []) as unknown[];
      put(config, "addons", [...others, { name, manifest: JSON.stringify(object) }]);
    },
    seen: { on: "cluster", read: ({ objects }) => objects.addons[name] },
  };
}

function fixed(path: string, bad: string): Setting {
  return { good: [], bad, write: (config, value) => put(config, path, value) };
}

/** The applications that may lose their last Ready pod, with commas between them. No round draws it; only a printed fix sets it. */
export const mayInterrupt = "mayInterrupt";

/** The settings that the operator edits, by the names in its log. */
export const settings: Readonly<Record<string, Setting>> = {
  "API server": argument("apiServer", "kube-apiserver", "event-ttl", ["2h", "3h"]),
  scheduler: argument("scheduler", "kube-scheduler", "leader-elect-retry-period", ["1s", "3s"]),
  "controller manager": argument(
    "controllerManager",
    "kube-controller-manager",
    "concurrent-deployment-syncs",
    ["6", "7"],
  ),
  kubelet: {
    good: ["100", "120"],
    bad: "1000Gi",
    write: (config, value) =>
      value === "1000Gi"
        ? put(config, "kubernetes.kubelet.systemReserved.memory", value)
        : put(config, "kubernetes.kubelet.maxPods", Number(value)),
    seen: { on: "nodes", unset: "110", read: ({ objects, name }) => objects.nodes[name]?.maxPods },
  },
  containerd: {
    good: ["2h", "3h"],
    // Too long for Go's durations, so only containerd itself rejects it.
    bad: "9999999h",
    write: (config, value) => put(config, "containerd.settings.stream_idle_timeout", value),
    seen: { on: "nodes", read: ({ values }) => values["stream_idle_timeout"] },
  },
  "kube-proxy": {
    good: ["10m0s", "20m0s"],
    bad: "NoSuchFeature",
    write: (config, value) => {
      const gate = `kubernetes.kubeProxy.featureGates.${value}`;
      if (value === "NoSuchFeature") {
        put(config, gate, true);
        put(config, "kubernetes.allowUnknownKeys", [gate]);
      } else put(config, "kubernetes.kubeProxy.configSyncPeriod", value);
    },
    seen: { on: "nodes", unset: "15m0s", read: ({ values }) => values["configSyncPeriod"] },
  },
  profile: {
    good: ["hardened"],
    // It restarts each API server twice.
    weight: 0.5,
    write: (config, value) => put(config, "profile", value),
    seen: {
      on: "controlPlanes",
      read: ({ values }) =>
        values["kube-apiserver --profiling"] === "false" ? "hardened" : undefined,
    },
  },
  "add-on notes": addon("notes"),
  "add-on prices": addon("prices"),
  [mayInterrupt]: {
    good: [],
    write: (config, value) => put(config, "kubernetes.rollout.mayInterrupt", value.split(",")),
  },
  dnsDomain: fixed("network.dnsDomain", "other.local"),
  serviceSubnet: fixed("network.serviceSubnet", "10.112.0.0/16"),
};
