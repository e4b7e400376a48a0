// The schema of the stack file's section `ssh`.
import { z } from "zod";

import { hostOrAddress, linuxUser, localPath, port, sshHostKey } from "./values";

/** How Pulumi logs in to the hosts. */
export const ssh = z.strictObject({
  user: linuxUser
    .describe("Login user: root, or a user with passwordless sudo.")
    .meta({ examples: ["admin"] }),
  port: port.default(22).describe("Port of the hosts' SSH servers."),
  privateKeyFile: localPath
    .optional()
    .describe(
      "File with the SSH private key, without a passphrase. Alternatives: the secret `sshPrivateKey`, or `agent`.",
    )
    .meta({ examples: ["~/.ssh/id_ed25519"] }),
  agent: z
    .boolean()
    .default(false)
    .describe("Use the keys of the SSH agent at `$SSH_AUTH_SOCK` instead of a private key."),
  knownHosts: localPath
    .default("~/.ssh/known_hosts")
    .describe(
      "The known_hosts file with the hosts' ed25519 keys. It may be hashed. If it has several keys for a host, the last one counts.",
    ),
  checkHostKeys: z
    .boolean()
    .default(true)
    .describe(
      "With `false`, any host key is accepted. Whoever answers at a host's address then gets the cluster's keys.",
    ),
  trustOnFirstUse: z
    .boolean()
    .default(false)
    .describe(
      "Take the host key of a machine without a `hostKey` from the first connection to it, instead of from `knownHosts`. The state pins that key until the host's address, SSH port, `machineId` or `generation` changes. Whoever answers at that first connection gets the cluster's keys.",
    ),
  sftp: z
    .boolean()
    .default(true)
    .describe(
      "Upload the scripts by SFTP to hosts that offer it. Set `false` if a gateway blocks SFTP: the scripts then go with a command, and Pulumi's state is several times as large.",
    ),
  bastion: z
    .strictObject({
      host: hostOrAddress
        .describe("DNS name or address of the jump host.")
        .meta({ examples: ["jump.example.com"] }),
      port: port.default(22).describe("Port of the jump host's SSH server."),
      user: linuxUser
        .optional()
        .describe("Login user on the jump host. Default: `ssh.user`.")
        .meta({ examples: ["jumper"] }),
      hostKey: sshHostKey
        .optional()
        .describe("The jump host's public ed25519 key. Default: the key in `ssh.knownHosts`.")
        .meta({ examples: ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI…"] }),
    })
    .optional()
    .describe("A jump host for the connections to all hosts. It uses the same SSH key."),
});
