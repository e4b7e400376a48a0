import yaml from "js-yaml";

import { ensureWriter } from "../../../../lab/build/artefacts";
import { containerName } from "../../../../lab/hosts/containers";
import { podman } from "../../../../lab/hosts/podman";
import { lines } from "../../../../lab/output";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import { reportOf, successesInARow, type Write, type WriteReport } from "./writes";

/** The writer's folder on its host, which is in memory. */
const folder = "/run/kha-writer";

/** A program on a host that writes new keys at a steady rate, through the cluster's endpoint. */
export interface Writer {
  /** The namespace of its ConfigMaps. */
  readonly namespace: string;
  /** Its writes so far, in the order of their ends. */
  writes(): Promise<Write[]>;
  /**
   * Waits until a number of consecutive writes was acknowledged.
   *
   * @param since milliseconds since 1970: only writes that began then or later count.
   * @param count default: the writes of three seconds.
   */
  steady(since: number, count?: number): Promise<void>;
  /** The API server behind its current connection, from HAProxy's sessions on a load balancer. */
  serverBehind(balancer: string): Promise<string>;
  /** Stops it, reads the acknowledged writes back, and removes it. */
  stop(): Promise<WriteReport>;
  /** Stops and removes it, and leaves its namespace: for a host without kubectl. */
  remove(): Promise<void>;
}

/** How long writes may fail before the scenario fails, in seconds. */
const limit = 120;

/** Where a writer runs. */
export interface WriterOptions {
  /** The host, which must not be affected by the fault. */
  readonly on: string;
  /** Default: the stack's output. */
  readonly kubeconfig?: string;
  /** The namespace of its ConfigMaps. Default: a new one. */
  readonly namespace?: string;
  /** Whether each write has a new connection. Default: false, so the writes go to one API server until one fails. */
  readonly hasNewConnections?: boolean;
  /** The milliseconds from one write to the next. Default: 100. */
  readonly interval?: number;
  /** The file of the network namespace in which it runs. Default: the host's. */
  readonly network?: string;
}

/** Starts the writer. It writes ConfigMaps. */
export async function startWriter(suite: Suite, options: WriterOptions): Promise<Writer> {
  const { on, interval = 100, namespace = `writes-${Date.now().toString(36)}` } = options;
  const program = await ensureWriter(lines());
  const records = `${folder}/${namespace}`;
  // A failed scenario may have left one.
  await suite.outputOf(
    on,
    `systemctl stop kha-writer; systemctl reset-failed kha-writer; install -d -m 0700 ${folder}`,
  );
  await podman(["cp", program, `${containerName(suite.lab.stack, on)}:/usr/local/bin/kha-writer`]);
  const text = options.kubeconfig ?? (await suite.stackOutput<string>("kubeconfig"));
  const kubeconfig = JSON.stringify(yaml.load(text));
  const access = `${folder}/kubeconfig`;
  await suite.outputOf(on, `umask 077; cat > ${access}`, kubeconfig);
  // Retried, because an API server that has just recovered may fail once more.
  await eventually(60, () =>
    suite.kubectl("apply -f -", {
      input: JSON.stringify({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }),
    }),
  );
  await suite.outputOf(
    on,
    `systemd-run --quiet --unit kha-writer --property NetworkNamespacePath=${options.network ?? ""} --setenv INTERVAL=${interval}ms --setenv NEW_CONNECTIONS=${options.hasNewConnections === true} /usr/local/bin/kha-writer ${access} ${namespace} ${records}`,
  );

  const writes = async (): Promise<Write[]> =>
    (await suite.outputOf(on, `cat ${records} 2>/dev/null || true`))
      .split("\n")
      .filter((line) => line.endsWith("}"))
      .map((line) => JSON.parse(line) as Write);

  const steady: Writer["steady"] = async (since, count = Math.ceil(3000 / interval)) => {
    await eventually(limit, async () => {
      const all = await writes();
      if (successesInARow(all, since) >= count) return;
      const last = JSON.stringify(all.at(-1));
      throw new Error(`no ${count} writes in a row were acknowledged; the last: ${last}`);
    });
  };
  await steady(0, 10);

  return {
    namespace,
    writes,
    steady,
    async remove() {
      await suite.outputOf(on, `systemctl stop kha-writer; rm -rf ${folder}`);
    },
    serverBehind: (balancer) => serverBehind(suite, on, balancer),
    async stop() {
      await suite.outputOf(on, "systemctl stop kha-writer");
      const all = await writes();
      const present = await eventually(limit, () => keysIn(suite, on, access, namespace));
      await suite.outputOf(
        on,
        `kubectl --kubeconfig ${access} delete namespace ${namespace} --wait=false; rm -rf ${folder}`,
      );
      return reportOf(all, present);
    },
  };
}

/** The keys that the API returns with the value that was written. */
async function keysIn(
  suite: Suite,
  on: string,
  access: string,
  namespace: string,
): Promise<Set<string>> {
  const template = `{range .items[*]}{.metadata.name} {.data.key}{"\\n"}{end}`;
  const list = await suite.outputOf(
    on,
    `kubectl --kubeconfig ${access} --request-timeout=10s -n ${namespace} get configmaps -o jsonpath='${template}'`,
  );
  const pairs = list.split("\n").map((line) => line.split(" "));
  return new Set(pairs.flatMap(([name = "", value]) => (name === value ? [name] : [])));
}

/**
 * Finds the writer's connection among the load balancer's sessions by its source port. After a slow write there may be several; the
 * next write uses the latest one.
 */
async function serverBehind(suite: Suite, on: string, balancer: string): Promise<string> {
  return eventually(10, async () => {
    const sockets = await suite.outputOf(on, "ss -HOtnpi state established '( dport = :6443 )'");
    const [latest] = sockets
      .split("\n")
      .filter((text) => text.includes('"kha-writer"'))
      .sort((a, b) => sinceSent(a) - sinceSent(b));
    const port = /\S+:(\d+)\s+\S+:6443/.exec(latest ?? "")?.[1];
    if (port === undefined) throw new Error(`the writer has no connection:\n${sockets}`);
    const sessions = await suite.outputOf(
      balancer,
      "echo 'show sess' | socat stdio /var/run/haproxy.sock",
    );
    const session = sessions
      .split("\n")
      .find((text) => text.includes(`src=${suite.addressOf(on)}:${port} `));
    const server = / srv=(\S+)/.exec(session ?? "")?.[1];
    if (server === undefined) throw new Error(`no session from port ${port}:\n${sessions}`);
    return server;
  });
}

/** Milliseconds since data was sent on a connection, from a line of `ss`, which omits 0. */
function sinceSent(line: string): number {
  return Number(/ lastsnd:(\d+)/.exec(line)?.[1] ?? 0);
}
