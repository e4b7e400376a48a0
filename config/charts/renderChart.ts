// Renders one Helm chart into an add-on, and refuses a chart that renders differently each time.
//
// A chart's values can use secrets, written as `{{secret.NAME}}`. A template can encode or hash a secret, so nobody could remove all its
// traces from the output. The chart is therefore rendered in two forms. Users see the "shown" form, for which Helm gets a fixed text, the
// stand-in, for each secret. Only the hosts get the "applied" form, which has the real secrets.
import type { Objection } from "../common/failure";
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
import {
  isHelmError,
  renderWithHelm,
  type Capabilities,
  type HelmError,
  type TemplateCall,
} from "./template";

/** A chart as an add-on. */
export interface RenderedChart {
  /** The add-on as the hosts get it. Any of its objects may contain secrets. */
  readonly applied: Addon;
  /** The add-on with {@link standIn} for each entry of `chartSecrets`. */
  readonly shown: Addon;
  /** Warnings for the plan where `helm upgrade` could give other objects, for example because of `lookup`. They contain no secrets. */
  readonly cautions: readonly Objection[];
}

const separateSecretAdvice =
  "put the value into a Secret in the `file` of an earlier add-on, and let the chart use that Secret";

/**
 * Renders a chart with stand-ins for its secrets, and then with the real values.
 *
 * @param cluster what Helm is told about the cluster, such as its APIs.
 * @param secrets the setting `chartSecrets`; `undefined` if its values are not known. Then the applied add-on has stand-ins, too.
 * @throws ChartFault
 */
export function renderChart(
  helm: Helm,
  entry: ChartEntry,
  archive: Archive,
  cluster: Capabilities,
  secrets: ChartSecrets | undefined,
): RenderedChart {
  const renderer = new ChartRenderer(helm, entry, archive, cluster, secrets);
  const firstShown = renderer.renderAndLearnApis();

  // A second rendering, at a later time and in another time zone, reveals random values and timestamps.
  const subject = { helm, entry, archive, call: { ...renderer.call, zone: firstZone } };
  awaitNextSecond(subject);
  const secondShown = renderer.renderWithStandIns(secondZone);
  // Without the setting `uninstallHooks`, the chart's uninstall hooks never run, so random values in them must not get the chart refused.
  // `skippedHooks` has these hooks in a form that is the same each time, and replaces them in every rendering below.
  const skippedHooks =
    entry.chart.uninstallHooks === true ? {} : skippedHooksOf(firstShown, secondShown);
  const shown = { ...firstShown, ...skippedHooks };
  const refusal = nondeterminismMessage(shown, { ...secondShown, ...skippedHooks });
  if (refusal !== undefined) throw new ChartFault(refusal, "values");
  const shownAddon = addonOf(entry, shown);
  const cautions = cautionsOf(subject, shown);
  // Without real secrets, the hosts get the same rendering that users see.
  if (renderer.realValues === undefined)
    return { applied: shownAddon, shown: shownAddon, cautions };

  // The real secrets may neither change a name, nor make the chart render differently each time.
  const { secretNames, placeholders } = renderer;
  const applied = { ...renderer.renderWithSecrets(firstZone), ...skippedHooks };
  requireSameNames(shown, applied, placeholders);
  const secondApplied = { ...renderer.renderWithSecrets(secondZone), ...skippedHooks };
  requireDeterministic(applied, secondApplied, placeholders);
  const usedSecrets = secretNames.flatMap((name) => secrets?.[name] ?? []);
  return { applied: addonOf(entry, applied, usedSecrets), shown: shownAddon, cautions };
}

/** Runs `helm template` for one chart, and turns Helm's errors into faults that quote no secret. */
class ChartRenderer {
  /** The entries of `chartSecrets` that the chart's values use. */
  readonly secretNames: readonly string[];
  /** Those entries as the values write them, for messages: "{{secret.a}}, {{secret.b}}". */
  readonly placeholders: string;
  /** The values with the real secrets; `undefined` if the chart uses none, or if they are not known. */
  readonly realValues: unknown;
  /** The arguments of a rendering with stand-ins. They skip the chart's values.schema.json, which might refuse a stand-in. */
  call: TemplateCall;

  constructor(
    private readonly helm: Helm,
    private readonly entry: ChartEntry,
    private readonly archive: Archive,
    cluster: Capabilities,
    secrets: ChartSecrets | undefined,
  ) {
    const { values } = entry.chart;
    const names = secretNamesIn(values);
    const standIns = Object.fromEntries(names.map((name) => [name, standIn]));
    this.secretNames = names;
    this.placeholders = names.map((name) => `{{secret.${name}}}`).join(", ");
    this.call = { ...cluster, values: valuesWith(values, standIns), skipsSchema: names.length > 0 };
    this.realValues = secrets && names.length > 0 ? valuesWith(values, secrets) : undefined;
  }

  /**
   * Renders with stand-ins, and adds the APIs of the chart's directory `crds/` to this and all later renderings. Helm installs those CRDs
   * before it renders the templates, so the templates must see them.
   */
  renderAndLearnApis(): Rendering {
    const rendering = this.renderWithStandIns(firstZone);
    const crds = rendering.objects.filter(isFromCrds).flatMap((document) => document.objects);
    const chartApis = apisDefinedBy(crds);
    if (chartApis.every((api) => this.call.apis.includes(api))) return rendering;
    this.call = { ...this.call, apis: [...this.call.apis, ...chartApis] };
    return this.renderWithStandIns(firstZone);
  }

  renderWithStandIns(zone: string): Rendering {
    const result = this.render({ zone });
    if (!isHelmError(result)) return requireApplicable(result);
    // If the chart renders with the real secrets, the stand-ins have caused the error, and the user needs other advice.
    const worksWithSecrets =
      this.realValues !== undefined && !isHelmError(this.render({ values: this.realValues }));
    if (!worksWithSecrets) throw new ChartFault(`cannot be rendered: ${result}`);
    const message = `the chart refuses a stand-in for ${this.placeholders}, so a preview could not hide the secret: ${result}; ${separateSecretAdvice}`;
    throw new ChartFault(message, "values");
  }

  renderWithSecrets(zone: string): Rendering {
    const result = this.render({ values: this.realValues, skipsSchema: false, zone });
    if (!isHelmError(result) && faultsOf(result).length === 0) return result;
    // The real error may quote a secret. Checking the stand-ins against the chart's schema may give a similar error, which is safe to show.
    const withStandIns = this.render({ skipsSchema: false });
    const hint = isHelmError(withStandIns)
      ? `; with ${standIn} as each secret, ${withStandIns}`
      : "";
    const message = `cannot be rendered with ${this.placeholders}. The error may quote a secret, so it is not shown; check that the chart accepts these values, and that it quotes them${hint}`;
    throw new ChartFault(message, "values");
  }

  private render(overrides: Partial<TemplateCall>): Rendering | HelmError {
    const call = { ...this.call, zone: firstZone, ...overrides };
    return renderWithHelm(this.helm, this.entry, this.archive, call);
  }
}

/** Refuses a chart in which a secret decides an object's name or existence. Names are in the plan, in logs and in the cluster's record. */
function requireSameNames(shown: Rendering, applied: Rendering, placeholders: string): void {
  const [difference] = differingDocuments(shown, applied, identityOf);
  if (difference === undefined) return;
  const [document] = difference;
  // The message only names a document of the shown rendering, because a name in the applied rendering may contain the secret.
  const isShown = Object.values(shown).flat().includes(document);
  const what = isShown ? `${titleOf(document)} (${document.source})` : "an object";
  const message = `the name or the existence of ${what} depends on ${placeholders}, and names cannot be hidden; ${separateSecretAdvice}`;
  throw new ChartFault(message, "values");
}

function requireDeterministic(first: Rendering, second: Rendering, placeholders: string): void {
  const [difference] = differingDocuments(first, second, ({ text }) => text);
  if (difference === undefined) return;
  const [{ source }] = difference;
  const message = `renders differently each time with ${placeholders}, in ${source}; ${separateSecretAdvice}`;
  throw new ChartFault(message, "values");
}

function requireApplicable(rendering: Rendering): Rendering {
  const [fault] = faultsOf(rendering);
  if (fault !== undefined) throw new ChartFault(`renders what cannot be applied: ${fault}`);
  if (rendering.objects.length > 0) return rendering;
  // An empty rendering is refused, because applying it would delete all objects that the chart has installed before.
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

/** Packs a rendering as an add-on. @param secrets the real secret values that the rendering contains. */
function addonOf(
  { addon, release, namespace, chart }: ChartEntry,
  rendering: Rendering,
  secrets: readonly string[] = [],
): Addon {
  const textOf = (documents: readonly ChartDocument[]): string =>
    documents.map(({ text }) => text).join("");
  const events = hookEvents.filter((event) => rendering[event].length > 0);
  // The revision is a digest of the parsed documents, because another release of Helm may print them with other white space. It covers the
  // objects and the hooks around an installation or upgrade.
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
