// People who know other tools try commands that kubeadm-ha does not have, such as `kubeadm-ha apply`. These hints tell them what to do.
import { Failure } from "../config/common/failure";

const hints: readonly (readonly [tried: readonly string[], fix: string])[] = [
  [
    ["up", "apply", "deploy", "create", "install"],
    "run `pulumi up`, which creates or changes the cluster in the stack file; `kubeadm-ha init` writes that file",
  ],
  [["preview", "diff"], "run `kubeadm-ha plan` to see what the next `pulumi up` will do"],
  [
    ["destroy", "down", "delete", "reset", "uninstall"],
    "`pulumi destroy` deletes the whole cluster with its data; first read kubeadm-ha/docs/operate/releasing.md#delete-a-cluster",
  ],
  [["recover", "backup restore", "etcd restore"], "run `kubeadm-ha restore`"],
  [
    ["snapshot", "etcd snapshot", "etcd backup"],
    "run `kubeadm-ha backup` to create a snapshot of etcd",
  ],
  [
    ["node", "nodes", "add", "remove", "join", "scale", "delete node"],
    "add or remove the node's entry in the stack file and run `pulumi up`, as kubeadm-ha/docs/operate/nodes.md describes; `kubeadm-ha status` shows the nodes",
  ],
  [
    ["rollback", "downgrade"],
    "to roll back an upgrade, follow kubeadm-ha/docs/operate/rollback.md",
  ],
  [
    ["certs", "renew", "rotate"],
    "to renew certificates, see kubeadm-ha/docs/operate/certificates.md; to rotate a CA or a key, see kubeadm-ha/docs/operate/replacing-keys.md",
  ],
  [
    ["config", "secret", "secrets"],
    "edit settings in the stack file, and set secrets with `kubeadm-ha set-secret`",
  ],
  [["version"], "run `kubeadm-ha --version`; `kubeadm-ha status` shows the version of Kubernetes"],
];

/** Throws a Failure with a hint if the arguments begin with one of the commands above. "delete node" is tried before "delete". */
export function refuseWithHint(args: readonly string[]): void {
  const words = args[0] === "help" ? args.slice(1) : args;
  for (const length of [2, 1]) {
    const command = words.slice(0, length).join(" ");
    const [, fix] = hints.find(([tried]) => tried.includes(command)) ?? [];
    if (fix !== undefined) throw new Failure(`unknown command '${command}'`, fix);
  }
}
