// Makes Cilium's agent take its MTU from the interface of its node's address, as flannel does. By itself the agent follows the smallest MTU
// of all interfaces, so a VPN that carries none of the cluster's packets would shrink those of every pod (cilium#14339).

/** An address on the loopback or a dummy interface says nothing about the cards, so the agent then detects the MTU by itself. */
const script = `link=$(ip -4 -details address show to "$NODE_ADDRESS")
if [[ ! $link =~ LOOPBACK|[[:space:]]dummy[[:space:]] && $link =~ \\ mtu\\ ([0-9]+) ]]; then set -- "$@" "--mtu=\${BASH_REMATCH[1]}"; fi
exec "$0" "$@"`;

/** The fields of a container that decide how it starts. */
export interface ContainerStart {
  readonly command?: readonly string[];
  readonly env?: readonly { readonly name: string }[];
}

/** Returns the agent's container with a command that first looks up the MTU. */
export function withNodeMtu<T extends ContainerStart>(agent: T): T {
  const nodeAddress = {
    name: "NODE_ADDRESS",
    valueFrom: { fieldRef: { fieldPath: "status.hostIP" } },
  };
  return {
    ...agent,
    command: ["bash", "-c", script, ...(agent.command ?? [])],
    env: [...(agent.env ?? []), nodeAddress],
  };
}
