import { Failure } from "./failure";

/** The major version of "engines" in package.json. */
const oldestNode = 26;

/**
 * Refuses a Node.js that is too old. npm only warns of it, and the code would fail in the middle of its work, at a missing function.
 *
 * @throws Failure
 */
export function requireNodeVersion(version: string = process.versions.node): void {
  if (Number.parseInt(version) >= oldestNode) return;
  throw new Failure(
    `kubeadm-ha needs Node.js ${oldestNode} or later, but this is Node.js ${version}; nothing was changed`,
    "update Node.js on this machine, and try again",
  );
}
