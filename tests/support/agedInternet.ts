// Small systems with a real apt, and an internet for them: the lab's aged copy of pkgs.k8s.io, with empty packages.
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import path from "node:path";

import { kubernetesPackages } from "../../components/render/hosts/packages";
import { indexRepositories, type Repository } from "../../lab/build/aptIndex";
import { architecture } from "../../lab/build/architecture";
import { makeDeb } from "../../lab/build/debPackage";
import type { BuildContext, Recipe } from "../../lab/build/recipe";
import { authority, debianKey, makeCertificate } from "../../lab/build/recipes/keys";
import { kubernetesKey, publishKubernetes } from "../../lab/build/recipes/kubernetesProject";
import { systems, type System } from "../../lab/build/systems";

/** The releases of the copy. Only the repository of the last one was published after the key's renewal. */
export const agedReleases = ["1.37.4", "1.38.2", "1.39.1", "1.40.0"] as const;

/** The URL of the copy's archive of Debian, which has only containerd. */
export const debianArchive = "http://deb.debian.org/debian";

/** `root/`: the smallest installation of a system that has apt and curl, and trusts the lab's authority. */
export function aptSystem({ name, suite }: System): Recipe {
  return {
    name: `apt-system-${name}`,
    inputs: [],
    parameters: { suite },
    needs: [authority],
    usual: 30,
    async build(context) {
      const root = path.join(context.out, "root");
      // mmdebstrap mounts this machine's /dev and /proc below the new system. In a namespace, these mounts end with it.
      const alone = ["--mount", "--propagation", "private"];
      const options = ["--mode=root", "--variant=apt", "--include=curl,ca-certificates"];
      await context.run("unshare", [...alone, "mmdebstrap", ...options, suite, root]);
      const trusted = path.join(root, "etc/ssl/certs/ca-certificates.crt");
      copyFileSync(path.join(context.of(authority), "ca.crt"), trusted);
    },
  };
}

/** A folder for each server's name, and the servers' certificate. Only the oldest kubelet depends on kubernetes-cni. */
export const agedInternet: Recipe = {
  name: "aged-internet",
  inputs: [
    "../tests/support/agedInternet.ts",
    "build/recipes/kubernetesProject.ts",
    "build/aptIndex.ts",
  ],
  needs: [authority, debianKey, kubernetesKey],
  async build(context) {
    const cni = await emptyPackages(context, ["kubernetes-cni"], "1.9.1");
    const folders = new Map<number, string[]>();
    for (const version of agedReleases) {
      const own = await emptyPackages(context, kubernetesPackages, version);
      folders.set(Number(version.split(".")[1]), [own, cni]);
    }
    await publishKubernetes(context, path.join(context.out, "pkgs.k8s.io"), folders);

    const archive = path.join(context.out, "deb.debian.org/debian");
    mkdirSync(archive, { recursive: true });
    renameSync(await emptyPackages(context, ["containerd"], "2.2.1"), path.join(archive, "pool"));
    const suites = systems.flatMap(({ suite }) => [
      suiteOf(archive, suite),
      suiteOf(archive, `${suite}-updates`),
      suiteOf(`${archive}-security`, `${suite}-security`),
    ]);
    await indexRepositories(context, debianKey, suites);
    await makeCertificate(context, "server", [
      ...["-CA", path.join(context.of(authority), "ca.crt")],
      ...["-CAkey", path.join(context.of(authority), "ca.key")],
      ...["-subj", "/CN=pkgs.k8s.io", "-addext", "subjectAltName=DNS:pkgs.k8s.io"],
    ]);
  },
};

/** @returns the folder that has the packages. */
async function emptyPackages(
  context: BuildContext,
  names: readonly string[],
  version: string,
): Promise<string> {
  const out = path.join(context.scratch, version);
  mkdirSync(out);
  for (const name of names) {
    const Depends =
      name === "kubelet" && version === agedReleases[0] ? "kubernetes-cni (>= 1.2.0)" : "";
    const empty = { description: "Empty", fields: { Depends }, files: () => undefined };
    await makeDeb({ ...context, out }, { ...empty, name, version: `${version}-1.1` });
  }
  return out;
}

function suiteOf(root: string, Suite: string): Repository {
  const list = `main/binary-${architecture()}`;
  return {
    root,
    packages: "pool",
    suite: `dists/${Suite}`,
    list,
    fields: { Suite, Components: "main" },
  };
}

/** An HTTP proxy on the loopback address. It answers all requests itself, from the folder of {@link agedInternet}. */
export class AgedProxy {
  /** Answers that replace files, by the end of their URL. */
  readonly replaced = new Map<string, Buffer>();
  private readonly server = createServer();

  /** @returns the proxy's URL. */
  async start(folder: string): Promise<string> {
    const answer: RequestListener = (request, response) => {
      const { hostname, pathname } = new URL(request.url ?? "", `https://${request.headers.host}`);
      const file = path.join(folder, hostname, decodeURIComponent(pathname));
      const [, body] = [...this.replaced].find(([end]) => file.endsWith(end)) ?? [];
      if (existsSync(file)) response.end(body ?? readFileSync(file));
      else
        response.writeHead(hostname === "pkgs.k8s.io" ? 403 : 404, { "Content-Length": 0 }).end();
    };
    const read = (name: string): Buffer => readFileSync(path.join(folder, name));
    const tls = createTlsServer({ cert: read("server.crt"), key: read("server.key") }, answer);
    this.server.on("request", answer).on("connect", (_, socket) => {
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      tls.emit("connection", socket);
    });
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.server.close();
  }
}
