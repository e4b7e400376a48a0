import path from "node:path";

import { ignoreFailure } from "../../../config/common/failure";
import { listAt, valueAt } from "../../../config/common/tree";
import { dottedName } from "../../../config/schema/values";
import { fileOfStack, projectAt, selectedStack, stacksOf } from "../../shared/project/project";
import { sealedStackFile } from "../../shared/project/sealedStackFile";

const hostLists = [
  "controlPlanes",
  "workers",
  "etcd.hosts",
  "loadBalancer.hosts",
  "formerLoadBalancer.hosts",
];

/**
 * Returns the hosts' names for a shell's completion, read from the stack file without Pulumi. Invalid names are left out, because bash
 * expands the words that it completes. A file that cannot be read gives no names.
 *
 * @param stack the stack's name. If it is empty, the selected stack counts, or all stacks if none is selected.
 */
export function hostNames(stack: string): string[] {
  try {
    const project = projectAt(process.cwd());
    if (project === undefined) return [];
    const chosen = stack || selectedStack(project);
    // A stack's name may have an organization in front, as in `acme/prod`.
    const stacks = chosen === undefined ? stacksOf(project) : [path.basename(chosen)];
    const hosts = stacks.flatMap((defaultName) => {
      const fileName = fileOfStack(project, defaultName);
      const { values } = sealedStackFile(project, path.resolve(fileName), {
        fileName,
        defaultName,
      });
      return hostLists.flatMap((list) => listAt(values, list));
    });
    return hosts.flatMap((host) => dottedName.safeParse(valueAt(host, "name")).data ?? []);
  } catch (error) {
    ignoreFailure(error);
    return [];
  }
}
