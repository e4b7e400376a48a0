// The checks of the CIS Kubernetes Benchmark 1.12, sections 1 to 4, that a program can decide. The lab cannot build kube-bench, so they
// are written here. They look at the hosts' processes and files, and use nothing of the product.
import yaml from "js-yaml";

import type { Suite } from "../suite/suite";

type Check = readonly [id: string, passes: boolean];
/** The arguments of a process; `undefined` if it does not run. */
type Arguments = Readonly<Record<string, string | undefined>>;

/** What a host has been checked for, and the numbers of the controls that it fails. */
export interface BenchmarkResult {
  readonly checked: number;
  readonly failed: readonly string[];
}

/** Checks what runs on a host. A manual control counts only if the hardened profile meets it. */
export async function benchmark(suite: Suite, host: string): Promise<BenchmarkResult> {
  const run = (command: string): Promise<string> => suite.outputOf(host, command);
  const processes = (await run("ps -ww -eo pid=,args=")).split("\n").map((one) => one.trim());
  const checks: Check[] = [];
  const apiServer = argumentsOf(processes, "kube-apiserver");
  const etcd = argumentsOf(processes, "etcd");
  if (apiServer !== undefined) {
    checks.push(
      ...(await controlPlaneFiles(run)),
      ...apiServerChecks(apiServer),
      ...controllerChecks(processes),
    );
  }
  if (etcd !== undefined) checks.push(...(await etcdChecks(run, etcd)));
  if (argumentsOf(processes, "kubelet") !== undefined) checks.push(...(await nodeChecks(run)));
  const failed = checks.filter(([, passes]) => !passes).map(([id]) => id);
  return { checked: checks.length, failed };
}

/** Expects that no check fails on these hosts, each of which must have something to check. */
export async function expectBenchmarkPasses(suite: Suite, hosts: readonly string[]): Promise<void> {
  for (const host of hosts) {
    const { checked, failed } = await benchmark(suite, host);
    console.log(`${host}: ${checked - failed.length} of ${checked} checks of the benchmark pass`);
    expect({ host, failed }).toEqual({ host, failed: [] });
    expect(checked).toBeGreaterThan(0);
  }
}

function argumentsOf(processes: readonly string[], program: string): Arguments | undefined {
  const [pid, , ...words] =
    processes
      .map((one) => one.split(" "))
      .find(([, name]) => name?.split("/").at(-1) === program) ?? [];
  if (pid === undefined) return undefined;
  const pairs = words.map((word) => /^--([^=]+)=?(.*)$/.exec(word) ?? []);
  return { pid, ...Object.fromEntries(pairs.map(([, name = "", value]) => [name, value])) };
}

type Run = (command: string) => Promise<string>;

/** Two checks of the files that `find` prints: that none has more than this mode, and that all have this owner. */
async function access(
  run: Run,
  [ofMode, ofOwner]: readonly [string, string],
  found: string,
  mode = 0o600,
  owner = "root:root",
): Promise<Check[]> {
  const lines = (await run(`find ${found} -printf '%m %u:%g\\n' 2>/dev/null || true`)).split("\n");
  const files = lines.map((line) => line.split(" "));
  return [
    [ofMode, files.every(([bits = ""]) => bits !== "" && (parseInt(bits, 8) & ~mode) === 0)],
    [ofOwner, files.every(([, name]) => name === owner)],
  ];
}

async function controlPlaneFiles(run: Run): Promise<Check[]> {
  const top = "/etc/kubernetes";
  const checks = await Promise.all([
    access(run, ["1.1.1", "1.1.2"], `${top}/manifests/kube-apiserver.yaml`),
    access(run, ["1.1.3", "1.1.4"], `${top}/manifests/kube-controller-manager.yaml`),
    access(run, ["1.1.5", "1.1.6"], `${top}/manifests/kube-scheduler.yaml`),
    access(run, ["1.1.13", "1.1.14"], `${top}/*admin.conf`),
    access(run, ["1.1.15", "1.1.16"], `${top}/scheduler.conf`),
    access(run, ["1.1.17", "1.1.18"], `${top}/controller-manager.conf`),
    access(run, ["1.1.20", "1.1.19"], `${top}/pki -name '*.crt'`, 0o644),
    access(run, ["1.1.21", "1.1.19"], `${top}/pki -name '*.key'`),
  ]);
  return checks.flat();
}

const has = (list: string | undefined, item: string): boolean =>
  (list ?? "").split(",").includes(item);

function areStrong(suites: readonly string[] | undefined): boolean {
  const strong =
    /^TLS_ECDHE_(ECDSA|RSA)_WITH_(AES_128_GCM_SHA256|AES_256_GCM_SHA384|CHACHA20_POLY1305)$/;
  return suites?.every((name) => strong.test(name)) ?? false;
}

function apiServerChecks(args: Arguments): Check[] {
  const given = (...names: readonly string[]): boolean =>
    names.every((name) => Boolean(args[name]));
  const enabled = args["enable-admission-plugins"];
  const disabled = args["disable-admission-plugins"];
  return [
    ["1.2.2", !given("token-auth-file")],
    ["1.2.3", has(enabled, "DenyServiceExternalIPs")],
    ["1.2.4", given("kubelet-client-certificate", "kubelet-client-key")],
    ["1.2.5", given("kubelet-certificate-authority")],
    ["1.2.6", !has(args["authorization-mode"], "AlwaysAllow")],
    ["1.2.7", has(args["authorization-mode"], "Node")],
    ["1.2.8", has(args["authorization-mode"], "RBAC")],
    ["1.2.10", !has(enabled, "AlwaysAdmit")],
    ["1.2.12", !has(disabled, "ServiceAccount")],
    ["1.2.13", !has(disabled, "NamespaceLifecycle")],
    ["1.2.14", has(enabled, "NodeRestriction")],
    ["1.2.15", args["profiling"] === "false"],
    ["1.2.16", given("audit-log-path")],
    ["1.2.17", Number(args["audit-log-maxage"]) >= 30],
    ["1.2.18", Number(args["audit-log-maxbackup"]) >= 10],
    ["1.2.19", Number(args["audit-log-maxsize"]) >= 100],
    ["1.2.21", args["service-account-lookup"] !== "false"],
    ["1.2.22", given("service-account-key-file")],
    ["1.2.23", given("etcd-certfile", "etcd-keyfile")],
    ["1.2.24", given("tls-cert-file", "tls-private-key-file")],
    ["1.2.25", given("client-ca-file")],
    ["1.2.26", given("etcd-cafile")],
    ["1.2.27", given("encryption-provider-config")],
    ["1.2.29", areStrong(args["tls-cipher-suites"]?.split(","))],
    ["1.2.30", args["service-account-extend-token-expiration"] === "false"],
    ["3.2.1", given("audit-policy-file")],
  ];
}

function controllerChecks(processes: readonly string[]): Check[] {
  const manager = argumentsOf(processes, "kube-controller-manager") ?? {};
  const scheduler = argumentsOf(processes, "kube-scheduler") ?? {};
  return [
    ["1.3.1", "terminated-pod-gc-threshold" in manager],
    ["1.3.2", manager["profiling"] === "false"],
    ["1.3.3", manager["use-service-account-credentials"] === "true"],
    ["1.3.4", "service-account-private-key-file" in manager],
    ["1.3.5", "root-ca-file" in manager],
    ["1.3.6", !has(manager["feature-gates"], "RotateKubeletServerCertificate=false")],
    ["1.3.7", manager["bind-address"] === "127.0.0.1"],
    ["1.4.1", scheduler["profiling"] === "false"],
    ["1.4.2", scheduler["bind-address"] === "127.0.0.1"],
  ];
}

/** A stacked etcd has arguments, and an external one has variables. */
async function etcdChecks(run: Run, args: Arguments): Promise<Check[]> {
  const variables = (await run(`tr '\\0' '\\n' < /proc/${args["pid"]}/environ`)).split("\n");
  const value = (name: string): string | undefined => {
    const start = `ETCD_${name.toUpperCase().replaceAll("-", "_")}=`;
    return args[name] ?? variables.find((one) => one.startsWith(start))?.slice(start.length);
  };
  const given = (...names: readonly string[]): boolean =>
    names.every((name) => Boolean(value(name)));
  const manifest = "/etc/kubernetes/manifests/etcd.yaml";
  return [
    ...("data-dir" in args ? await access(run, ["1.1.7", "1.1.8"], manifest) : []),
    ...(await access(
      run,
      ["1.1.11", "1.1.12"],
      `${value("data-dir")} -maxdepth 0`,
      0o700,
      "etcd:etcd",
    )),
    ["2.1", given("cert-file", "key-file")],
    ["2.2", value("client-cert-auth") === "true"],
    ["2.3", value("auto-tls") !== "true"],
    ["2.4", given("peer-cert-file", "peer-key-file")],
    ["2.5", value("peer-client-cert-auth") === "true"],
    ["2.6", value("peer-auto-tls") !== "true"],
    ["2.7", given("trusted-ca-file")],
  ];
}

interface KubeletConfiguration {
  readonly authentication: { anonymous: { enabled: boolean }; x509: { clientCAFile?: string } };
  readonly authorization: { mode: string };
  readonly tlsCipherSuites?: readonly string[];
  readonly [key: string]: unknown;
}

async function nodeChecks(run: Run): Promise<Check[]> {
  const file = "/var/lib/kubelet/config.yaml";
  const kubelet = yaml.load(await run(`cat ${file}`)) as KubeletConfiguration;
  const { clientCAFile } = kubelet.authentication.x509;
  const units = "/usr/lib/systemd/system/kubelet.service{,.d/10-kubeadm.conf}";
  const files = await Promise.all([
    access(run, ["1.1.9", "1.1.10"], "/etc/cni/net.d -type f"),
    access(run, ["4.1.1", "4.1.2"], units),
    access(run, ["4.1.5", "4.1.6"], "/etc/kubernetes/kubelet.conf"),
    access(run, ["4.1.7", "4.1.8"], clientCAFile ?? "/missing", 0o644),
    access(run, ["4.1.9", "4.1.10"], file),
  ]);
  const proxyMetrics = await run("ss -Hltn 'sport = :10249' | awk '{ print $4 }'");
  return [
    ...files.flat(),
    ["4.2.1", !kubelet.authentication.anonymous.enabled],
    ["4.2.2", kubelet.authorization.mode === "Webhook"],
    ["4.2.3", clientCAFile !== undefined],
    ["4.2.4", !kubelet["readOnlyPort"]],
    ["4.2.6", kubelet["makeIPTablesUtilChains"] !== false],
    ["4.2.10", kubelet["rotateCertificates"] === true],
    ["4.2.12", areStrong(kubelet.tlsCipherSuites)],
    ["4.2.13", Number(kubelet["podPidsLimit"]) > 0],
    ["4.2.14", kubelet["seccompDefault"] === true],
    ["4.3.1", ["", "127.0.0.1:10249"].includes(proxyMetrics)],
  ];
}
