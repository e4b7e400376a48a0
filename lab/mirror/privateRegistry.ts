import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import path from "node:path";

import type { MirrorParts } from "../build/artefacts";
import { macAddress, network } from "../hosts/network";
import { podman, removeContainer } from "../hosts/podman";
import { capture, run } from "../process";

/**
 * A company's registry: Debian's docker-registry with TLS from a CA that no host trusts, and a password. It has all images of the lab
 * below `project`.
 */
export const privateRegistry = {
  container: "kha-private-registry",
  address: "198.18.255.3",
  host: "198.18.255.3:5443",
  project: "company/k8s",
  username: "robot$cluster",
} as const;

const settings = (isEmpty: boolean): string => `version: 0.1
log: { level: warn }
storage:
  filesystem: { rootdirectory: /registry }
  maintenance: { readonly: { enabled: ${!isEmpty} } }
auth:
  htpasswd: { realm: company, path: /settings/htpasswd }
http:
  addr: ":5443"
  tls: { certificate: /settings/server.crt, key: /settings/server.key }
`;

/** Makes a new CA, `ca.crt`, and its certificate for some addresses, `server.crt` with `server.key`, in a folder. */
export async function makeRegistryCertificates(
  folder: string,
  addresses: readonly string[],
): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const make = (name: string, ...args: string[]): Promise<unknown> =>
    run(
      "openssl",
      [
        ...["req", "-x509", "-days", "30", "-subj", `/CN=company ${name}`, "-noenc"],
        ...["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"],
        ...["-keyout", `${name}.key`, "-out", `${name}.crt`, ...args],
      ],
      { cwd: folder },
    );
  await make("ca");
  await make(
    "server",
    ...["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE"],
    ...["-addext", `subjectAltName=${addresses.map((address) => `IP:${address}`).join(",")}`],
  );
}

/** Sets the only password, also while the registry runs. */
export async function setRegistryPassword(folder: string, password: string): Promise<void> {
  // The registry only reads bcrypt. Its lowest cost and a fixed salt are enough for a password that protects nothing.
  const bcrypt = `print crypt(<STDIN>, '$2b$04$${"a".repeat(21)}u')`;
  const hash = await capture("perl", ["-e", bcrypt], { input: password });
  const file = path.join(folder, "htpasswd");
  writeFileSync(`${file}.new`, `${privateRegistry.username}:${hash}\n`);
  renameSync(`${file}.new`, file);
}

/**
 * Starts the registry in the lab's network. It needs no build, because it reads the mirror's program and data.
 *
 * @param folder has the files of {@link makeRegistryCertificates} and {@link setRegistryPassword}.
 * @param options.isEmpty whether it begins without images, and takes uploads, which go with its container. Default: false.
 */
export async function startPrivateRegistry(
  parts: MirrorParts,
  folder: string,
  { isEmpty = false }: { readonly isEmpty?: boolean } = {},
): Promise<void> {
  const { container, address, project } = privateRegistry;
  writeFileSync(path.join(folder, "registry.yml"), settings(isEmpty));
  const data = "docker/registry/v2";
  const images = {
    [`/registry/${data}/blobs`]: path.join(parts.registry, data, "blobs"),
    [`/registry/${data}/repositories/${project}`]: path.join(parts.registry, data, "repositories"),
  };
  const mounts = {
    "/docker-registry": parts.registryProgram,
    "/settings": folder,
    ...(!isEmpty && images),
  };
  await stopPrivateRegistry();
  await podman([
    ...["run", "--detach", "--name", container],
    ...["--ulimit", "nofile=20000:20000", "--ulimit", "nproc=32768:32768", "--pids-limit", "-1"],
    ...["--network", network.name, "--ip", address, "--mac-address", macAddress(address)],
    ...Object.entries(mounts).flatMap(([to, from]) => ["--volume", `${from}:${to}:ro`]),
    ...[parts.image, "/docker-registry", "serve", "/settings/registry.yml"],
  ]);
}

/** The registry's log, with a line for each request. */
export function privateRegistryLog(): Promise<string> {
  return podman(["logs", privateRegistry.container]);
}

/** Removes the registry, if it exists. */
export async function stopPrivateRegistry(): Promise<void> {
  await removeContainer(privateRegistry.container);
}
