import { basename } from "node:path/posix";

import type { Description, Finding } from "../description";
import { about, findingIfAny, note, obstacle } from "../findings";
import { converting, whileDrained } from "../fixes";
import { linesOf, type Inventory } from "./inventory";

/**
 * Checks, for `kubeadm-ha adopt`, that the nodes' programs come from apt packages, because upgrades install packages. It also finds out
 * whether containerd is the distribution's or Docker's, which must be the same on all nodes.
 */
export function describePackages(nodes: readonly Inventory[]): Description {
  const nodesWithPackage = (name: string): string[] =>
    nodes.filter((node) => node.facts("package").includes(name)).map(({ host }) => host.name);
  const withSystemPackage = nodesWithPackage("containerd");
  const withDockerPackage = nodesWithPackage("containerd.io");
  const mixedPackages = obstacle(
    `these nodes have Docker's package containerd.io, and ${withSystemPackage.join(", ")} the distribution's containerd`,
    `give the other nodes containerd.io too, from Docker's repository, ${whileDrained("run `apt-get install -o Dpkg::Options::=--force-confold containerd.io`")}`,
  );
  return {
    settings: withDockerPackage.length > 0 ? { containerd: { package: "containerd.io" } } : {},
    findings: [
      ...nodes.flatMap((node) => about([node.host.name], programFindings(node))),
      ...(withSystemPackage.length > 0 && withDockerPackage.length > 0
        ? about(withDockerPackage, [mixedPackages])
        : []),
    ],
  };
}

/** Reports a node's programs that are not from a package, and those that it lacks. */
function programFindings(node: Inventory): Finding[] {
  // Each package has the name of its program, except containerd.io, whose ending is removed here.
  const packages = node.facts("package").map((name) => name.replace(/\.io$/, ""));
  // A running program may not be the one on the PATH, so both are checked. The part "kubelet-command" has the running kubelet's command
  // line, with its path on the first line. `facts("program")` has the paths that the shell finds.
  const running = ["kubelet", "containerd"].flatMap((name) =>
    linesOf(node.part(`${name}-command`)).slice(0, 1),
  );
  // A program counts as packaged if it is in /bin or /usr/bin, and the package of its name is installed.
  const unpackaged = [...node.facts("program"), ...running].filter(
    (path) => !/^(\/usr)?\/bin\/\w+$/.test(path) || !packages.includes(basename(path)),
  );
  const names = node.facts("program").map((path) => basename(path));
  const missing = ["kubeadm", "kubectl"].filter((name) => !names.includes(name));
  return [
    ...findingIfAny(unpackaged, (list) =>
      obstacle(
        `these programs are not from a package, so no upgrade could replace them: ${list}`,
        converting("Programs from archives"),
      ),
    ),
    ...findingIfAny(missing, (list) => note(`the takeover installs ${list}`)),
  ];
}
