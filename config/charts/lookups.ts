// Finds out which calls of Helm's `lookup` really run in a chart, so that cautions.ts can warn of them: `lookup` reads the cluster, and
// finds nothing under `helm template`. In a copy of the chart, each call is redirected to a stub, which is a template of ours. The stub
// answers a call for one of the chart's own Secrets or ConfigMaps. For any other object it fails, with the call's arguments in its error.
//
// A text search for `lookup` would warn of nearly every chart that includes Bitnami's library, whether the calls run or not.
//
// A chart's "own objects" are the Secrets and ConfigMaps that it renders.
import { isTree, valueAt } from "../common/tree";
import { hasExplicitNamespace } from "../sources/addons";
import { tokensOf, withActions } from "./actions";
import { ChartCopy, type ChartWithValues } from "./chartCopy";
import { changesBetween, type Change } from "./differences";
import type { Rendering } from "./documents";
import { templateFileOf, yamlIn } from "./subcharts";
import { failedTemplateIn, isHelmError, type HelmError } from "./template";

/** A template's first call of `lookup` for something other than the chart's own Secrets and ConfigMaps. */
export interface Lookup {
  /** The template, as Helm names it. */
  readonly source: string;
  /** The object that the call looks for, such as `the Secret shop/login`. */
  readonly wanted: string;
}

/** What `lookup` does in a chart. */
export interface Lookups {
  /** The calls for objects outside of the chart. */
  readonly outsideLookups: readonly Lookup[];
  /** How the rendering changes if `lookup` finds the chart's own objects, as it would in a running cluster. */
  readonly changesFromOwnObjects: readonly Change[];
  /** Why the search has ended early; `undefined` if it is complete. */
  readonly whyIncomplete?: string;
}

const stubName = "kubeadm-ha.lookup";

/** The search gives up after this many templates with a `lookup`, because each costs one more rendering. */
const maxTemplates = 12;

/**
 * Searches a chart for calls of `lookup`. The stub reports a call by failing. It cannot collect the calls in the chart's context (`$`),
 * because a helper template only sees the argument that it was given. A call is reported for the template in whose rendering it runs. If
 * that template passes the result on, as through `.Values`, the templates that use the result are not reported.
 *
 * @param ordinaryRendering the rendering of the unchanged chart, which tells which Secrets and ConfigMaps are the chart's own.
 * @param checksUpgrade whether the chart is also rendered as an upgrade, which can take other branches.
 */
export function lookupsOf(
  subject: ChartWithValues,
  ordinaryRendering: Rendering,
  checksUpgrade: boolean,
): Lookups {
  const copy = new ChartCopy(subject, redirectToStub);
  const ownByArguments = madeUpOwnObjects(ordinaryRendering, subject.entry.namespace);
  const hasOwnObjects = Object.keys(ownByArguments).length > 0;
  const outsideLookups: Lookup[] = [];
  const changesFromOwnObjects: Change[] = [];
  const incomplete = (whyIncomplete: string): Lookups => ({
    outsideLookups,
    changesFromOwnObjects,
    whyIncomplete,
  });

  for (const isUpgrade of checksUpgrade ? [false, true] : [false]) {
    const render = ({ findsOwn }: { findsOwn: boolean }): Rendering | HelmError => {
      copy.write(`templates/_${stubName}.tpl`, stubTemplate(ownByArguments, findsOwn));
      return copy.render(isUpgrade);
    };

    // First the stub finds nothing, as on a new cluster. A failed rendering is Helm's error text, which reports one call. The stub is then
    // silenced in that call's template, so that the next rendering gets further.
    let withNothingFound = render({ findsOwn: false });
    while (isHelmError(withNothingFound)) {
      const lookup = lookupReportedIn(withNothingFound);
      if (lookup === undefined) return incomplete(withNothingFound);
      if (outsideLookups.length === maxTemplates)
        return incomplete(`the search ends after ${maxTemplates} templates`);
      outsideLookups.push(lookup);
      silenceStubIn(lookup.source, copy, subject);
      withNothingFound = render({ findsOwn: false });
    }
    if (!hasOwnObjects) continue;

    // Then the chart's own objects are found, with made-up contents. Whatever changes is something that the chart takes from the cluster.
    const withOwnFound = render({ findsOwn: true });
    if (isHelmError(withOwnFound)) {
      // A template has failed to parse the made-up contents, or they have led it to another call.
      const source = failedTemplateIn(withOwnFound);
      if (source === undefined) return incomplete(withOwnFound);
      outsideLookups.push(
        lookupReportedIn(withOwnFound) ?? { source, wanted: "an object of the chart itself" },
      );
      return incomplete(`${source} ends the search`);
    }
    changesFromOwnObjects.push(...changesBetween(withNothingFound, withOwnFound));
  }
  return { outsideLookups, changesFromOwnObjects };
}

/** Turns `template "a" .` into `include "a" (.)`. Helm's error only names the outermost template if all calls on the way are `include`. */
function templateToInclude(action: string): string {
  const [, name, context] = /^\s*template\s+("[^"]*")(.*)$/s.exec(action) ?? [];
  return name === undefined ? action : `include ${name} (${context?.trim() || '""'})`;
}

/** Turns `lookup A B C D` into `list A B C D | include STUB | fromJson`. */
function redirectToStub(action: string): string {
  const ending = ` | include \`${stubName}\` | fromJson `;
  // A call ends at the next `)` or `|` with the call's own depth of parentheses, or else at the end of the action.
  const openCallDepths: number[] = [];
  let depth = 0;
  let result = "";
  for (const token of tokensOf(templateToInclude(action))) {
    if ((token === ")" || token === "|") && openCallDepths.at(-1) === depth) {
      openCallDepths.pop();
      result += ending;
    }
    if (token === "(") depth++;
    if (token === ")") depth--;
    if (token === "lookup") openCallDepths.push(depth);
    result += token === "lookup" ? "list" : token;
  }
  return result + ending.repeat(openCallDepths.length);
}

/**
 * Returns the stub's template. The stub gets the arguments of `lookup` as a list, and looks them up in a table of the chart's own objects.
 * If they are not there, it fails with its name and the arguments in base64, which {@link lookupReportedIn} decodes.
 *
 * @param findsOwn whether it returns the chart's own objects, or an empty result as on a new cluster.
 */
function stubTemplate(
  ownByArguments: Readonly<Record<string, unknown>>,
  findsOwn: boolean,
): string {
  const table = Buffer.from(JSON.stringify(ownByArguments)).toString("base64");
  return `{{ define "${stubName}" }}
    {{- $own := get (b64dec "${table}" | fromJson) (join "/" .) }}
    {{- if not $own }}{{ fail (print "${stubName} " (toJson . | b64enc)) }}{{ end }}
    {{- ${findsOwn ? "$own" : "dict"} | toJson }}
  {{- end }}`;
}

/** The chart's Secrets and ConfigMaps with made-up values, by the arguments with which `lookup` finds them: "v1/Secret/shop/login". */
function madeUpOwnObjects({ objects }: Rendering, namespace: string): Record<string, unknown> {
  const otherValue = Buffer.from("other").toString("base64");
  const entries = objects
    .flatMap((document) => document.objects)
    .filter(({ group, kind }) => group === "" && ["Secret", "ConfigMap"].includes(kind))
    .map((object): [string, unknown] => {
      const { data, stringData, ...rest } = object.value;
      const keys = [data, stringData].filter(isTree).flatMap((values) => Object.keys(values));
      const madeUpData = Object.fromEntries(keys.map((key) => [key, otherValue]));
      const itsNamespace = hasExplicitNamespace(object) ? object.namespace : namespace;
      return [
        ["v1", object.kind, itsNamespace, object.name].join("/"),
        { ...rest, data: madeUpData },
      ];
    });
  return Object.fromEntries(entries);
}

/** Decodes the call that the stub has reported in Helm's error; `undefined` if the error has another cause. */
function lookupReportedIn(error: string): Lookup | undefined {
  const source = failedTemplateIn(error);
  const [, encoded] = new RegExp(`${stubName} ([\\w+/=]+)`).exec(error) ?? [];
  if (source === undefined || encoded === undefined) return undefined;
  const argumentsJson = Buffer.from(encoded, "base64").toString();
  const [, kind, namespace, name] = JSON.parse(argumentsJson) as string[];
  // Without a name, `lookup` lists all objects of the kind.
  if (!name) return { source, wanted: namespace ? `each ${kind} in ${namespace}` : `each ${kind}` };
  return { source, wanted: namespace ? `the ${kind} ${namespace}/${name}` : `the ${kind} ${name}` };
}

/**
 * Makes the stub return an empty result in one template. The template's text moves into a helper file. The original file then redefines
 * the stub, and includes the helper. It does both inside `tpl`, so that the new definition does not reach other templates.
 *
 *     before:  a.yaml        TEXT
 *     after:   _STUB.a.yaml  TEXT
 *              a.yaml        {{ tpl `{{ define "STUB" }}{}{{ end }}{{ include "_STUB.a.yaml" . }}` . }}
 */
function silenceStubIn(
  source: string,
  copy: ChartCopy,
  { archive: { files } }: ChartWithValues,
): void {
  const file = templateFileOf(source, files);
  const text = withActions(files.get(file) ?? "", redirectToStub);
  // Helm renders no file whose name begins with an underscore: templates/a.yaml becomes templates/_kubeadm-ha.lookup.a.yaml.
  const helperPathOf = (path: string): string => path.replace(/[^/]*$/, `_${stubName}.$&`);
  // `include` knows a file by the chart's name and the file's path.
  const name = `${String(valueAt(yamlIn(files.get("Chart.yaml")), "name"))}/${helperPathOf(source)}`;
  copy.write(helperPathOf(file), text);
  copy.write(
    file,
    `{{ tpl \`{{ define "${stubName}" }}{}{{ end }}{{ include "${name}" . }}\` . }}`,
  );
}
