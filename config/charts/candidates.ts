// Guesses from a template's text which values keep it from generating something. Only a rendering tells whether a guess is right.
import { asTree, isTree, valueAt } from "../common/tree";
import { actionsIn, tokensOf } from "./actions";
import type { Subject } from "./chartCopy";
import { originOf, yamlIn, type ChartFolder } from "./subcharts";
import { valuesFileOf } from "./template";

/** A value to try. */
export interface Setting {
  /** With dots, from the top of `values`. */
  readonly path: string;
  /** A secret value, the name of an existing Secret, or one of the chart's own choices. */
  readonly kind: "secret" | "name" | "choice";
  /** Only for a choice. */
  readonly value?: string | boolean;
}

/** Helm's functions whose result differs each time. */
const generators =
  /^(rand[A-Z]\w*|uuidv4|now|shuffle|htpasswd|bcrypt|encryptAES|gen(CA|PrivateKey|SelfSignedCert|SignedCert)\w*)$/;

/** How charts usually call their values. A switch such as `auth.enabled` is left out: it would remove the protection with the password. */
const usualNames = {
  secret: /(pass\w*|secret|key|token|cert\w*|crt|pem|cookie|salt|\bca\w*)$/i,
  name: /(existing\w*secret|secret\.?name|existing\w*\.name)$/i,
  choice: /(method|type|source|provider)$/i,
  switch: /(\bauto\w*(?<!scaling)|generate\w*)(\.enabled)?$|(secret|cert\w*)\.create$/i,
};

/** A value that a template reads, and how many actions lie between it and the next one that generates something. */
type Mention = readonly [path: string, distance: number];

/** @returns for the sources of some templates, the sets of values to try, the likeliest first. */
export function candidatesOf(subject: Subject): (sources: readonly string[]) => Setting[][] {
  const { files } = subject.archive;
  const actions = new Map(
    [...files]
      .filter(([path]) => /(^|\/)templates\//.test(path))
      .map(([path, text]) => [path, actionsIn(text).map(tokensOf)]),
  );
  const helpers = helpersIn([...actions.values()]);
  const usersValues = [subject.call.values, yamlIn(valuesFileOf(subject.entry))];
  const comparisons = [...actions.values()].flat().map((tokens) => tokens.join(""));

  const settingsOf = (source: string): (readonly [Setting, number])[] => {
    const { file, charts } = originOf(source, files);
    const { keys } = charts.at(-1) as ChartFolder;
    const defaults = charts.map((chart) => yamlIn(files.get(`${chart.folder}values.yaml`)));
    const knownPaths = leafPathsIn(defaults.at(-1));
    return mentionsIn(actions.get(file) ?? [], helpers, knownPaths).flatMap(
      ([ownPath, distance]) => {
        const isGlobal = ownPath.startsWith("global.");
        const pathFrom = (depth: number): string =>
          [...(isGlobal ? [] : keys.slice(depth)), ownPath].join(".");
        const present = [
          ...usersValues.map((values) => valueAt(values, pathFrom(0))),
          ...defaults.map((values, depth) => valueAt(values, pathFrom(depth))),
        ].find((value) => value !== undefined);
        return guessesFor(ownPath, present, distance, comparisons).map(
          (guess) => [{ ...guess, path: pathFrom(0) }, distance + Number(isGlobal) / 2] as const,
        );
      },
    );
  };

  return (sources) => {
    const ranked = [...new Set(sources)].flatMap(settingsOf).sort(([, a], [, b]) => a - b);
    const once = (some: typeof ranked, kind: Setting["kind"]): Setting[] =>
      [...new Map(some.map(([one]) => [JSON.stringify(one), one])).values()].filter(
        (one) => one.kind === kind,
      );
    const secrets = once(ranked, "secret");
    const parentOf = ({ path }: Setting): string => path.replace(/[^.]*$/, "");
    // A certificate only counts with its key, and one field may have several passwords.
    const sets = [
      ...secrets.map((one) => secrets.filter((other) => parentOf(other) === parentOf(one))),
      once(
        ranked.filter(([, distance]) => distance === 0),
        "secret",
      ),
    ].filter((set) => set.length > 1);
    const alone = (some: readonly Setting[]): Setting[][] => some.map((one) => [one]);
    const choices = once(ranked, "choice");
    return [
      ...alone(secrets.slice(0, 8)),
      ...sets,
      ...alone(once(ranked, "name")),
      ...alone(choices.filter(({ value }) => value !== false)),
      ...alone(choices.filter(({ value }) => value === false)),
      ...alone(secrets.slice(8)),
    ];
  };
}

function guessesFor(
  path: string,
  present: unknown,
  distance: number,
  actions: readonly string[],
): Omit<Setting, "path">[] {
  if (present === true)
    return usualNames.switch.test(path) ? [{ kind: "choice", value: false }] : [];
  if (present === undefined || present === null || present === "") {
    if (usualNames.name.test(path)) return [{ kind: "name" }];
    return distance === 0 || usualNames.secret.test(path) ? [{ kind: "secret" }] : [];
  }
  if (typeof present !== "string" || !usualNames.choice.test(path)) return [];
  const compared = new RegExp(`\\.Values\\.${path.replace(/\W/g, "\\$&")} +"([\\w-]+)"`, "g");
  return actions
    .flatMap((action) => [...action.matchAll(compared)].map(([, value = ""]) => value))
    .filter((value) => value !== present && value !== "none")
    .map((value) => ({ kind: "choice", value }));
}

type Actions = readonly (readonly string[])[];

/** The actions of each `define`, by its name in quotes. They end at the next `define`, which is near enough for a guess. */
function helpersIn(templates: readonly Actions[]): Map<string, Actions> {
  const helpers = new Map<string, Actions>();
  for (const actions of templates) {
    let helperActions: (readonly string[])[] = [];
    for (const tokens of actions) {
      if (tokens[0] === "define") helpers.set(tokens.at(-1) ?? "", (helperActions = []));
      else helperActions.push(tokens);
    }
  }
  return helpers;
}

/** Follows the helpers. An action that includes a helper which generates something counts as generating, too. */
function mentionsIn(
  template: Actions,
  helpers: ReadonlyMap<string, Actions>,
  knownPaths: readonly string[],
): Mention[] {
  const withHelpers = (actions: Actions): Actions[] => {
    const bodies = new Set([actions]);
    for (const body of bodies)
      for (const word of body.flat()) bodies.add(helpers.get(word) ?? actions);
    return [...bodies];
  };
  const generates = (actions: Actions): boolean =>
    withHelpers(actions).some((body) => body.flat().some((word) => generators.test(word)));
  return withHelpers(template)
    .filter(generates)
    .flatMap((actions) => {
      const generatorIndexes = actions.flatMap((tokens, index) =>
        generates([tokens]) ? index : [],
      );
      return actions.flatMap((tokens, index) => {
        const distance = Math.min(
          ...generatorIndexes.map((generatorIndex) => Math.abs(generatorIndex - index)),
        );
        // A condition is often a helper of its own.
        const words = tokens[0] === "if" && distance > 0 ? withHelpers([tokens]).flat(2) : tokens;
        return words
          .flatMap((word) => valuePathsOf(word, knownPaths))
          .map((path): Mention => [path, distance]);
      });
    });
}

/** A word names a value in full, in quotes as Bitnami's helpers want it, or by its end, as inside of `with`. */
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
