import { existsSync, readFileSync } from "node:fs";
import path from "node:path";

const root = path.join(__dirname, "..", "..", "..");

/** The directory with kubeadm-ha's package.json and docs/. In the installed package, the code is one level deeper, in dist/. */
export const packageDirectory: string = existsSync(path.join(root, "docs"))
  ? root
  : path.dirname(root);

/** kubeadm-ha's own version. */
export function packageVersion(): string {
  const manifest = readFileSync(path.join(packageDirectory, "package.json"), "utf8");
  return (JSON.parse(manifest) as { version: string }).version;
}
