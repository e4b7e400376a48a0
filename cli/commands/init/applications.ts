import { z } from "zod";

import type { SetupContext } from "../../shared/setup/survey";
import type { InitOptions } from "./options";

/**
 * The part of `kubeadm-ha init` that offers the ingress controller and the local storage. Each is switched on if its option is given, or
 * if the user agrees in a terminal. The ingress controller is only offered with a load balancer that kubeadm-ha manages.
 */
export async function offerBuiltInAddons(
  options: InitOptions,
  { questions, overrides }: Pick<SetupContext, "questions" | "overrides">,
): Promise<void> {
  const balancerKind = overrides.get("loadBalancer.kind", z.string());
  const addons = [
    {
      setting: "ingress",
      flag: "--ingress",
      message: "Install Traefik, so that browsers reach applications on the ports 80 and 443?",
      isAvailable: balancerKind !== "existing" && balancerKind !== "none",
    },
    {
      setting: "localStorage",
      flag: "--local-storage",
      message: "Give applications volumes on the nodes' own disks?",
      isAvailable: true,
    },
  ] as const;
  for (const { setting, isAvailable, ...question } of addons) {
    const mayAsk = isAvailable && questions.isInteractive && !overrides.has(setting);
    if (options[setting] === true || (mayAsk && (await questions.confirm(question, false))))
      overrides.set(`${setting}.enabled`, true);
  }
}
