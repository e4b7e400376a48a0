import { Option } from "commander";

import { repeated, type SetupOptions } from "../../shared/setup/options";

/** The options of `kubeadm-ha adopt`. Its help describes them. */
export interface AdoptOptions extends SetupOptions {
  readonly configFile?: string;
  readonly ssh?: readonly string[];
  readonly etcdCaKey?: string;
  readonly acceptLosses?: boolean;
}

/** The help for the argument that names the first host of a running cluster. */
export const controlPlaneHelp =
  "a control plane node, as [USER@]ADDRESS[:PORT]; ADDRESS may be a DNS name or an alias from ~/.ssh/config";

/** The option `--ssh`, which gives the logins to the cluster's other hosts. `adopt` and `convert` both have it. */
export function sshOption(): Option {
  return new Option(
    "--ssh <name=host>",
    "log in to the host with this Node's name or cluster address at [USER@]ADDRESS[:PORT] (default: at its cluster address, as the first host's user); can be repeated",
  ).argParser(repeated);
}
