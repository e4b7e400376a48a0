// Lets `kubeadm-ha convert --dry-run` predict what `kubeadm-ha adopt` will find afterwards. This file runs adopt's checks against a "view":
// the real hosts, whose answers are rewritten as if the conversion had run. For example, if a cluster has its keys in /etc/kubernetes/ssl,
// the view shows them in /etc/kubernetes/pki.
// If you change what the scripts in components/scripts/conversion/ write, repeat the change here.
import { basename } from "node:path/posix";

import { stringify } from "yaml";

import { merge } from "../../../components/text/merge";
import type { Tree } from "../../../config/common/tree";
import { manifestsDirectory } from "../../../config/facts/staticPods";
import { sectionsIn } from "../../shared/hosts/sections";
import { uncertifiedEndpoint } from "../adopt/controlPlanes/certificates";
import type { Examination } from "../adopt/examine";
import { obstacleOf } from "../adopt/findings";
import type { FoundHost } from "../adopt/foundCluster";
import { apiVariable, calicoEndpoint } from "../adopt/localClients";
import { kubesprayVariables, type View } from "../adopt/readCluster";
import { endpointIn, recordPath, usualKeysDirectory } from "../adopt/record";
import { kubeletConf } from "../adopt/wayToApi";
import type { ClusterToConvert } from "./cluster";
import type { ConversionPlan } from "./plan";

const kubeletFile = "/var/lib/kubelet/config.yaml";
const flagsFile = "/var/lib/kubelet/kubeadm-flags.env";

/** What `kubeadm-ha adopt` will find after the conversion. */
export async function examineAfterwards(
  cluster: ClusterToConvert,
  plan: ConversionPlan,
): Promise<Examination> {
  const examination = await cluster
    .examine(viewAfter(plan))
    .catch((error: unknown) => ({ findings: [obstacleOf(error)], isChecked: false }));
  // The conversion adds the endpoint to the API servers' certificates, and a view cannot show that. So the finding that the certificates
  // lack the endpoint is dropped.
  const obsoleteObstacle = uncertifiedEndpoint(
    endpointIn({ controlPlaneEndpoint: plan.endpoint }).host,
  );
  const findings = examination.findings.filter(({ problem }) => problem !== obsoleteObstacle);
  return { ...examination, findings };
}

/** Returns the view that shows each host's files, programs and API objects as they will be after the conversion. */
export function viewAfter(plan: ConversionPlan): View {
  return (host) => {
    const parts = plan.nodesToDrain.find(({ name }) => name === host.name)?.parts ?? [];
    // The step `read-node` reports the host's programs, and its output is cached here.
    let nodeOutput: Promise<string> | undefined;
    const readNode = (): Promise<string> => (nodeOutput ??= host.inspect("read-node", {}));
    return {
      ...host,
      readFiles: async (patterns) => {
        const files = new Map(await readWithCopiedKeys(host, patterns, plan));
        // The conversion removes this file, by which `adopt` recognizes and refuses a host of kubespray.
        files.delete(kubesprayVariables);
        if (parts.includes("kubernetes") && patterns.includes(kubeletFile)) {
          files.set(kubeletFile, await presentKubeletConfig(host, await readNode()));
          // The conversion rewrites this file from the running kubelet's arguments. The checks read those anyway, so the file is hidden.
          files.delete(flagsFile);
        }
        return new Map([...files].map(([path, text]) => [path, textAfter(path, text, plan)]));
      },
      inspect: async (step, parameters) => {
        if (step === "read-node") return nodeOutputAfter(await readNode(), parts, plan);
        const printed = await host.inspect(step, parameters);
        // Only the step that reads an object of the API has this parameter. It prints nothing if the object does not exist.
        if (!("API_PATH" in parameters) || printed === "") return printed;
        return objectAfter(String(parameters.API_PATH), printed, plan);
      },
    };
  };
}

/** Reads the file that the running kubelet names with `--config`. The conversion puts that text at kubeadm's usual path. */
async function presentKubeletConfig(host: FoundHost, nodeOutput: string): Promise<string> {
  const command = sectionOf(nodeOutput, "kubelet-command");
  // The command has one word in each line, so the path follows `--config` after `=` or after a line break.
  const path = /^--config[=\n](.+)/m.exec(command)?.[1] ?? "";
  const files = await host.readFiles([path]);
  return [...files.values()].join("");
}

/** Reads files as if the keys had been copied from the plan's `keysDirectory` to /etc/kubernetes/pki, over the files that are there. */
async function readWithCopiedKeys(
  host: FoundHost,
  patterns: readonly string[],
  { keysDirectory }: ConversionPlan,
): Promise<(readonly [string, string])[]> {
  const keyPatterns = patterns.filter(
    (pattern) => keysDirectory !== "" && pattern.startsWith(`${usualKeysDirectory}/`),
  );
  const copied = await host.readFiles(
    keyPatterns.map((pattern) => pattern.replace(usualKeysDirectory, keysDirectory)),
  );
  return [
    ...(await host.readFiles(patterns)),
    ...[...copied].map(
      ([path, text]) => [path.replace(keysDirectory, usualKeysDirectory), text] as const,
    ),
  ];
}

/** A file's text after the conversion. */
function textAfter(path: string, text: string, plan: ConversionPlan): string {
  if (path === kubeletConf) return withServer(text, plan);
  const namesKeyFiles = path === kubeletFile || path.startsWith(`${manifestsDirectory}/`);
  return namesKeyFiles ? withUsualKeys(text, plan) : text;
}

/** Replaces the plan's `keysDirectory` in a text with /etc/kubernetes/pki, as `with_usual_keys` in layout.sh does. */
function withUsualKeys(text: string, { keysDirectory }: ConversionPlan): string {
  if (keysDirectory === "") return text;
  // The directory must begin a path, and end at a slash or at the end of the path: /etc/ssl does not match in /etc/ssl2.
  const paths = new RegExp(
    `(?<=^|[ ="'])${keysDirectory.replaceAll(".", "\\.")}(?=[/ "']|$)`,
    "gm",
  );
  return text.replace(paths, usualKeysDirectory);
}

/** Points the `server` of a kubeconfig at the new endpoint, if the conversion has one. */
function withServer(kubeconfig: string, { endpoint }: ConversionPlan): string {
  return endpoint
    ? kubeconfig.replace(/(server: *["']?https:\/\/)[\w.:-]+/, `$1${endpoint}`)
    : kubeconfig;
}

/** Rewrites kubeadm's, Calico's and kube-proxy's ConfigMap, as convert-records.sh does. `path` is the object's path in the API. */
function objectAfter(path: string, json: string, plan: ConversionPlan): string {
  const { configuration, endpoint, movesCalico } = plan;
  const withData = (data: Tree): string =>
    JSON.stringify(merge(JSON.parse(json) as Tree, { data }));
  if (path === recordPath) {
    const record = { ...configuration, ...(endpoint && { controlPlaneEndpoint: endpoint }) };
    return withData({ ClusterConfiguration: withUsualKeys(stringify(record), plan) });
  }
  if (path === calicoEndpoint && movesCalico)
    return withData({ [apiVariable]: endpointIn({ controlPlaneEndpoint: endpoint }).host });
  return path.endsWith("/configmaps/kube-proxy") ? withServer(json, plan) : json;
}

function sectionOf(printed: string, name: string): string {
  return sectionsIn(printed).get(name) ?? "";
}

/** What the script read-node.sh will print once packages have replaced the programs and their systemd units. */
function nodeOutputAfter(printed: string, parts: readonly string[], plan: ConversionPlan): string {
  const packages: string[] = [];
  if (parts.includes("containerd")) packages.push(plan.containerdPackage);
  if (parts.includes("kubernetes")) packages.push("kubeadm", "kubelet", "kubectl");
  // A package has the name of its program, except for containerd.io. So /usr/local/bin/kubelet becomes /usr/bin/kubelet.
  const programs = packages.map((name) => name.replace(/\.io$/, ""));
  const packagedPathOf = (path: string): string =>
    programs.includes(basename(path)) ? `/usr/bin/${basename(path)}` : path;
  // A command has its program in the first line, and then an argument in each line.
  const withPackagedProgram = (command: string): string => command.replace(/.+/, packagedPathOf);

  // Each function rewrites one section of the output.
  const edits: Readonly<Record<string, (text: string) => string>> = {
    facts: (text) => {
      // This section has lines such as "package kubelet", "program /usr/local/bin/kubelet" and "timer NAME". The timer is
      // kubespray's for certificates, which the conversion disables.
      const withoutTimer = parts.includes("kubernetes") ? text.replace(/^timer .*\n?/m, "") : text;
      const installed = packages.map((name) => `package ${name}\n`).join("");
      return installed + withoutTimer.replace(/(?<=^program ).+/gm, packagedPathOf);
    },
    "containerd-command": withPackagedProgram,
    "kubelet-command": (text) => {
      const command = withUsualKeys(withPackagedProgram(text), plan);
      if (!parts.includes("kubernetes")) return command;
      // Afterwards the kubelet has kubeadm's paths in these two arguments.
      const others = command.replace(/^--(config|bootstrap-kubeconfig)[=\n].+\n?/gm, "");
      return `${others.trimEnd()}\n--config=${kubeletFile}`;
    },
  };
  // This joins the sections again in the script's format: the character U+001E, the section's name, a line break, and the text.
  return [...sectionsIn(printed)]
    .map(([name, text]) => `\u001e${name}\n${edits[name]?.(text) ?? text}\n`)
    .join("");
}
