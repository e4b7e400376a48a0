// Finds the paths of files in a control plane component's flags, and in the files that those flags name. `kubeadm-ha adopt` copies these
// files into the stack. For example, --audit-webhook-config-file names a kubeconfig, which names a CA file.
import { isScalar, parseAllDocuments, visit } from "yaml";

/** A path in a flag's value or in a file's text. `start` and `end` are its offsets there, and include any quotes around it. */
export interface Mention {
  readonly path: string;
  readonly start: number;
  readonly end: number;
}

/** The flags that name a file to read. The value must be an absolute path, too, which rules out `runtime-config`. */
const fileFlag =
  /(file|config|certificate-authority|client-certificate|client-key|filepath-\w+|sni-cert-key)$/;

/** The keys with such a path in kubeconfigs, and in the configurations of admission, authorization, egress and the scheduler. */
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
  // The value of --tls-sni-cert-key is `CERTIFICATE,KEY:NAMES`.
  const pathPattern = name.endsWith("sni-cert-key") ? /(?<=^|,)\/[^,:]+/g : /^.+$/g;
  return [...value.matchAll(pathPattern)].map(({ 0: path, index }) => ({
    path,
    start: index,
    end: index + path.length,
  }));
}

/** The files that a text in YAML or JSON names. A relative path begins at the directory of the file that has the text. */
export function filesInText(text: string): readonly Mention[] {
  const mentions: Mention[] = [];
  for (const document of parseAllDocuments(text, { logLevel: "silent" })) {
    if (document.errors.length > 0) return [];
    // In other files, such as the list of anonymous requests, `path` is part of a URL.
    const isAdmission = document.get("kind") === "AdmissionConfiguration";
    visit(document, {
      Pair(_, { key, value }) {
        if (!isScalar(key) || !fileKeys.includes(String(key.value))) return;
        if (key.value === "path" && !isAdmission) return;
        if (!isScalar(value) || typeof value.value !== "string" || !value.range) return;
        const [start, end] = value.range;
        // A long value, or one with several lines, is no path. It may be a certificate itself.
        if (/^[^\n]{1,255}$/.test(value.value)) mentions.push({ path: value.value, start, end });
      },
    });
  }
  return mentions;
}

/** Whatever looks like an absolute path in a text: it begins the text, or follows a space, a quote, `=`, a comma or `unix://`. */
export function pathsIn(text: string): readonly string[] {
  return [...text.matchAll(/(?<=^|[\s"'=,]|unix:\/\/)\/[\w.@+/-]+/g)].map(([path]) => path);
}
