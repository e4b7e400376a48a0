import * as yaml from "js-yaml";

import { describeControlPlanes } from "../../cli/commands/adopt/controlPlanes/describe";
import type { Description } from "../../cli/commands/adopt/description";
import type { FoundNode } from "../../cli/commands/adopt/foundCluster";
import { stepFailure } from "../../cli/shared/hosts/stepFailure";
import { programOf } from "../../components/programs/bundle";
import { assignments } from "../../components/text/assignments";
import { validate } from "../../config/checks/validate";
import { kubeadmApi } from "../../config/constants/versions";
import { controlPlaneFilesProblems } from "../../config/sources/controlPlaneFiles";
import { Sandbox } from "./sandbox";

const manifests = "/etc/kubernetes/manifests";

/** Control planes whose manifests a real kubeadm has written. They share one sandbox, and each has its own files. */
export class HandBuiltPlanes {
  readonly machine = new Sandbox();
  readonly files = new Map<string, Map<string, string>>();
  readonly record: Record<string, unknown>;

  /** @param cluster further keys of the ClusterConfiguration. */
  constructor(
    programs: string,
    readonly version: string,
    cluster: object = {},
    names = ["cp1"],
  ) {
    const apiVersion = `kubeadm.k8s.io/${kubeadmApi(version)}`;
    this.record = {
      ...{ apiVersion, kind: "ClusterConfiguration", kubernetesVersion: `v${version}` },
      controlPlaneEndpoint: "api.example.com:6443",
      networking: { podSubnet: "10.244.0.0/16" },
      ...cluster,
    };
    this.machine.mount(programs, "/usr/local/bin");
    for (const name of names) {
      this.files.set(name, new Map());
      const init = {
        ...{ apiVersion, kind: "InitConfiguration" },
        localAPIEndpoint: { advertiseAddress: this.addressOf(name) },
        nodeRegistration: { name, criSocket: "unix:///run/containerd/containerd.sock" },
      };
      this.machine.write(
        "/kubeadm.yaml",
        [init, this.record].map((one) => yaml.dump(one)).join("---\n"),
      );
      this.kubeadm("control-plane all", "etcd local");
      for (const file of this.machine.list(manifests)) {
        this.write(`${manifests}/${file}`, this.machine.read(`${manifests}/${file}`) ?? "", [name]);
      }
    }
  }

  /** Runs phases of `kubeadm init` with the last host's configuration. */
  kubeadm(...phases: readonly string[]): void {
    const script = phases
      .map((phase) => `kubeadm init phase ${phase} --config /kubeadm.yaml`)
      .join(" && ");
    const { code, stderr } = this.machine.run(["bash", "-c", script], "");
    if (code !== 0) throw new Error(stderr);
  }

  write(path: string, text: string, hosts = [...this.files.keys()]): void {
    for (const host of hosts) this.files.get(host)?.set(path, text);
  }

  /** Edits a manifest, as a person would. */
  edit(
    component: string,
    change: (container: any, pod: any) => void,
    hosts = [...this.files.keys()],
  ): void {
    const path = `${manifests}/${component}.yaml`;
    for (const host of hosts) {
      const pod: any = yaml.load(this.files.get(host)?.get(path) ?? "");
      change(pod.spec.containers[0], pod);
      this.write(path, yaml.dump(pod), [host]);
    }
  }

  /** Adds flags to a component, in place of those with the same names. */
  flags(component: string, flags: readonly string[], hosts?: string[]): void {
    const nameOf = (flag: string): string => flag.replace(/=.*/, "");
    const replace = (container: any): void => {
      const kept = container.command.filter(
        (one: string) => !flags.map(nameOf).includes(nameOf(one)),
      );
      container.command = [...kept, ...flags];
    };
    this.edit(component, replace, hosts);
  }

  mount(component: string, name: string, path: string, type: string, mountPath = path): void {
    this.edit(component, (container, pod) => {
      container.volumeMounts.push({ name, mountPath });
      pod.spec.volumes.push({ name, hostPath: { path, type } });
    });
  }

  /** The description. @throws if it has no obstacle, and yet is no valid part of a stack file. */
  async describe(): Promise<Description> {
    const controlPlanes = [...this.files.keys()].map((name) => this.node(name));
    const description = await describeControlPlanes({
      ...{ version: this.version, configuration: this.record, controlPlanes, workers: [] },
      get: () => Promise.reject(new Error("the API is not needed")),
      reach: () => Promise.reject(new Error("no further host is needed")),
    });
    if (description.findings.some(({ kind }) => kind === "obstacle")) return description;
    const validation = validate({
      kubernetes: { ...(description.settings["kubernetes"] as object), version: this.version },
      ssh: { user: "admin", agent: true },
      loadBalancer: { kind: "existing", endpoint: "api.example.com" },
      controlPlanes: controlPlanes.map(({ name, address }) => ({
        name,
        address,
        ...description.entries?.[name],
      })),
    });
    const problems = validation.ok
      ? controlPlaneFilesProblems(
          validation.spec.kubernetes,
          JSON.stringify(description.secrets?.["secretFiles"]),
        )
      : validation.problems;
    if (problems.length > 0) throw new Error(JSON.stringify(problems));
    return description;
  }

  private addressOf(name: string): string {
    return `192.168.1.${11 + [...this.files.keys()].indexOf(name)}`;
  }

  private node(name: string): FoundNode {
    const matches = (pattern: string, path: string): boolean =>
      pattern.endsWith("*") ? path.startsWith(pattern.slice(0, -1)) : path === pattern;
    return {
      ...{ name, address: this.addressOf(name), role: "control-plane", node: {} },
      readFiles: async (patterns) =>
        new Map(
          [...(this.files.get(name) ?? [])].filter(([path]) =>
            patterns.some((one) => matches(one, path)),
          ),
        ),
      inspect: async (step, parameters) => {
        const program = assignments({ ...parameters, HOST_NAME: name }) + programOf(step);
        // sudo may pass on the proxy of /etc/environment.
        const result = this.machine.run(["env", "no_proxy=.example.com", "bash", "-s"], program);
        if (result.code !== 0) throw stepFailure(name, step, result);
        return result.stdout;
      },
    };
  }
}
