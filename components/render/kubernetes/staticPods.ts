// Writes and reads the parameter `PODS` of the step `update-static-pods`, which describes the user's static pods. user-pods.sh reads it on
// the host, and the plan reads it back from the state. Each line begins with the pod's name in the stack file:
//
//   NAME address VIRTUAL_IP                  the pod's virtual IP, if it has one
//   NAME container NAMESPACE/POD/CONTAINER   one line for each container
//   NAME file PATH MODE secret|plain BASE64  one line for each file; `secret` if a secret was filled into the text
import {
  fullPodNameOf,
  podListIn,
  parsePodManifest,
  placeholderNamesIn,
  staticPodsOf,
  withSecrets,
} from "../../../config/facts/staticPods";
import type { HostAddress, Spec } from "../../../config/schema/spec";
import type { ControlPlaneFiles } from "../../../config/sources/controlPlaneFiles";

/**
 * Writes the lines for one control plane node. The result must be kept secret.
 *
 * @param secrets the values for the placeholders `{{secret.NAME}}` in the pods' files and manifests.
 */
export function podLines(spec: Spec, host: HostAddress, secrets: ControlPlaneFiles): string {
  return staticPodsOf(spec, host)
    .flatMap(({ name, virtualIp, manifest, files }) => {
      const pod = parsePodManifest(manifest.text);
      // The node's name is appended, as the kubelet does for every static pod.
      const containerLines = podListIn(pod, "containers").map(
        (container) => `container ${fullPodNameOf(pod)}-${host.name}/${String(container["name"])}`,
      );
      // The manifest comes last, because the kubelet starts the pod as soon as the manifest is written, and the pod needs its files.
      const fileLines = [...files, manifest].map(({ path, mode, text }) => {
        const secrecy = placeholderNamesIn(text, "secret").length > 0 ? "secret" : "plain";
        const encoded = Buffer.from(withSecrets(text, secrets)).toString("base64");
        return `file ${path} ${mode} ${secrecy} ${encoded}`;
      });
      return [...(virtualIp ? [`address ${virtualIp}`] : []), ...containerLines, ...fileLines].map(
        (line) => `${name} ${line}\n`,
      );
    })
    .join("");
}

/** One parsed line of `PODS`. */
export interface PodLine {
  /** The pod's name in the stack file. */
  readonly name: string;
  /** "address", "container" or "file". */
  readonly kind: string;
  /** The virtual IP, the container's name, or the file's path. */
  readonly value: string;
  /** The rest of a `file` line, `MODE secret|plain BASE64`; empty for other lines. */
  readonly details: string;
  readonly isSecret: boolean;
}

/** Reads what {@link podLines} has written. */
export function readPodLines(text = ""): PodLine[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => {
      const [name = "", kind = "", value = "", ...details] = line.split(" ");
      return { name, kind, value, details: details.join(" "), isSecret: details[1] === "secret" };
    });
}
