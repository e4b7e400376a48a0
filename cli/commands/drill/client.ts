// The client with which `kubeadm-ha drill` measures the downtime of the Kubernetes API, on the user's machine: it writes to the API all the
// time, and the downtime is the longest gap between two successes.
import { Agent, request } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

import { loadYaml } from "../../../config/common/yaml";

/** The ConfigMap's labels. These are the labels that Kubernetes recommends, which admission policies often demand. */
const labels = {
  "app.kubernetes.io/name": "kubeadm-ha-drill",
  "app.kubernetes.io/instance": "kubeadm-ha-drill",
  "app.kubernetes.io/version": "1",
  "app.kubernetes.io/component": "test",
  "app.kubernetes.io/part-of": "kubeadm-ha",
  "app.kubernetes.io/managed-by": "kubeadm-ha",
};

/** In milliseconds: the time from the start of one write to the start of the next, and how long a client waits for an answer. */
const times = { interval: 250, timeout: 1000 };

/** Where the cluster's API is, and the certificates for it. */
export interface ApiCredentials {
  readonly server: string;
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** What the stack's kubeconfig contains. It has one cluster and one user. */
interface Kubeconfig {
  readonly clusters: readonly [
    {
      readonly cluster: { readonly server: string; readonly "certificate-authority-data": string };
    },
  ];
  readonly users: readonly [
    {
      readonly user: {
        readonly "client-certificate-data": string;
        readonly "client-key-data": string;
      };
    },
  ];
}

/** Reads the API's address and the certificates from a stack's kubeconfig. */
export function apiCredentialsOf(kubeconfig: string): ApiCredentials {
  const { clusters, users } = loadYaml(kubeconfig) as Kubeconfig;
  const [{ cluster }] = clusters;
  const [{ user }] = users;
  return {
    server: cluster.server,
    ca: Buffer.from(cluster["certificate-authority-data"], "base64"),
    cert: Buffer.from(user["client-certificate-data"], "base64"),
    key: Buffer.from(user["client-key-data"], "base64"),
  };
}

/**
 * A client that writes a ConfigMap up to four times a second, from its construction until {@link stop}. It sends one request at a time.
 * Otherwise the requests would pile up during an outage, and slow down an API server that has just started again.
 */
export class Client {
  private readonly configMapName: string;
  private readonly path: string;
  private readonly agent: Agent;
  private readonly attempts: Attempt[] = [];
  /** Resolves when the loop of writes has ended. */
  private readonly writes: Promise<void>;
  private stopped = false;
  private latestResult = "no answer yet";

  /**
   * @param name tells this client from the others. Each client writes its own ConfigMap, whose name ends with this text.
   * @param keepAlive whether the client reuses its connections. Otherwise it opens a connection for each write.
   */
  constructor(
    private readonly credentials: ApiCredentials,
    name: string,
    { keepAlive }: { readonly keepAlive: boolean },
  ) {
    this.configMapName = `kubeadm-ha-drill-${name}`;
    this.path = `/api/v1/namespaces/kube-system/configmaps/${this.configMapName}`;
    this.agent = new Agent({ keepAlive });
    this.writes = this.writeUntilStopped();
  }

  /** Why no write has succeeded yet; `undefined` after the first success. */
  get problem(): string | undefined {
    return this.attempts.some(acknowledged) ? undefined : this.latestResult;
  }

  /** Returns the longest time without a successful write since `begin`, in seconds. @param begin milliseconds since 1970. */
  downtimeSince(begin: number): number {
    return longestGap(this.attempts, { from: begin, to: Date.now() }).seconds;
  }

  /** Stops writing, and deletes the ConfigMap. A failed deletion is ignored, because the next drill reuses and deletes the ConfigMap. */
  async stop(): Promise<void> {
    this.stopped = true;
    // The last write must end before the deletion, or it could create the ConfigMap again.
    await this.writes;
    await this.send("DELETE", this.path, 10 * times.timeout);
    this.agent.destroy();
  }

  private async writeUntilStopped(): Promise<void> {
    while (!this.stopped) {
      const next = Date.now() + times.interval;
      await this.write();
      await sleep(Math.max(0, next - Date.now()));
    }
  }

  private async write(): Promise<void> {
    const start = Date.now();
    const data = { written: new Date(start).toISOString() };
    // A server-side apply creates the ConfigMap if it is missing.
    const applyPath = `${this.path}?fieldManager=kubeadm-ha&force=true`;
    const metadata = { name: this.configMapName, labels };
    const body = JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data });
    const status = await this.send("PATCH", applyPath, times.timeout, body);
    this.attempts.push({ start, end: Date.now(), status });
  }

  /** Sends one request, and never rejects. @returns the HTTP status, or 0 after a timeout or a failed connection. */
  private send(method: string, path: string, timeout: number, body?: string): Promise<number> {
    const { server, ...certificates } = this.credentials;
    const headers = { "Content-Type": "application/apply-patch+yaml" };
    const signal = AbortSignal.timeout(timeout);
    // The cluster's CA may be an intermediate CA, which Node.js only trusts without its root if partial chains are allowed.
    const tls = { ...certificates, allowPartialTrustChain: true };
    const options = { ...tls, method, headers, agent: this.agent, signal };
    return new Promise((resolve) => {
      const fail = (error: Error): void => {
        this.latestResult = error.message;
        resolve(0);
      };
      request(new URL(path, server), options, (response) => {
        const { statusCode = 0 } = response;
        this.latestResult = `HTTP status ${statusCode}`;
        // `resume` reads and discards the body. The connection can only be used again once the body has been read.
        response
          .on("error", fail)
          .on("end", () => resolve(statusCode))
          .resume();
      })
        .on("error", fail)
        .end(body);
    });
  }
}

/** A request of a client and its result. Times are milliseconds since 1970. */
export interface Attempt {
  readonly start: number;
  readonly end: number;
  /** HTTP status; 0 without a response. */
  readonly status: number;
}

/** Whether the API has acknowledged the request. */
export function acknowledged({ status }: Attempt): boolean {
  return status >= 200 && status < 300;
}

/** A period of time. Default: from the start of the first attempt to the end of the last one. */
export interface Window {
  readonly from?: number;
  readonly to?: number;
}

/**
 * Finds the longest time without a successful request: between the ends of two successes, or between a success and the window's edge.
 *
 * @returns the gap's length, and when it began in milliseconds since 1970.
 */
export function longestGap(
  attempts: readonly Attempt[],
  window: Window = {},
): { readonly seconds: number; readonly since: number } {
  const from = window.from ?? Math.min(...attempts.map(({ start }) => start));
  const to = window.to ?? Math.max(...attempts.map(({ end }) => end));
  const successes = attempts
    .filter(acknowledged)
    .map(({ end }) => end)
    .filter((end) => end > from && end < to)
    .sort((a, b) => a - b);
  // Each two neighbors in this list of times enclose one gap.
  const edges = [from, ...successes, to];
  const gaps = edges.slice(1).map((edge, i) => {
    const since = edges[i] ?? edge;
    return { seconds: (edge - since) / 1000, since };
  });
  return gaps.reduce((longest, gap) => (gap.seconds > longest.seconds ? gap : longest));
}
