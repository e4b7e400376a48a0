// Finds out whether a chart is nondeterministic. A chart that calls `randAlphaNum` or `now` renders differently each time, so every
// `pulumi up` would change its objects.
import { usesWord } from "./actions";
import { templatesOf, type ChartWithValues } from "./chartCopy";
import {
  differingDocuments,
  fieldsThatDiffer,
  abbreviatedList,
  describePlace,
} from "./differences";
import { titleOf, type Rendering } from "./documents";

/** The time zone of the first rendering. It is 26 hours behind {@link secondZone}, so even a chart that prints only the day differs. */
export const firstZone = "Etc/GMT+12";

/** The time zone of the second rendering. */
export const secondZone = "Etc/GMT-14";

/** Sleeps until the next second if the chart reads the clock, because two renderings within one second would agree on a timestamp. */
export function awaitNextSecond(subject: ChartWithValues): void {
  const clock = /(?<![\w$.])(now|ago|date\w*|htmlDate\w*|durationRound)\b/;
  if (!usesWord(templatesOf(subject), clock)) return;
  // Nothing ever wakes this wait, so it is a synchronous sleep.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1001 - (Date.now() % 1000));
}

/**
 * The message that refuses a chart whose two renderings differ. It names the objects, their templates and their fields, but quotes no
 * field's value.
 *
 * @returns `undefined` if the renderings are the same.
 */
export function nondeterminismMessage(first: Rendering, second: Rendering): string | undefined {
  // `b` is missing if only one of the renderings has the document.
  const places = differingDocuments(first, second, ({ text }) => text).map(([a, b]) =>
    describePlace({
      title: titleOf(a),
      source: a.source,
      fields: b === undefined ? [] : fieldsThatDiffer(a.objects[0]?.value, b.objects[0]?.value),
    }),
  );
  if (places.length === 0) return undefined;
  const objects = abbreviatedList([...new Set(places)], 3).join(", ");
  return `renders differently each time, so every run would change ${objects}; look in \`helm show values\` for a value that stops this, such as a password, which you can set to "{{secret.NAME}}", or an existing Secret; or install the chart with Helm itself`;
}
