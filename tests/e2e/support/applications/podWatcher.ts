import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

import yaml from "js-yaml";

import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import { PodHistory, type Pod } from "./podHistory";

/** Follows pods from this machine, through the cluster's endpoint. */
export interface PodWatcher {
  readonly history: PodHistory;
  /** Waits until an application has so many Ready pods. @param seconds the time limit. Default: 180. */
  whenReady(application: string, count: number, seconds?: number): Promise<void>;
  /** Waits until the history has the pods that the API lists now. @throws if it does not: then it proves nothing. */
  caughtUp(): Promise<PodHistory>;
  stop(): Promise<void>;
}

interface PodList {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly Pod[];
}

interface Kubeconfig {
  readonly clusters: readonly [{ readonly cluster: Readonly<Record<string, string>> }];
  readonly users: readonly [{ readonly user: Readonly<Record<string, string>> }];
}

/**
 * Starts a watch. After a lost connection it goes on at the last event, if the API server still knows that.
 *
 * @param selector a parameter of the API's list, such as `labelSelector=app`.
 * @param text a kubeconfig. Default: the stack's output.
 */
export async function watchPods(
  suite: Suite,
  selector: string,
  text?: string,
): Promise<PodWatcher> {
  const kubeconfig = yaml.load(
    text ?? (await suite.stackOutput<string>("kubeconfig")),
  ) as Kubeconfig;
  const [[{ cluster }], [{ user }]] = [kubeconfig.clusters, kubeconfig.users];
  const decoded = (text = ""): Buffer => Buffer.from(text, "base64");
  const access = {
    ca: decoded(cluster["certificate-authority-data"]),
    cert: decoded(user["client-certificate-data"]),
    key: decoded(user["client-key-data"]),
  };
  const history = new PodHistory();
  const state = { version: "", stopped: false, requests: new Set<{ destroy(): unknown }>() };

  /** The lines of the API's answer. A server that has lost power says nothing, so there is a time limit. */
  async function* ask(query: string): AsyncGenerator<string> {
    const url = `${cluster["server"]}/api/v1/pods?${selector}&${query}`;
    const request = get(url, { ...access, agent: false, timeout: 15_000 });
    state.requests.add(request.on("timeout", () => request.destroy()));
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request.on("response", resolve).on("error", reject);
      });
      if (response.statusCode === 410) state.version = "";
      if (response.statusCode !== 200) throw new Error(`${url}: status ${response.statusCode}`);
      let rest = "";
      for await (const chunk of response.setEncoding("utf8")) {
        const lines = `${rest}${chunk as string}`.split("\n");
        rest = lines.pop() ?? "";
        yield* lines;
      }
      if (rest !== "") yield rest;
    } finally {
      state.requests.delete(request.destroy());
    }
  }

  async function list(): Promise<PodList> {
    let answer = "";
    for await (const line of ask("")) answer += line;
    return JSON.parse(answer) as PodList;
  }

  async function begin(): Promise<void> {
    const { metadata, items } = await list();
    history.replace(items);
    state.version = metadata.resourceVersion;
  }

  async function follow(): Promise<void> {
    const query = `watch=1&allowWatchBookmarks=true&timeoutSeconds=10&resourceVersion=${state.version}`;
    for await (const line of ask(query)) {
      const { type, object } = JSON.parse(line) as { type: string; object: Pod };
      // The API has forgotten that version, as after a restore or a restart of the server.
      if (type === "ERROR") return void (state.version = "");
      if (type !== "BOOKMARK") history.record(object, type === "DELETED");
      state.version = object.metadata.resourceVersion;
    }
  }

  await eventually(60, begin);
  const running = (async () => {
    while (!state.stopped) {
      await (state.version === "" ? begin() : follow()).catch(() => sleep(300));
    }
  })();

  return {
    history,
    whenReady: (application, count, seconds = 180) =>
      eventually(seconds, async () => {
        const ready = history.readyPods(application).length;
        if (ready !== count) throw new Error(`${application}: ${ready} of ${count} pods are Ready`);
        return Promise.resolve();
      }),
    caughtUp: () =>
      eventually(90, async () => {
        if (history.has((await list()).items)) return history;
        throw new Error(`the watch of the pods with ${selector} is behind the API`);
      }),
    async stop() {
      state.stopped = true;
      for (const request of state.requests) request.destroy();
      await running;
    },
  };
}
