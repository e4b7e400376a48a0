import { secondsOf } from "../../config/schema/fragments/scalars";
import { valueAt, type Tree } from "../../config/schema/fragments/tree";

/**
 * For how long a node's kubelet delays a shutdown. Without a grace period there is no parameter.
 *
 * @param kubelet the kubelet's settings as they hold on that node.
 */
export function shutdownParameter(kubelet: Tree): { readonly SHUTDOWN_SECONDS?: string } {
  const byPriority = kubelet["shutdownGracePeriodByPodPriority"];
  const periods: readonly unknown[] = Array.isArray(byPriority) ? byPriority : [];
  // The kubelet ends the pods of one priority after the other. It refuses to have both settings.
  const sum = periods.reduce<number>(
    (all, one) => all + Number(valueAt(one, "shutdownGracePeriodSeconds") ?? 0),
    0,
  );
  const seconds = Math.ceil(Math.max(sum, secondsOf(kubelet["shutdownGracePeriod"]) ?? 0));
  return seconds > 0 ? { SHUTDOWN_SECONDS: String(seconds) } : {};
}
