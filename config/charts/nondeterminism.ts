// Explains why a nondeterministic chart is refused. A chart that calls `randAlphaNum` or `now` renders differently each time, so every
// `pulumi up` would change its objects. To tell the user what to set, this file renders the chart with guessed values (candidates.ts),
// until two renderings agree. The advice then reads, for example: set auth.password to "{{secret.NAME}}".
//
// `subject` is the chart with all that Helm needs to render it. A guessed value has one of three kinds: a `secret` such as a password, the
// `name` of an existing Secret, or a `choice` among the chart's own options.
import { withValue } from "../common/tree";
import { standIn } from "../sources/chartSecrets";
import { usesWord } from "./actions";
import { candidatesOf, type ValueGuess } from "./candidates";
import { templatesOf, withoutSkippedHooks, type ChartWithValues } from "./chartCopy";
import {
  differingDocuments,
  fieldsThatDiffer,
  abbreviatedList,
  describePlace,
  type Change,
} from "./differences";
import { titleOf, type Rendering } from "./documents";
import { isHelmError, renderWithHelm, type HelmError } from "./template";

/** The time zone of the first rendering. It is 26 hours behind {@link secondZone}, so even a chart that prints only the day differs. */
export const firstZone = "Etc/GMT+12";

/** The time zone of the second rendering. */
export const secondZone = "Etc/GMT-14";

/** How many guesses are tried. Each trial renders the chart twice. After a success, up to three more trials look for alternatives. */
const maxTrials = 24;

/** An object that differs between two renderings: its `title`, the path of its template (`source`), and the `fields` that differ. */
type ChangingObject = Omit<Change, "verb">;

/** Values that are tried together, such as a certificate and its key. */
type Guess = readonly ValueGuess[];

/** Sleeps until the next second if the chart reads the clock, because two renderings within one second would agree on a timestamp. */
export function awaitNextSecond(subject: ChartWithValues): void {
  const clock = /(?<![\w$.])(now|ago|date\w*|htmlDate\w*|durationRound)\b/;
  if (!usesWord(templatesOf(subject), clock)) return;
  // Nothing ever wakes this wait, so it is a synchronous sleep.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1001 - (Date.now() % 1000));
}

/**
 * The message that refuses a chart whose two renderings differ. It names the objects, their fields and the values to set, but quotes no
 * field's value.
 *
 * @returns `undefined` if the renderings are the same.
 */
export function nondeterminismMessage(
  first: Rendering,
  second: Rendering,
  subject: ChartWithValues,
): string | undefined {
  const changing = changingBetween(first, second);
  if (changing.length === 0) return undefined;
  return `renders differently each time, so every run would change ${describeObjects(changing)}; ${adviceFor(changing, subject)}`;
}

function adviceFor(changing: readonly ChangingObject[], subject: ChartWithValues): string {
  const guessesForTemplates = candidatesOf(subject);
  const guessesFor = (objects: readonly ChangingObject[]): Guess[] =>
    guessesForTemplates(objects.map(({ source }) => source));
  const { helpfulValues, stillChanging, tried } = searchValues(changing, subject, guessesFor);
  if (stillChanging.length > 0) {
    const partialAdvice =
      helpfulValues.length > 0
        ? `set ${describeValues(helpfulValues)}, which leaves ${describeObjects(stillChanging)}; `
        : "";
    return `${partialAdvice}no value was found that stops this: look for one in \`helm show values\`, such as a password or an existing Secret, or install the chart with Helm itself`;
  }
  // `helpfulValues` make the chart deterministic. But the user may prefer an existing Secret, or another method that the chart offers, such
  // as `tls.method: cronJob`. So up to three such guesses are tried alone. Only a method's guess has a text as its `value`.
  const isSecretNameOrMethod = ([first]: Guess): boolean =>
    first?.kind === "name" || typeof first?.value === "string";
  const alternatives = guessesFor(changing)
    .filter((guess) => isSecretNameOrMethod(guess) && !tried.has(describeValues(guess)))
    .slice(0, 3)
    .filter((guess) => objectsChangingWith(guess, subject)?.length === 0);
  return `it renders the same each time if you set ${[helpfulValues, ...alternatives].map(describeValues).join(", or else ")}`;
}

/**
 * Searches greedily for values that make the chart deterministic: a guess is kept if it leaves fewer fields changing.
 *
 * @returns the kept values, the objects that change even with them, and the description of each guess that was `tried`.
 */
function searchValues(
  changing: readonly ChangingObject[],
  subject: ChartWithValues,
  guessesFor: (objects: readonly ChangingObject[]) => Guess[],
): { helpfulValues: Guess; stillChanging: readonly ChangingObject[]; tried: ReadonlySet<string> } {
  const tried = new Set<string>();
  let helpfulValues: Guess = [];
  let stillChanging = changing;
  let guesses = guessesFor(stillChanging);
  const isUnset = ({ path }: ValueGuess): boolean =>
    !helpfulValues.some((value) => value.path === path);
  while (stillChanging.length > 0 && tried.size < maxTrials) {
    const nextGuess = guesses
      .map((guess) => guess.filter(isUnset))
      .find((guess) => guess.length > 0 && !tried.has(describeValues(guess)));
    if (nextGuess === undefined) break;
    tried.add(describeValues(nextGuess));
    const trialValues = [...helpfulValues, ...nextGuess];
    const changingInTrial = objectsChangingWith(trialValues, subject);
    const hasHelped =
      changingInTrial !== undefined && countFields(changingInTrial) < countFields(stillChanging);
    if (!hasHelped) continue;
    helpfulValues = trialValues;
    stillChanging = changingInTrial;
    guesses = guessesFor(stillChanging);
  }
  return { helpfulValues, stillChanging, tried };
}

/** Renders the chart twice with a guess. Returns the objects that still change, or `undefined` if the guess makes the chart unusable. */
function objectsChangingWith(guess: Guess, subject: ChartWithValues): ChangingObject[] | undefined {
  const { helm, entry, archive, call } = subject;
  let { values } = call;
  for (const { path, kind, value } of guess) {
    // `standIn` is the fixed text that previews use in place of a secret. "existing" is an arbitrary name for a Secret.
    const trialValueByKind = { secret: standIn, name: "existing", choice: value };
    values = withValue(values, path.split("."), trialValueByKind[kind]);
  }
  // The chart's values.schema.json is not checked with `standIn`, because it may refuse that text where it would accept a real secret.
  const skipsSchema = call.skipsSchema === true || guess.some(({ kind }) => kind === "secret");
  const render = (zone: string): Rendering | HelmError =>
    renderWithHelm(helm, entry, archive, { ...call, values, skipsSchema, zone });
  const first = render(firstZone);
  if (isHelmError(first) || !isUsable(first)) return undefined;
  awaitNextSecond(subject);
  const second = render(secondZone);
  if (isHelmError(second)) return undefined;
  // Differences in uninstall hooks that never run do no harm.
  return changingBetween(withoutSkippedHooks(first, entry), withoutSkippedHooks(second, entry));
}

/** Whether a trial's rendering could be installed. A document's `faults` are the reasons why it cannot be applied. */
function isUsable(rendering: Rendering): boolean {
  const documents = Object.values(rendering).flat();
  const hasFaults = documents.some(({ faults }) => faults.length > 0);
  // An object's name must not depend on a secret, because names cannot be hidden.
  const hasSecretName = documents.some((document) => titleOf(document).includes(standIn));
  return rendering.objects.length > 0 && !hasFaults && !hasSecretName;
}

function changingBetween(first: Rendering, second: Rendering): ChangingObject[] {
  // `b` is missing if only one of the renderings has the document.
  return differingDocuments(first, second, ({ text }) => text).map(([a, b]) => ({
    title: titleOf(a),
    source: a.source,
    fields: b === undefined ? [] : fieldsThatDiffer(a.objects[0]?.value, b.objects[0]?.value),
  }));
}

/** Counts the fields that still change. An object counts at least once, even if no field can be named. */
function countFields(changing: readonly ChangingObject[]): number {
  return changing.reduce((sum, { fields }) => sum + Math.max(fields.length, 1), 0);
}

function describeObjects(changing: readonly ChangingObject[]): string {
  return abbreviatedList([...new Set(changing.map(describePlace))], 3).join(", ");
}

function describeValues(guess: Guess): string {
  const texts = guess.map(({ path, kind, value }) => {
    const wordsByKind = {
      secret: '"{{secret.NAME}}"',
      name: "the name of an existing Secret",
      choice: value,
    };
    return `${path} to ${String(wordsByKind[kind])}`;
  });
  return texts.join(" and ");
}
