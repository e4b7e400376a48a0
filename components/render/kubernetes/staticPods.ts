// Writes and reads the parameter `PODS` of the step `update-static-pods`, which describes the user's static pods. Each line begins with a
// pod's name, followed by `address VIRTUAL_IP`, `container NAME`, or `file PATH MODE secret|plain BASE64`. user-pods.sh reads them on the
// host.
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

/** Writes the lines for one control plane node. The result is secret, because the files have their secrets filled in. */
export function podLines(spec: Spec, host: HostAddress, secrets: ControlPlaneFiles): string {
  return staticPodsOf(spec, host)
    .flatMap(({ name, virtualIp, manifest, files }) => {
      const pod = parsePodManifest(manifest.text);
      // A container's name is NAMESPACE/POD-NODE/CONTAINER, because the kubelet appends the node's name to a static pod's name.
      const containerLines = podListIn(pod, "containers").map(
        (container) => `container ${fullPodNameOf(pod)}-${host.name}/${String(container["name"])}`,
      );
      // The manifest is the last file, because the kubelet starts the pod at once.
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
  readonly name: string;
  readonly kind: string;
  readonly value: string;
  /** The rest of a `file` line, with the file's mode and text. */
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
