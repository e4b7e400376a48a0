// A cluster as kubeadm 1.37 and Debian 12 leave it. Its files are those of real hosts.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import yaml from "js-yaml";
import { parse, stringify } from "smol-toml";

import type { Description, Finding } from "../../../../cli/commands/adopt/description";
import type { FoundNode } from "../../../../cli/commands/adopt/foundCluster";
import { describeNodes } from "../../../../cli/commands/adopt/nodes/describe";
import { merge } from "../../../../components/text/merge";
import { validate } from "../../../../config/checks/validate";
import type { Tree } from "../../../../config/common/tree";
import { stackFile } from "../../../support/stackFile";

export const fixture = (name: string) => readFileSync(join(__dirname, "fixtures", name), "utf8");
const plain = (value: unknown) => JSON.parse(JSON.stringify(value));
const criPlugin = "io.containerd.grpc.v1.cri";

/** What `containerd config dump` prints for a file with these settings. */
export function dump(settings: Tree = {}, defaults = "containerd-1.6.toml"): string {
  return stringify(merge(plain(parse(fixture(defaults))), settings));
}

/** The same for the guide's file, with further settings of the CRI, and others. */
export function guideDump(cri: Tree = {}, others: Tree = {}): string {
  const guide = {
    sandbox_image: "registry.k8s.io/pause:3.10.2",
    containerd: { runtimes: { runc: { options: { SystemdCgroup: true } } } },
  };
  return dump(merge({ plugins: { [criPlugin]: merge(guide, cri) } }, others));
}

export interface FakeNode {
  /** Merged over kubeadm's configuration. */
  kubelet?: Tree;
  /** Further arguments of the running kubelet. */
  args?: string[];
  /** Further facts; with a `-` in front, one that it lacks. */
  facts?: string[];
  parts?: Record<string, string>;
  files?: Record<string, string>;
  /** Merged over its Node. */
  node?: Tree;
  /** What the API answers to a dry run. */
  admission?: (image: string) => string;
  /** What it says about its drop-ins. */
  dropIns?: (configuration: string) => string;
}

export interface FakeCluster {
  all?: FakeNode;
  cp1?: FakeNode;
  w1?: FakeNode;
  version?: string;
  configuration?: Tree;
  /** Merged over the objects of the API; `null` for one that is missing. */
  objects?: Partial<
    Record<"daemonSet" | "configMap" | "deployment" | "service" | "pods", Tree | null>
  >;
  kubeProxy?: Tree;
}

const usualFacts = [
  ...["kubeadm", "kubelet", "kubectl", "containerd"].flatMap((name) => [
    `package ${name}`,
    `program /usr/bin/${name}`,
  ]),
  ...["kill-mode process", "driver systemd"],
];

function nodeOf(name: "cp1" | "w1", { all = {}, [name]: own = {} }: FakeCluster): FoundNode {
  const one: FakeNode = { ...all, ...own };
  const facts = [...usualFacts, ...(one.facts ?? [])];
  const parts = {
    facts: facts.filter((fact) => !facts.includes(`-${fact}`)).join("\n"),
    "kubelet-command": [
      ...["/usr/bin/kubelet", "--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf"],
      ...["--kubeconfig=/etc/kubernetes/kubelet.conf", "--config=/var/lib/kubelet/config.yaml"],
      ...(one.args ?? []),
    ].join("\n"),
    "containerd-command": "/usr/bin/containerd",
    "containerd-now": guideDump(),
    "containerd-defaults": dump(),
    "containerd-drop-ins": dump(),
    ...one.parts,
  };
  const kubelet = merge(yaml.load(fixture("kubelet.yaml")) as Tree, one.kubelet ?? {});
  const files = {
    "/var/lib/kubelet/config.yaml": yaml.dump(kubelet),
    "/var/lib/kubelet/kubeadm-flags.env": 'KUBELET_KUBEADM_ARGS=""\n',
    "/etc/default/kubelet": "KUBELET_EXTRA_ARGS=\n",
    "/etc/apt/sources.list": "deb http://deb.example.com/debian bookworm main\n",
    "/etc/apt/sources.list.d/kubernetes.list":
      "deb [signed-by=/etc/apt/keyrings/k.asc] https://pkgs.k8s.io/core:/stable:/v1.37/deb/ /\n",
    ...one.files,
  };
  const role = "node-role.kubernetes.io/control-plane";
  const labels = {
    ...{ "beta.kubernetes.io/arch": "amd64", "kubernetes.io/hostname": name },
    ...(name === "cp1" && { [role]: "", [excluding]: "" }),
  };
  const taints = name === "cp1" ? [{ key: role, effect: "NoSchedule" }] : [];
  return {
    name,
    address: name === "cp1" ? "192.168.1.21" : "192.168.1.31",
    role: name === "cp1" ? "control-plane" : "worker",
    node: merge({ metadata: { labels }, spec: { taints } }, one.node ?? {}),
    readFiles: async (patterns) => {
      const wanted = patterns.map((pattern) => new RegExp(`^${pattern.replaceAll("*", "[^/]*")}$`));
      return new Map(Object.entries(files).filter(([path]) => wanted.some((re) => re.test(path))));
    },
    inspect: async (step, parameters: any) =>
      step === "try-test-pods"
        ? (one.admission?.(parameters.IMAGE) ?? "")
        : step === "try-drop-ins"
          ? (one.dropIns?.(parameters.CONTAINERD_CONFIG) ?? "")
          : Object.entries(parts)
              .map(([part, text]) => `\u001e${part}\n${text}\n`)
              .join(""),
  };
}

export const excluding = "node.kubernetes.io/exclude-from-external-load-balancers";

/** Describes the cluster. @throws if no stack file can have the result. */
export async function described(fake: FakeCluster = {}): Promise<Description & { settings: any }> {
  const { version = "1.37.2", objects = {} } = fake;
  const proxy = merge(yaml.load(fixture("kube-proxy.yaml")) as Tree, fake.kubeProxy ?? {});
  const image = "registry.k8s.io/coredns/coredns:v1.14.6";
  const usual = {
    daemonSet: JSON.parse(fixture("kube-proxy.json").replace("1.37.2", version)),
    configMap: {
      metadata: { managedFields: [{ manager: "kubeadm" }] },
      data: {
        "config.conf": yaml.dump(proxy),
        "kubeconfig.conf": "clusters:\n- cluster:\n    server: https://192.168.1.10:6443\n",
      },
    },
    deployment: { spec: { template: { spec: { containers: [{ image }] } } } },
    service: { metadata: { name: "kube-dns" } },
    pods: { items: [{ spec: { nodeName: "cp1" } }, { spec: { nodeName: "w1" } }] },
  };
  const all = merge(usual, objects) as Record<string, Tree>;
  const description = await describeNodes({
    version,
    configuration: {
      controlPlaneEndpoint: "192.168.1.10:6443",
      networking: { podSubnet: "10.244.0.0/16", serviceSubnet: "10.96.0.0/12" },
      ...fake.configuration,
    },
    controlPlanes: [nodeOf("cp1", fake)],
    workers: [nodeOf("w1", fake)],
    get: async (path: string) =>
      all[Object.keys(all).find((kind) => path.includes(`/${kind.toLowerCase()}`)) ?? ""],
  } as any);

  const { entries = {}, settings } = description;
  const validation = validate({
    ...stackFile(),
    ...settings,
    network: { cni: { plugin: "none" } },
    kubernetes: { version, ...(settings["kubernetes"] as Tree) },
    controlPlanes: [{ name: "cp1", address: "192.168.1.21", ...entries["cp1"] }],
    workers: [{ name: "w1", address: "192.168.1.31", ...entries["w1"] }],
  });
  if (!validation.ok) throw new Error(JSON.stringify(validation.problems));
  return description;
}

/** The findings of one kind, each as its hosts and its text. */
export function said({ findings }: Description, kind: Finding["kind"]): string[] {
  return findings.flatMap((one) => (one.kind === kind ? [`${one.hosts}: ${one.problem}`] : []));
}

/** What the user has to accept or to correct. */
export function troubles(description: Description): string[] {
  return [...said(description, "obstacle"), ...said(description, "loss")];
}
