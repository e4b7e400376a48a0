// Renders one Helm chart into an add-on, and refuses a chart that renders differently each time. A template can put a secret value
// anywhere, and can encode or hash it, so no search finds all its traces. Everything that users see ("shown") therefore comes from a
// separate rendering, in which Helm has got stand-ins for the secrets. Only the hosts get the rendering with the real values ("applied").
import { sha256Of } from "../common/sha256";
import type { ChartEntry } from "../facts/charts";
import { apisDefinedBy, changeEvents, hookEvents, type Addon } from "../sources/addons";
import { secretNamesIn, standIn, valuesWith, type ChartSecrets } from "../sources/chartSecrets";
import { valuesInYaml12 } from "../sources/manifest";
import type { Archive } from "./archive";
import { cautionsOf } from "./cautions";
import { differingDocuments } from "./differences";
import {
  isFromCrds,
  skippedHooksOf,
  titleOf,
  type ChartDocument,
  type Rendering,
} from "./documents";
import { ChartFault } from "./fault";
import type { Helm } from "./helm";
import { awaitNextSecond, firstZone, secondZone, nondeterminismMessage } from "./nondeterminism";
import { renderWithHelm, type Capabilities, type TemplateCall } from "./template";

/** A chart as an add-on. */
export interface RenderedChart {
  /** The add-on as the hosts get it. Any of its objects may contain secrets. */
  readonly applied: Addon;
  /** The add-on with {@link standIn} for each entry of `chartSecrets`. */
  readonly shown: Addon;
  /** Where Helm could give another result: warnings for the plan of the chart's change, each with its fix and without secrets. */
  readonly cautions: readonly string[];
}

const ownSecretAdvice =
  "put the value into a Secret in the `file` of an earlier add-on, and let the chart use that Secret";

/**
 * Renders a chart with stand-ins for its secrets, and then with the real values.
 *
 * @param secrets `undefined` if they are not known. Then the applied add-on has stand-ins, too.
 * @throws ChartFault
 */
export function renderChart(
  helm: Helm,
  entry: ChartEntry,
  archive: Archive,
  cluster: Capabilities,
  secrets: ChartSecrets | undefined,
): RenderedChart {
  const { values } = entry.chart;
  const names = secretNamesIn(values);
  const placeholders = names.map((name) => `{{secret.${name}}}`).join(", ");
  const standInValues = valuesWith(
    values,
    Object.fromEntries(names.map((name) => [name, standIn])),
  );
  const realValues = secrets && names.length > 0 ? valuesWith(values, secrets) : undefined;
  let call: TemplateCall = { ...cluster, values: standInValues, skipsSchema: names.length > 0 };
  const render = (overrides: Partial<TemplateCall> = {}): Rendering | string =>
    renderWithHelm(helm, entry, archive, { ...call, zone: firstZone, ...overrides });
  const renderShown = (zone = firstZone): Rendering => {
    const rendering = render({ zone });
    if (typeof rendering !== "string") return requireApplicable(rendering);
    if (realValues === undefined || typeof render({ values: realValues }) === "string") {
      throw new ChartFault(`cannot be rendered: ${rendering}`);
    }
    const message = `the chart refuses a stand-in for ${placeholders}, so a preview could not hide the secret: ${rendering}; ${ownSecretAdvice}`;
    throw new ChartFault(message, "values");
  };

  let shown = renderShown();
  // Helm installs `crds/` before it renders the templates, so the templates must see the APIs of those CRDs.
  const ownApis = apisDefinedBy(
    shown.objects.filter(isFromCrds).flatMap((document) => document.objects),
  );
  if (ownApis.some((api) => !call.apis.includes(api))) {
    call = { ...call, apis: [...call.apis, ...ownApis] };
    shown = renderShown();
  }
  // A second rendering, at a later time and in another time zone, shows random values and timestamps.
  const subject = { helm, entry, archive, call: { ...call, zone: firstZone } };
  awaitNextSecond(subject);
  const shownAgain = renderShown(secondZone);
  const skippedHooks = entry.chart.uninstallHooks === true ? {} : skippedHooksOf(shown, shownAgain);
  shown = { ...shown, ...skippedHooks };
  const refusal = nondeterminismMessage(shown, { ...shownAgain, ...skippedHooks }, subject);
  if (refusal !== undefined) throw new ChartFault(refusal, "values");
  const visible = { shown: addonOf(entry, shown), cautions: cautionsOf(subject, shown) };
  if (realValues === undefined) return { applied: visible.shown, ...visible };

  const renderReal = (zone: string): Rendering => {
    const rendering = render({ values: realValues, skipsSchema: false, zone });
    if (typeof rendering !== "string" && faultsOf(rendering).length === 0)
      return { ...rendering, ...skippedHooks };
    const ofStandIns = render({ skipsSchema: false });
    const hint =
      typeof ofStandIns === "string" ? `; with ${standIn} as each secret, ${ofStandIns}` : "";
    const message = `cannot be rendered with ${placeholders}. The error may quote a secret, so it is not shown; check that the chart accepts these values, and that it quotes them${hint}`;
    throw new ChartFault(message, "values");
  };
  const applied = renderReal(firstZone);
  const [renamed] = differingDocuments(shown, applied, identityOf);
  if (renamed !== undefined) {
    // Names are in the plan, in logs and in the cluster's record. An object that only the secrets bring about has no name to show.
    const isShown = Object.values(shown).flat().includes(renamed[0]);
    const what = isShown ? `${titleOf(renamed[0])} (${renamed[0].source})` : "an object";
    const message = `the name or the existence of ${what} depends on ${placeholders}, and names cannot be hidden; ${ownSecretAdvice}`;
    throw new ChartFault(message, "values");
  }
  const [changing] = differingDocuments(applied, renderReal(secondZone), ({ text }) => text);
  if (changing !== undefined) {
    const message = `renders differently each time with ${placeholders}, in ${changing[0].source}; ${ownSecretAdvice}`;
    throw new ChartFault(message, "values");
  }
  const usedSecrets = names.flatMap((name) => secrets?.[name] ?? []);
  return { applied: addonOf(entry, applied, usedSecrets), ...visible };
}

function requireApplicable(rendering: Rendering): Rendering {
  const [fault] = faultsOf(rendering);
  if (fault !== undefined) throw new ChartFault(`renders what cannot be applied: ${fault}`);
  if (rendering.objects.length > 0) return rendering;
  // All the objects of its last rendering would be pruned.
  throw new ChartFault("renders no objects with these values; to remove a chart, delete its entry");
}

function faultsOf(rendering: Rendering): string[] {
  return Object.values(rendering)
    .flat()
    .flatMap(({ source, faults }) => faults.map((fault) => `${source}: ${fault}`));
}

function identityOf({ objects }: ChartDocument): unknown {
  return objects.map(({ group, kind, namespace, name }) => [group, kind, namespace, name]);
}

function addonOf(
  { addon, release, namespace, chart }: ChartEntry,
  rendering: Rendering,
  secrets: readonly string[] = [],
): Addon {
  const textOf = (documents: readonly ChartDocument[]): string =>
    documents.map(({ text }) => text).join("");
  const events = hookEvents.filter((event) => rendering[event].length > 0);
  // The revision is a digest of the objects and not of their text, in which another release of Helm may have other white space.
  const contents = (["objects", ...changeEvents] as const).map((part) =>
    rendering[part].flatMap(({ text }) => valuesInYaml12(text)),
  );
  return {
    name: addon ?? release,
    manifest: textOf(rendering.objects),
    namespace,
    release: {
      name: release,
      revision: sha256Of(JSON.stringify(contents)),
      hooks: Object.fromEntries(events.map((event) => [event, textOf(rendering[event])])),
      ...(chart.uninstallHooks === true && { uninstallHooks: true }),
      secrets,
    },
  };
}
