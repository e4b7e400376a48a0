// The IPv6 part of `kubeadm-ha init`: whether the new cluster gets dual stack, its nodes' IPv6 addresses, and its IPv6 networks.
import { randomBytes } from "node:crypto";

import { Failure } from "../../../config/common/failure";
import type { Subnets } from "../../../config/facts/dualStack";
import { isKubernetesNode } from "../../../config/facts/topology";
import { canonicalList } from "../../../config/schema/ipv6";
import type { SetupContext, SurveyedHost } from "../../shared/setup/survey";
import { targetText } from "../../shared/setup/target";
import { say } from "../../shared/terminal/print";

/**
 * Decides whether the new cluster gets IPv6 beside IPv4. If all nodes have IPv6, the function asks the user. Without a terminal it only
 * mentions the option, because the same command line must give the same cluster, whatever addresses the hosts get.
 *
 * @param hasDualStackFlag whether the command line has `--dual-stack`.
 * @throws Failure if the user wants dual stack, and a node has no IPv6 address.
 */
export async function chooseDualStack(
  hosts: readonly SurveyedHost[],
  { questions, overrides }: Pick<SetupContext, "questions" | "overrides">,
  hasDualStackFlag: boolean,
): Promise<boolean> {
  const lacking = hosts.filter(
    (host) => isKubernetesNode(host.role) && ipv6AddressFor(host) === undefined,
  );
  if (hasDualStackFlag && lacking.length > 0) {
    const names = lacking.map(({ login }) => targetText(login)).join(", ");
    throw new Failure(
      `dual stack needs an IPv6 address on the interface of each node's IPv4 address, and these hosts have none: ${names}`,
      "give them global or unique local addresses that do not change, or leave out --dual-stack",
    );
  }
  // A user who gives `network.ipv6` with `--set` or `--settings` has chosen dual stack.
  if (hasDualStackFlag || overrides.has("network.ipv6")) return true;
  if (lacking.length > 0) return false;
  if (!questions.isInteractive) {
    say(
      "All nodes have IPv6. With --dual-stack, pods and Services get it, too; a cluster cannot get it later.",
    );
    return false;
  }
  const message =
    "All nodes have IPv6. Should pods and Services get it, too? That cannot change later.";
  return questions.confirm({ message, flag: "--dual-stack" }, false);
}

/** A node's IPv6 address: the first one on the interface of its IPv4 address. */
export function ipv6AddressFor(host: SurveyedHost): string | undefined {
  const { addresses, ipv6Addresses } = host.facts;
  const device = addresses.find(({ address }) => address === host.address)?.device;
  return ipv6Addresses.find((entry) => entry.device === device)?.address;
}

/** Networks in a random /48 of unique local addresses, which no other site is likely to have (RFC 4193). They have room for 4096 nodes. */
export function randomIpv6Subnets(): Subnets {
  // The prefix looks like "fd12:3456:789a:". Each node gets a /64 of the pods' /52.
  const prefix = `fd${randomBytes(5).toString("hex")}`.replace(/.{4}/g, "$&:");
  return {
    podSubnet: canonicalList(`${prefix}:/52`),
    serviceSubnet: canonicalList(`${prefix}ffff::/112`),
  };
}
