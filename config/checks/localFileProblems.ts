import { minor } from "semver";

import type { Problem } from "../common/problem";
import { setSecretCommand } from "../common/setSecret";
import { parseChecksums, type Architecture } from "../facts/etcdReleases";
import { etcdVersionOf } from "../facts/topology";
import type { Spec } from "../schema/spec";
import { readCaFile } from "../sources/caFile";
import { hostKeyProblems } from "../sources/logins";
import { readLocalFile, whyUnreadable } from "../sources/readLocalFile";
import { shellPath } from "../sources/shellPath";
import { privateKeyFault } from "../sources/sshPrivateKey";
import { addonProblems } from "./addonProblems";
import { builtInAddonProblems } from "./builtInAddonProblems";
import { chartFileProblems } from "./chartProblems";
import { secondMetricsProblems } from "./rules/addons";
import { rule, type Rule, type Settings } from "./rules/rule";

/**
 * Checks what a stack file needs on the machine that runs Pulumi: SSH keys, and the files that it names.
 *
 * @param secretKey the secret `sshPrivateKey`, if the stack has one; `null` if its value is not known.
 */
export function localFileProblems(
  settings: Partial<Settings>,
  secretKey: string | null | undefined,
): Problem[] {
  const checks: readonly Rule[] = [
    rule(["ssh"], ({ ssh }) => sshKeyProblems(ssh, secretKey)),
    rule(["ssh", "hosts"], hostKeyProblems),
    rule(["mirror"], ({ mirror: { apt } }) =>
      unreadableProblems("mirror.apt.keyFile", apt?.keyFile),
    ),
    rule(["network"], ({ network: { cni } }) =>
      unreadableProblems("network.cni.file", cni.plugin === "manifest" ? cni.file : undefined),
    ),
    rule(["etcd", "kubernetes"], checksumProblems),
    rule(["addons"], addonProblems),
    rule(["addons", "ingress", "localStorage"], builtInAddonProblems),
    chartFileProblems,
    rule(["metricsServer", "addons"], (valid) => secondMetricsProblems(valid, "file")),
    rule(["registries"], caProblems),
  ];
  return checks.flatMap((check) => check(settings));
}

/**
 * Reads the SHA-256 of an external etcd's release archives from `etcd.checksumsFile`, by architecture. A missing file gives no checksums,
 * and `checksumProblems` reports it.
 *
 * @param release etcd's version. Default: the version that the stack file asks for.
 */
export function etcdChecksumsOf(
  spec: Spec,
  release?: string,
): Partial<Record<Architecture, string>> {
  if (spec.etcd.topology !== "external") return {};
  const { checksumsFile = "" } = spec.etcd;
  return parseChecksums(
    readLocalFile(checksumsFile) ?? "",
    release ?? etcdVersionOf(spec, spec.etcd),
  );
}

/** Checks the SSH key that will be used: that of the agent, or else the secret `sshPrivateKey`, or else `ssh.privateKeyFile`. */
function sshKeyProblems(
  { agent, privateKeyFile }: Spec["ssh"],
  secretKey: string | null | undefined,
): Problem[] {
  // The agent is not checked here, because only commands that connect to a host need it.
  const isSecretUnknown = secretKey === null;
  if (agent || isSecretUnknown) return [];
  if (secretKey !== undefined) return secretKeyProblems(secretKey);
  if (privateKeyFile !== undefined) return privateKeyFileProblems(privateKeyFile);
  const message = `there is no SSH key; set ssh.privateKeyFile or ssh.agent, or run ${setSecretCommand("sshPrivateKey < FILE")}`;
  return [{ path: "ssh", message }];
}

function secretKeyProblems(secretKey: string): Problem[] {
  const fault = privateKeyFault(secretKey);
  if (fault === undefined) return [];
  const message =
    fault === "damaged"
      ? `is cut off or damaged; set it again with ${setSecretCommand("sshPrivateKey < FILE")}`
      : "is no private key without a passphrase; choose another one, or set ssh.agent: true";
  return [{ path: "sshPrivateKey", message }];
}

function privateKeyFileProblems(file: string): Problem[] {
  const path = "ssh.privateKeyFile";
  const text = readLocalFile(file);
  if (text === undefined) {
    const fix = `to create a new key, run \`ssh-keygen -t ed25519 -f ${shellPath(file)}\` and add the public key to the login user's authorized_keys on every host`;
    return unreadableProblems(path, file).map(({ message }) => ({
      path,
      message: `${message}; ${fix}`,
    }));
  }
  switch (privateKeyFault(text)) {
    case undefined:
      return [];
    case "no private key": {
      const message = `${file} is not a private key; choose a file that begins with -----BEGIN … PRIVATE KEY----- (a file that ends in .pub is the public key)`;
      return [{ path, message }];
    }
    case "damaged": {
      const message = `${file} is cut off or damaged; copy the whole key again, with all its lines from -----BEGIN to -----END`;
      return [{ path, message }];
    }
    case "encrypted": {
      const message = `${file} has a passphrase, which Pulumi cannot ask for; run \`ssh-add ${shellPath(file)}\`, and replace this setting with ssh.agent: true`;
      return [{ path, message }];
    }
  }
}

function checksumProblems({ etcd, kubernetes }: Settings<"etcd" | "kubernetes">): Problem[] {
  if (etcd.topology !== "external") return [];
  const path = "etcd.checksumsFile";
  const version = etcdVersionOf({ kubernetes }, etcd);
  const { checksumsFile: file } = etcd;
  const url = `https://github.com/etcd-io/etcd/releases/download/v${version}/SHA256SUMS`;
  const fix = `download etcd's own file with \`curl -fLo etcd-SHA256SUMS ${url}\`, and set this to etcd-SHA256SUMS`;
  if (file === undefined) return [{ path, message: `is missing; ${fix}` }];
  const text = readLocalFile(file);
  if (text === undefined) return unreadableProblems(path, file);
  if (Object.keys(parseChecksums(text, version)).length > 0) return [];
  // The default etcd version follows the Kubernetes version. So a user who lowers the Kubernetes version, and forgets the setting
  // `kubernetes.rollback`, gets this problem first. The sign of that case is a file with checksums of etcd's next minor version.
  const looksLikeRollback =
    etcd.version === undefined && text.includes(`etcd-v3.${minor(version) + 1}.`);
  const rollbackHint = looksLikeRollback
    ? "; but if you are rolling an upgrade back, etcd keeps its release: add `rollback: { from: VERSION }` below `kubernetes`, with the version that you leave"
    : "";
  return [{ path, message: `${file} has no checksums for etcd ${version}; ${fix}${rollbackHint}` }];
}

function caProblems({ registries }: Settings<"registries">): Problem[] {
  return registries.flatMap(({ caFile }, i) => {
    if (caFile === undefined || readCaFile(caFile) !== undefined) return [];
    const message =
      whyUnreadable(caFile) ??
      `${caFile} has no certificate, or a damaged one; choose a file in PEM, which has the line -----BEGIN CERTIFICATE-----`;
    return [{ path: `registries[${i}].caFile`, message }];
  });
}

/** Reports a file that cannot be read. @param path the setting that names the file, such as `mirror.apt.keyFile`. */
function unreadableProblems(path: string, file: string | undefined): Problem[] {
  const message = file === undefined ? undefined : whyUnreadable(file);
  return message === undefined ? [] : [{ path, message }];
}
