import { createRequire } from "node:module";
import path from "node:path";

import { peerDependencies } from "../../../package.json";
import { Project } from "../../e2e/support/suite/project";
import type { Ssh2 } from "./sshServer";

const accepted = peerDependencies["@pulumi/pulumi"];

/** The versions of Pulumi's SDK that the package accepts, as npm's ranges. */
const sdks = { oldest: accepted.replace("^", ""), newest: accepted } as const;

/** One end of that range. */
export type Sdk = keyof typeof sdks;

/**
 * A user's project with the packed package and this SDK. It also has the library of the SSH servers. That is no dependency of the checkout,
 * because its install script would download Node's headers and compile an optional addon in every `npm ci`.
 */
export async function installedProject(sdk: Sdk): Promise<Project> {
  const project = new Project({
    // npm's cache may not know the newest version.
    npm_config_prefer_offline: undefined,
    // Each of the many runs loads the SDK. The folder is below the project's.
    NODE_COMPILE_CACHE: "node_modules/.cache/node",
  });
  await project.install(`@pulumi/pulumi@${sdks[sdk]}`, "ssh2@2.0.0", "--ignore-scripts");
  return project;
}

/** Loads that library from a project. */
export function ssh2Of({ folder }: Project): Ssh2 {
  return createRequire(path.join(folder, "index.js"))("ssh2");
}
