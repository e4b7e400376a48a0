import type { Suite } from "../suite/suite";

/** The image of a pod that does nothing, which every node has. @param on the node that is asked. */
export function sandboxImage(suite: Suite, on = "cp1"): Promise<string> {
  return suite.outputOf(
    on,
    `sed -nE 's/.*sandbox(_image)? = //p' /etc/containerd/config.toml | tr -d '"'`,
  );
}
