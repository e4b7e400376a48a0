import { spawn, type ChildProcess } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { assignments } from "../../components/text/assignments";
import { installedScripts } from "../../components/programs/bundle";
import { attempt } from "../../lab/process";
import { issue } from "./companyPki";
import type { Outcome } from "./sandbox";

/** A port on the loopback address that nothing listens on. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/**
 * A real API server with its etcd on the loopback address, and a control plane's scripts that use it. It has no nodes and no controllers,
 * so a Namespace never finishes its deletion. The scripts keep their files in a temporary folder.
 */
export class ApiServer {
  private readonly folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-api-"));
  private readonly processes: ChildProcess[] = [];
  private programs = "";
  /** Where its etcd listens, once it has started. */
  etcdUrl = "";

  /**
   * @param programs the folder with kube-apiserver and kubectl.
   * @param admission the configuration of its admission plugins. Default: none.
   * @param flags further flags of the API server, or other values.
   */
  async start(
    programs: string,
    etcd: string,
    admission?: object,
    flags: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    this.programs = programs;
    const [client, peer, port] = [await freePort(), await freePort(), await freePort()];
    const etcdUrl = `http://127.0.0.1:${client}`;
    this.etcdUrl = etcdUrl;
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const key = this.write("key", privateKey.export({ type: "sec1", format: "pem" }).toString());
    const token = crypto.randomUUID();
    for (const [name, text] of installedScripts("control-plane")) this.write(name, text);
    const cluster = {
      server: `https://127.0.0.1:${port}`,
      "certificate-authority": join(this.folder, "apiserver.crt"),
    };
    const kubeconfig = {
      clusters: [{ name: "test", cluster }],
      users: [{ name: "test", user: { token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
      "current-context": "test",
    };
    this.write("admin.conf", JSON.stringify(kubeconfig));
    this.spawn(etcd, {
      "data-dir": join(this.folder, "etcd"),
      "listen-client-urls": etcdUrl,
      "advertise-client-urls": etcdUrl,
      "listen-peer-urls": `http://127.0.0.1:${peer}`,
      "unsafe-no-fsync": "true",
    });
    this.spawn(join(programs, "kube-apiserver"), {
      "etcd-servers": etcdUrl,
      "cert-dir": this.folder,
      "bind-address": "127.0.0.1",
      "advertise-address": "127.0.0.1",
      "secure-port": String(port),
      "endpoint-reconciler-type": "none",
      "service-cluster-ip-range": "127.1.0.0/24",
      "token-auth-file": this.write("tokens", `${token},admin,1,system:masters\n`),
      "client-ca-file": this.write("client-ca.crt", issue("/CN=clients").certificate),
      "allow-privileged": "true",
      "authorization-mode": "RBAC",
      "service-account-issuer": "https://127.0.0.1",
      "service-account-key-file": key,
      "service-account-signing-key-file": key,
      "disable-admission-plugins": "StorageObjectInUseProtection",
      ...(admission && {
        "admission-control-config-file": this.write("admission", JSON.stringify(admission)),
      }),
      ...flags,
    });
    const { code } = await this.bash(`wait_until 240 API kube get --raw /readyz
      wait_until 60 "the record" kube -n kube-system create configmap kubeadm-ha --from-literal=clusterId=1`);
    if (code !== 0) throw new Error(`the API server does not start:\n${this.log().slice(-2000)}`);
  }

  /** Starts these controllers of the controller manager. */
  startControllers(names: readonly string[], flags: Readonly<Record<string, string>> = {}): void {
    this.spawn(join(this.programs, "kube-controller-manager"), {
      kubeconfig: join(this.folder, "admin.conf"),
      controllers: names.join(","),
      "leader-elect": "false",
      "secure-port": "0",
      ...flags,
    });
  }

  /** Ends its programs, and deletes their files. */
  async stop(): Promise<void> {
    const running = this.processes.filter(({ exitCode }) => exitCode === null);
    await Promise.all(running.map((one) => (one.kill("SIGKILL"), once(one, "exit"))));
    rmSync(this.folder, { recursive: true });
  }

  /** Runs bash text with the shared scripts and, if one is named, a step's functions. */
  async bash(text: string, step = "", parameters: Record<string, string> = {}): Promise<Outcome> {
    const { folder, programs } = this;
    const input = `${assignments({ HOST_NAME: "cp1", ...parameters })}
      source ${folder}/load.sh ${folder}; ${step && `source ${folder}/steps/${step}.sh`}
      PATH=${programs}:$PATH STATE=${folder} KUBECACHEDIR=${folder}/cache WITHOUT_LOCK=yes STEP=test
      ADMIN_CONF=$STATE/admin.conf ERROR_FILE=$STATE/answer LOG=$STATE/log PRUNE_SECONDS=0 DELIVERY_FILE=$STATE/delivery
      logger() { :; }
      { ${text}
      } </dev/null`;
    const { code, stdout, stderr } = await attempt("bash", [], { input, timeout: 600 });
    return { code, stdout, stderr };
  }

  /** @returns what kubectl prints. @throws if it fails. */
  async kubectl(args: string, INPUT = ""): Promise<string> {
    const { code, stdout, stderr } = await this.bash(`kube ${args} <<<"$INPUT"`, "", { INPUT });
    if (code !== 0) throw new Error(`kubectl ${args}: ${stderr}`);
    return stdout.trim();
  }

  /** What the scripts have logged. */
  log(): string {
    return readFileSync(join(this.folder, "log"), "utf8");
  }

  private spawn(program: string, options: Readonly<Record<string, string>>): void {
    const args = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
    this.processes.push(spawn(program, args, { stdio: "ignore" }));
  }

  /** Writes a file into the temporary folder. @returns its path. */
  write(name: string, text: string): string {
    const file = join(this.folder, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    return file;
  }
}
