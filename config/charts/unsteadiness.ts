// Refuses a chart that renders differently each time, and finds the values that cure it by rendering the chart with them.
import { withValue } from "../common/tree";
import { standIn } from "../sources/chartSecrets";
import { usesWord } from "./actions";
import { candidatesOf, type Setting } from "./candidates";
import { templatesOf, withRunningHooks, type Subject } from "./chartCopy";
import { differing, fieldsThatDiffer, firstOf, placeOf, type Change } from "./differences";
import { titleOf, type Rendering } from "./documents";
import { template } from "./template";

/** Their dates always differ, so a chart that writes only the day or the hour is found, too. */
export const [firstZone, secondZone] = ["Etc/GMT+12", "Etc/GMT-14"];

/** Each trial renders the chart twice. After a success, three more look for alternatives. */
const maxTrials = 24;

type ChangingObject = Omit<Change, "verb">;

/** Two renderings within one second would agree on a timestamp. Only a chart that can read the clock needs the wait. */
export function awaitNextSecond(subject: Subject): void {
  const clock = /(?<![\w$.])(now|ago|date\w*|htmlDate\w*|durationRound)\b/;
  if (!usesWord(templatesOf(subject), clock)) return;
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1001 - (Date.now() % 1000));
}

/**
 * The refusal of a chart whose renderings differ: the objects, their fields, and the values to set. It quotes no value of a field.
 *
 * @returns `undefined` if they are the same.
 */
export function unsteadiness(
  first: Rendering,
  second: Rendering,
  subject: Subject,
): string | undefined {
  const changing = changingBetween(first, second);
  if (changing.length === 0) return undefined;
  return `renders differently each time, so every run would change ${describeObjects(changing)}; ${adviceFor(changing, subject)}`;
}

/** Keeps each guess that leaves fewer fields changing, until none is left. */
function adviceFor(changing: readonly ChangingObject[], subject: Subject): string {
  const guess = candidatesOf(subject);
  const guessesFor = (some: readonly ChangingObject[]): Setting[][] =>
    guess(some.map((one) => one.source));
  const tried = new Set<string>();
  let [cure, left]: [Setting[], readonly ChangingObject[]] = [[], changing];
  let guesses = guessesFor(left);
  while (left.length > 0 && tried.size < maxTrials) {
    const isNew = ({ path }: Setting): boolean => !cure.some((one) => one.path === path);
    const next = guesses
      .map((set) => set.filter(isNew))
      .find((set) => set.length > 0 && !tried.has(describeValues(set)));
    if (next === undefined) break;
    tried.add(describeValues(next));
    const after = changingWith([...cure, ...next], subject);
    if (after === undefined || countFields(after) >= countFields(left)) continue;
    [cure, left, guesses] = [[...cure, ...next], after, guessesFor(after)];
  }
  if (left.length > 0) {
    const helps =
      cure.length > 0 ? `set ${describeValues(cure)}, which leaves ${describeObjects(left)}; ` : "";
    return `${helps}no value was found that stops this: look for one in \`helm show values\`, such as a password or an existing Secret, or install the chart with Helm itself`;
  }
  // An existing Secret, or another of the chart's ways to a certificate, may suit the user better.
  const others = guessesFor(changing)
    .filter(([one]) => one?.kind === "name" || typeof one?.value === "string")
    .filter((set) => !tried.has(describeValues(set)))
    .slice(0, 3)
    .filter((set) => changingWith(set, subject)?.length === 0);
  return `it renders the same each time if you set ${[cure, ...others].map(describeValues).join(", or else ")}`;
}

/** @returns what still changes with these values, or `undefined` if the chart does not accept them. */
function changingWith(
  settings: readonly Setting[],
  subject: Subject,
): ChangingObject[] | undefined {
  const { helm, entry, archive, call } = subject;
  const values = settings.reduce(
    (merged, { path, kind, value }) =>
      withValue(
        merged,
        path.split("."),
        { secret: standIn, name: "existing", choice: value }[kind],
      ),
    call.values,
  );
  const skipsSchema = call.skipsSchema === true || settings.some(({ kind }) => kind === "secret");
  const render = (zone: string): Rendering | string =>
    template(helm, entry, archive, { ...call, values, skipsSchema, zone });
  const first = render(firstZone);
  if (typeof first === "string" || first.objects.length === 0) return undefined;
  const documents = Object.values(first).flat();
  // A name must not depend on a secret.
  if (
    documents.some((document) => document.faults.length > 0 || titleOf(document).includes(standIn))
  ) {
    return undefined;
  }
  awaitNextSecond(subject);
  const second = render(secondZone);
  if (typeof second === "string") return undefined;
  return changingBetween(withRunningHooks(first, entry), withRunningHooks(second, entry));
}

function changingBetween(first: Rendering, second: Rendering): ChangingObject[] {
  return differing(first, second, ({ text }) => text).map(([a, b]) => ({
    title: titleOf(a),
    source: a.source,
    fields: b === undefined ? [] : fieldsThatDiffer(a.objects[0]?.value, b.objects[0]?.value),
  }));
}

function countFields(changing: readonly ChangingObject[]): number {
  return changing.reduce((sum, { fields }) => sum + Math.max(fields.length, 1), 0);
}

function describeObjects(changing: readonly ChangingObject[]): string {
  return firstOf([...new Set(changing.map(placeOf))], 3).join(", ");
}

function describeValues(settings: readonly Setting[]): string {
  const texts = settings.map(({ path, kind, value }) => {
    const wordsByKind = {
      secret: '"{{secret.NAME}}"',
      name: "the name of an existing Secret",
      choice: value,
    };
    return `${path} to ${String(wordsByKind[kind])}`;
  });
  return texts.join(" and ");
}
