// A cluster of kubeadm on the hosts of a World. A test file must let `answer` stand in for what runs as root: see adopt.test.ts.
import { createPublicKey } from "node:crypto";

import { stringify } from "yaml";

import { createCommand } from "../../../cli/commands/adopt/command";
import type { SshResult } from "../../../cli/shared/hosts/sshClient";
import { entriesOf, issue, rsaKey } from "../../support/companyPki";
import type { World } from "../init/world";

export const pki: Record<string, string> = {
  ...entriesOf("ca", issue("/CN=kubernetes")),
  ...entriesOf("front-proxy-ca", issue("/CN=front-proxy-ca")),
  ...entriesOf("etcd/ca", issue("/CN=etcd-ca")),
  "sa.key": rsaKey(),
};

export const publicHalf = (key: string) =>
  createPublicKey(key).export({ type: "spki", format: "pem" }).toString();

export const adminBinding =
  "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/kubeadm:cluster-admins";

interface Host {
  /** Where SSH reaches it. */
  login: string;
  files: Record<string, string>;
  node: any;
  digest: string;
  hasSudo: boolean;
  /** The address that every name has there. Default: the load balancer's. */
  resolvesTo?: string;
}

const base64 = (text: string) => Buffer.from(text).toString("base64");

export class RunningCluster {
  hosts: Record<string, Host> = {};
  configuration: any;
  /** Further objects of the API, by path. */
  objects: Record<string, unknown> = {};
  mostAtOnce = 0;
  private running = 0;

  constructor(private readonly world: World) {
    beforeEach(() => {
      [this.hosts, this.objects, this.mostAtOnce] = [{}, {}, 0];
      this.configuration = {
        clusterName: "kubernetes",
        kubernetesVersion: "v1.34.1",
        controlPlaneEndpoint: "192.168.1.9:6443",
        certificatesDir: "/etc/kubernetes/pki",
        etcd: { local: { dataDir: "/var/lib/etcd" } },
        networking: {
          podSubnet: "10.244.0.0/16",
          serviceSubnet: "10.96.0.0/12",
          dnsDomain: "cluster.local",
        },
      };
      for (const n of [1, 2, 3]) this.add(`cp${n}`, `192.168.1.1${n}`);
      this.add("w1", "192.168.1.21");
    });
  }

  /** Adds a node, which is a control plane if its name begins with cp. */
  add(name: string, address: string, login = address): Host {
    const isControlPlane = name.startsWith("cp");
    const keys = Object.entries({ ...pki, "sa.pub": publicHalf(pki["sa.key"]!) });
    const own = {
      "/etc/kubernetes/admin.conf": "apiVersion: v1\n",
      "/etc/kubernetes/manifests/kube-apiserver.yaml": `    - --advertise-address=${address}\n`,
      ...Object.fromEntries(keys.map(([file, text]) => [`/etc/kubernetes/pki/${file}`, text])),
    };
    const node = {
      metadata: {
        name,
        labels: isControlPlane ? { "node-role.kubernetes.io/control-plane": "" } : {},
      },
      status: {
        addresses: [
          { type: "InternalIP", address },
          { type: "Hostname", address: name },
        ],
        conditions: [{ type: "Ready", status: "True" }],
        nodeInfo: {
          operatingSystem: "linux",
          containerRuntimeVersion: "containerd://2.1.4",
          kubeletVersion: "v1.34.1",
        },
      },
    };
    const files = {
      "/etc/kubernetes/kubelet.conf": "    server: https://192.168.1.9:6443\n",
      ...(isControlPlane && own),
    };
    this.world.host(login, { hostname: name, addresses: [`${address}/24 eth0`] });
    const digest = `12e45678901234${address.slice(-2)}`;
    return (this.hosts[name] = { login, files, node, digest, hasSudo: true });
  }

  host(name: string): Host {
    return this.hosts[name]!;
  }

  /** Runs the command for cp2, which is not the first Node. */
  adopt(...args: string[]): Promise<string> {
    return this.world.run(createCommand(), ["admin@192.168.1.12", "--yes", ...args]);
  }

  async answer(login: string, script: string): Promise<SshResult> {
    this.mostAtOnce = Math.max(this.mostAtOnce, (this.running += 1));
    await new Promise(setImmediate);
    this.running -= 1;
    const host = Object.values(this.hosts).find((one) => one.login === login)!;
    if (!host.hasSudo) return { code: 1, stdout: "", stderr: "sudo: a password is required\n" };
    const [, name, value = ""] = /^(PATTERNS|API_PATH|NAMES)='([^']*)'/m.exec(script) ?? [];
    const printed =
      name === "PATTERNS"
        ? files(host, value)
        : name === "API_PATH"
          ? this.object(value)
          : name === "NAMES"
            ? `${value} ${host.resolvesTo ?? "192.168.1.9"}\n`
            : `${host.digest}\n`;
    return { code: 0, stdout: `Welcome!\n \t \t\t \t\n${printed}`, stderr: "" };
  }

  private object(path: string): string {
    const all: Record<string, unknown> = {
      "/api/v1/nodes": { items: Object.values(this.hosts).map(({ node }) => node) },
      "/api/v1/namespaces/kube-system/configmaps/kubeadm-config": this.configuration && {
        data: { ClusterConfiguration: stringify(this.configuration) },
      },
      [adminBinding]: { kind: "ClusterRoleBinding" },
      ...this.objects,
    };
    return JSON.stringify(all[path]) ?? "";
  }
}

function files(host: Host, patterns: string): string {
  const lines = patterns.split("\n").flatMap((pattern, i) =>
    Object.entries(host.files)
      .filter(([path]) => new RegExp(`^${pattern.replaceAll("*", "[^/]*")}$`).test(path))
      .map(([path, text]) => `${i} ${base64(path)} ${base64(text)}\n`),
  );
  return lines.join("");
}
