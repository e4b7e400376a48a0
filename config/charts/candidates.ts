// A chart that generates a password or a certificate renders differently each time, and is refused. This file guesses from the templates
// which values would stop that, such as `auth.password` beside a call of `randAlphaNum`. The closer a value is to such a call, the better
// its rank. nondeterminism.ts then tests the guesses by rendering the chart with them.
import { asTree, isTree, valueAt } from "../common/tree";
import { actionsIn, tokensOf } from "./actions";
import type { ChartWithValues } from "./chartCopy";
import { templateOriginOf, yamlIn, type ChartDirectory } from "./subcharts";
import { valuesFileOf } from "./template";

/** A chart's value that may stop the chart from generating something. */
export interface ValueGuess {
  /** The value's path from the top of `values`, such as `auth.password`. */
  readonly path: string;
  /** What to set there: a secret value, the name of an existing Secret, or one of the chart's own choices. */
  readonly kind: "secret" | "name" | "choice";
  /** The value of a choice. The other kinds have none. */
  readonly value?: string | boolean;
}

/** Helm's functions whose result differs each time. */
const generatorName =
  /^(rand[A-Z]\w*|uuidv4|now|shuffle|htpasswd|bcrypt|encryptAES|gen(CA|PrivateKey|SelfSignedCert|SignedCert)\w*)$/;

/** How charts usually name their values. `switch` does not match `auth.enabled`: turning that off would remove the protection, too. */
const usualNames = {
  secret: /(pass\w*|secret|key|token|cert\w*|crt|pem|cookie|salt|\bca\w*)$/i,
  name: /(existing\w*secret|secret\.?name|existing\w*\.name)$/i,
  choice: /(method|type|source|provider)$/i,
  switch: /(\bauto\w*(?<!scaling)|generate\w*)(\.enabled)?$|(secret|cert\w*)\.create$/i,
};

/** A value that a template reads, and its distance, counted in `{{ }}` actions, from the nearest action that generates something. */
type Mention = readonly [path: string, distance: number];

/** Parses a chart once. The returned function takes the paths of templates, and gives the sets of values to try, the likeliest first. */
export function candidatesOf(
  subject: ChartWithValues,
): (sources: readonly string[]) => ValueGuess[][] {
  const { files } = subject.archive;
  const actionsByFile = new Map(
    [...files]
      .filter(([path]) => /(^|\/)templates\//.test(path))
      .map(([path, text]) => [path, actionsIn(text).map(tokensOf)]),
  );
  const helpers = helpersIn([...actionsByFile.values()]);
  const usersValues = [subject.call.values, yamlIn(valuesFileOf(subject.entry))];
  const actionTexts = [...actionsByFile.values()].flat().map((tokens) => tokens.join(""));

  const guessesOfTemplate = (source: string): RankedGuess[] => {
    // `charts` leads from the top chart (depth 0) down to the subchart that has the template.
    const { file, charts } = templateOriginOf(source, files);
    const subchartKeys = (charts.at(-1) as ChartDirectory).keys;
    const defaults = charts.map((chart) => yamlIn(files.get(`${chart.folder}values.yaml`)));
    const knownPaths = leafPathsIn(defaults.at(-1));
    const mentions = mentionsIn(actionsByFile.get(file) ?? [], helpers, knownPaths);
    return mentions.flatMap(([pathInSubchart, distance]) => {
      // What the subchart `db` calls `auth.password` is `db.auth.password` at depth 0. A global value has the same path at each depth.
      const isGlobal = pathInSubchart.startsWith("global.");
      const pathAtDepth = (depth: number): string =>
        isGlobal ? pathInSubchart : [...subchartKeys.slice(depth), pathInSubchart].join(".");
      // The user's values win over the top chart's defaults, and those over a subchart's.
      const valuesByPrecedence = [
        ...usersValues.map((values) => valueAt(values, pathAtDepth(0))),
        ...defaults.map((values, depth) => valueAt(values, pathAtDepth(depth))),
      ];
      const currentValue = valuesByPrecedence.find((value) => value !== undefined);
      const rank = isGlobal ? distance + 0.5 : distance;
      return guessesFor(pathInSubchart, currentValue, distance, actionTexts).map((guess) => ({
        guess: { ...guess, path: pathAtDepth(0) },
        rank,
      }));
    });
  };

  return (sources) => setsToTry([...new Set(sources)].flatMap(guessesOfTemplate));
}

/** A guess, and its value's distance from a generating action. At the same distance, a global value ranks after a chart's own value. */
interface RankedGuess {
  readonly guess: ValueGuess;
  readonly rank: number;
}

/**
 * Orders the guesses, and combines them into the sets that are each tried in one rendering. The number of trials is limited, so only the
 * eight likeliest secrets come first, and the others come last. Turning a switch off is tried after the chart's other choices.
 */
function setsToTry(guesses: readonly RankedGuess[]): ValueGuess[][] {
  const ranked = guesses.toSorted((a, b) => a.rank - b.rank);
  const secrets = uniqueOfKind(ranked, "secret");
  const choices = uniqueOfKind(ranked, "choice");
  // Some values only help together: a certificate needs its key, and one field may contain several passwords.
  const parentOf = ({ path }: ValueGuess): string => path.replace(/[^.]*$/, "");
  const siblingSets = secrets.map((secret) =>
    secrets.filter((other) => parentOf(other) === parentOf(secret)),
  );
  const inGeneratingActions = ranked.filter(({ rank }) => rank === 0);
  const secretsTogether = [...siblingSets, uniqueOfKind(inGeneratingActions, "secret")];
  const turnsSwitchOff = ({ value }: ValueGuess): boolean => value === false;
  const eachAlone = (some: readonly ValueGuess[]): ValueGuess[][] => some.map((guess) => [guess]);
  return [
    ...eachAlone(secrets.slice(0, 8)),
    ...secretsTogether.filter((set) => set.length > 1),
    ...eachAlone(uniqueOfKind(ranked, "name")),
    ...eachAlone(choices.filter((choice) => !turnsSwitchOff(choice))),
    ...eachAlone(choices.filter(turnsSwitchOff)),
    ...eachAlone(secrets.slice(8)),
  ];
}

function uniqueOfKind(ranked: readonly RankedGuess[], kind: ValueGuess["kind"]): ValueGuess[] {
  const unique = new Map(ranked.map(({ guess }) => [JSON.stringify(guess), guess]));
  return [...unique.values()].filter((guess) => guess.kind === kind);
}

/** What to try for a value, given its present setting: turn a switch off, fill an empty value, or pick another choice. */
function guessesFor(
  path: string,
  currentValue: unknown,
  distance: number,
  actionTexts: readonly string[],
): Omit<ValueGuess, "path">[] {
  if (currentValue === true)
    return usualNames.switch.test(path) ? [{ kind: "choice", value: false }] : [];
  if (currentValue === undefined || currentValue === null || currentValue === "") {
    if (usualNames.name.test(path)) return [{ kind: "name" }];
    // An empty value is worth filling if its name suggests a secret, or if it is in the very action that generates something.
    return distance === 0 || usualNames.secret.test(path) ? [{ kind: "secret" }] : [];
  }
  if (typeof currentValue !== "string" || !usualNames.choice.test(path)) return [];
  // The other choices are the texts with which the templates compare the value, as in `eq .Values.tls.method "cronJob"`.
  const compared = new RegExp(`\\.Values\\.${path.replace(/\W/g, "\\$&")} +"([\\w-]+)"`, "g");
  return actionTexts
    .flatMap((action) => [...action.matchAll(compared)].map(([, value = ""]) => value))
    .filter((value) => value !== currentValue && value !== "none")
    .map((value) => ({ kind: "choice", value }));
}

/** The actions of a template or a helper, each as its tokens. */
type Actions = readonly (readonly string[])[];

/** The actions of each helper (`define`), by its quoted name. A helper is taken to end at the next `define`, which will do for a guess. */
function helpersIn(templates: readonly Actions[]): Map<string, Actions> {
  const helpers = new Map<string, Actions>();
  for (const actions of templates) {
    let helperActions: (readonly string[])[] = [];
    for (const tokens of actions) {
      if (tokens[0] === "define") {
        helperActions = [];
        helpers.set(tokens.at(-1) ?? "", helperActions);
      } else {
        helperActions.push(tokens);
      }
    }
  }
  return helpers;
}

/** Returns these actions, and the actions of every helper that they include, directly or not. */
function withHelpers(actions: Actions, helpers: ReadonlyMap<string, Actions>): Actions[] {
  const bodies = new Set([actions]);
  // A loop over a Set also visits what is added meanwhile.
  for (const body of bodies) {
    for (const word of body.flat()) {
      const helper = helpers.get(word);
      if (helper !== undefined) bodies.add(helper);
    }
  }
  return [...bodies];
}

/** The values that a template and its helpers read. Distances are counted within one template or helper. */
function mentionsIn(
  template: Actions,
  helpers: ReadonlyMap<string, Actions>,
  knownPaths: readonly string[],
): Mention[] {
  const wordsReachedBy = (action: readonly string[]): string[] =>
    withHelpers([action], helpers).flat(2);
  const generates = (action: readonly string[]): boolean =>
    wordsReachedBy(action).some((word) => generatorName.test(word));

  return withHelpers(template, helpers).flatMap((body) => {
    const generatorIndexes = body.flatMap((action, index) => (generates(action) ? index : []));
    if (generatorIndexes.length === 0) return [];
    return body.flatMap((action, index) => {
      const distance = Math.min(
        ...generatorIndexes.map((generatorIndex) => Math.abs(generatorIndex - index)),
      );
      // An `if` often asks a helper, as in `if include "createSecret" .`, so the values that this helper reads count for the `if`.
      const words = action[0] === "if" && distance > 0 ? wordsReachedBy(action) : action;
      return words
        .flatMap((word) => valuePathsOf(word, knownPaths))
        .map((path): Mention => [path, distance]);
    });
  });
}

/**
 * The values that a word may name. `auth.password` can be written in full (`.Values.auth.password`), in quotes as in Bitnami's helpers
 * (`"auth.password"`), or by its end as inside `with` (`.password`, `$auth.password`). The last two are looked up in `knownPaths`.
 */
function valuePathsOf(word: string, knownPaths: readonly string[]): string[] {
  const [, full] = /^[\w$.]*\.Values\.([\w.]+)$/.exec(word) ?? [];
  if (full !== undefined) return [full];
  const [, end] = /^(?:\$\w*)?(\.[a-z][\w.]*)$/.exec(word) ?? [];
  return knownPaths.filter(
    (path) => word === `"${path}"` || (end !== undefined && path.endsWith(end)),
  );
}

function leafPathsIn(values: unknown): string[] {
  return Object.entries(asTree(values)).flatMap(([key, value]) =>
    isTree(value) ? leafPathsIn(value).map((path) => `${key}.${path}`) : key,
  );
}
