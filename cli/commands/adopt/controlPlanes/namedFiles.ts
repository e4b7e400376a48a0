// Finds the paths of files in a control plane component's flags, and in the files that those flags name. `kubeadm-ha adopt` copies these
// files into the stack. For example, --audit-webhook-config-file names a kubeconfig, which names a CA file.
import { isScalar, parseAllDocuments, visit } from "yaml";

/** A path in a flag's value or in a file's text. `start` and `end` are its offsets there, and include any quotes around it. */
export interface Mention {
  readonly path: string;
  readonly start: number;
  readonly end: number;
}

/** Matches the names of flags that may name a file to read. Some, such as `runtime-config`, do not, so `filesInFlag` checks the value. */
const fileFlag =
  /(file|config|certificate-authority|client-certificate|client-key|filepath-\w+|sni-cert-key)$/;

/** The YAML keys whose value is a file's path: in kubeconfigs, and in the configuration of admission, authorization, egress, scheduler. */
const fileKeys = [
  "certificate-authority",
  "client-certificate",
  "client-key",
  "tokenFile",
  "path",
  "kubeConfigFile",
  "kubeconfig",
  "caBundle",
  "clientCert",
  "clientKey",
  "caFile",
  "certFile",
  "keyFile",
];

/** The files that a flag makes its component read. */
export function filesInFlag(name: string, value: string): readonly Mention[] {
  // --log-file matches the pattern, but names a file to write.
  if (!fileFlag.test(name) || name === "log-file" || !value.startsWith("/")) return [];
  // The value of --tls-sni-cert-key is `CERTIFICATE,KEY:NAMES`, and so has two paths. Any other flag's whole value is one path.
  const pathPattern = name.endsWith("sni-cert-key") ? /(?<=^|,)\/[^,:]+/g : /^.+$/g;
  return [...value.matchAll(pathPattern)].map(({ 0: path, index }) => ({
    path,
    start: index,
    end: index + path.length,
  }));
}

/** Returns the paths in a YAML or JSON file's text, as they are written. The caller resolves relative paths. Invalid text gives none. */
export function filesInText(text: string): readonly Mention[] {
  const mentions: Mention[] = [];
  for (const document of parseAllDocuments(text, { logLevel: "silent" })) {
    if (document.errors.length > 0) return [];
    // The key `path` only names a file in an AdmissionConfiguration. Elsewhere, as in the rules for anonymous requests, it is a URL's path.
    const isAdmission = document.get("kind") === "AdmissionConfiguration";
    visit(document, {
      Pair(_, { key, value }) {
        if (!isScalar(key) || !fileKeys.includes(String(key.value))) return;
        if (key.value === "path" && !isAdmission) return;
        if (!isScalar(value) || typeof value.value !== "string" || !value.range) return;
        const [start, end] = value.range;
        // A long value, or a value with several lines, is not a path. For example, `caBundle` may contain the certificate itself.
        if (/^[^\n]{1,255}$/.test(value.value)) mentions.push({ path: value.value, start, end });
      },
    });
  }
  return mentions;
}

/**
 * Returns whatever looks like an absolute path in any text, whether or not a known flag or key names it. `adopt` uses this to see which
 * volumes a component still needs. A path begins the text, or follows a space, a quote, `=`, a comma or `unix://`.
 */
export function pathsIn(text: string): readonly string[] {
  return [...text.matchAll(/(?<=^|[\s"'=,]|unix:\/\/)\/[\w.@+/-]+/g)].map(([path]) => path);
}
