// Runs the steps of the add-ons as a run does: the manifests are sent, and then they are applied.
import { deliveryOf } from "../../components/render/addons/delivery";
import { summariesOf } from "../../components/state/addonSummaries";
import type { Addon } from "../../config/sources/addons";
import type { ApiServer } from "./apiServer";
import type { Outcome } from "./sandbox";

export interface Sending {
  /** The add-ons of the last run that has succeeded. Default: none, so all are applied. */
  readonly former?: readonly Addon[];
  readonly mayDelete?: readonly string[];
  /** The manifest of metrics-server. */
  readonly metrics?: string;
  /** The parameter `INGRESS_RULES`. */
  readonly ingressRules?: string | undefined;
  /** Bash text that runs before the step. */
  readonly before?: string;
}

/** The parameter `ADDONS` of these add-ons. */
export const summarized = (addons: readonly Addon[]): string =>
  JSON.stringify(summariesOf({ addons }));

export function applyAddons(
  api: ApiServer,
  addons: readonly Addon[],
  { former: earlier, mayDelete = [], metrics = "", before = "", ingressRules = "" }: Sending = {},
): Promise<Outcome> {
  const [wanted, former] = [summariesOf({ addons }), summariesOf({ addons: earlier ?? [] })];
  const due = wanted.filter(({ digest }) => !former.some((one) => one.digest === digest));
  const DELIVERY = deliveryOf(addons, {
    formerMetrics: "",
    wanted,
    former,
    due,
    isMetricsDue: earlier === undefined,
  });
  const program = `cat >"$DELIVERY_FILE" <<<"$DELIVERY"\n${before}\nrun_step apply-manifests`;
  return api.bash(program, "apply-manifests", {
    DELIVERY,
    ADDONS: JSON.stringify(wanted),
    METRICS_SERVER: metrics,
    MAY_DELETE: mayDelete.join("\n"),
    INGRESS_RULES: ingressRules,
  });
}
