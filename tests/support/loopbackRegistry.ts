import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import path from "node:path";
import { gzipSync } from "node:zlib";

import { issue } from "./companyPki";

/** Debian's docker-registry on the loopback. */
export interface LoopbackRegistry {
  /** Its address and port. */
  readonly host: string;
  readonly caFile: string;
  /** The folder with its data. */
  readonly storage: string;
  /** Puts an image there without skopeo. Several architectures give an index. @returns the digests of the whole and of each part. */
  add(name: string, architectures: readonly string[], options?: ImageOptions): string[];
  stop(): void;
}

interface ImageOptions {
  readonly format?: keyof typeof formats;
  /** What the layer has. Default: the image's name. */
  readonly content?: string;
}

const formats = {
  // The layer is not compressed, which tempts skopeo to change it.
  oci: ["index.v1+json", "manifest.v1+json", "config.v1+json", "layer.v1.tar"].map(
    (type) => `application/vnd.oci.image.${type}`,
  ),
  docker: [
    ...["distribution.manifest.list.v2+json", "distribution.manifest.v2+json"],
    ...["container.image.v1+json", "image.rootfs.diff.tar.gzip"],
  ].map((type) => `application/vnd.docker.${type}`),
};

/** Starts a registry, by default with TLS. With a password, only the user `robot` may use it. */
export async function loopbackRegistry(
  parent: string,
  {
    password,
    tls = true,
    readOnly = false,
  }: { password?: string; tls?: boolean; readOnly?: boolean } = {},
): Promise<LoopbackRegistry> {
  const folder = mkdtempSync(path.join(parent, "registry-"));
  const write = (name: string, content: string | Buffer): string => {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), content);
    return path.join(folder, name);
  };
  const ca = issue("/CN=ca");
  const server = issue("/CN=registry", { by: ca, extensions: "subjectAltName=IP:127.0.0.1" });
  const files = { certificate: write("crt", server.certificate), key: write("key", server.key) };
  const bcrypt = 'print "robot:", crypt(<STDIN>, q($2b$04$) . "." x 22)';
  const users =
    password && write("users", execFileSync("perl", ["-e", bcrypt], { input: password }));
  const storage = path.join(folder, "docker");
  const config = {
    version: "0.1",
    log: { accesslog: { disabled: true } },
    storage: {
      filesystem: { rootdirectory: folder },
      maintenance: { readonly: { enabled: readOnly } },
    },
    http: { addr: "127.0.0.1:0", ...(tls && { tls: files }) },
    ...(users && { auth: { htpasswd: { realm: "test", path: users } } }),
  };
  const child = spawn("docker-registry", ["serve", write("config.yml", JSON.stringify(config))]);
  const host = await new Promise<string>((resolve, reject) => {
    let log = "";
    child.on("error", reject).on("exit", () => reject(new Error(log)));
    child.stderr.on("data", (chunk: Buffer) => {
      const [, address] = /listening on ([\d.]+:\d+)\D/.exec((log += chunk.toString())) ?? [];
      if (address !== undefined) resolve(address);
    });
  });

  const add: LoopbackRegistry["add"] = (name, architectures, options = {}) => {
    const { format = "oci", content = name } = options;
    const [repository, tag] = name.split(":");
    const [index, manifest, configuration, layer] = formats[format];
    const link = (at: string, digest: string): string =>
      write(`docker/registry/v2/repositories/${repository}/${at}/link`, digest);
    const store = (kind: string, mediaType: string | undefined, data: Buffer | object) => {
      const bytes = Buffer.isBuffer(data) ? data : Buffer.from(JSON.stringify(data, null, 1));
      const hex = createHash("sha256").update(bytes).digest("hex");
      write(`docker/registry/v2/blobs/sha256/${hex.slice(0, 2)}/${hex}/data`, bytes);
      link(`${kind}/sha256/${hex}`, `sha256:${hex}`);
      return { mediaType, digest: `sha256:${hex}`, size: bytes.length };
    };
    const storeManifest = (mediaType: string | undefined, fields: object) =>
      store("_manifests/revisions", mediaType, { schemaVersion: 2, mediaType, ...fields });
    const parts = architectures.map((architecture) => {
      const platform = { os: "linux", architecture };
      const text = Buffer.from(`${content} for ${architecture}`);
      const layers = [store("_layers", layer, format === "oci" ? text : gzipSync(text))];
      const rootfs = { type: "layers", diff_ids: layers.map(({ digest }) => digest) };
      const config = store("_layers", configuration, { ...platform, rootfs });
      return { ...storeManifest(manifest, { config, layers }), platform };
    });
    const all = parts.length > 1 ? [storeManifest(index, { manifests: parts }), ...parts] : parts;
    const digests = all.map(({ digest }) => digest);
    link(`_manifests/tags/${tag}/current`, digests[0] ?? "");
    return digests;
  };
  return { host, caFile: write("ca", ca.certificate), storage, add, stop: () => void child.kill() };
}
