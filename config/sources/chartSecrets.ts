// Reads and checks the secret `chartSecrets`, whose entries fill the placeholders `{{secret.NAME}}` in the values of Helm charts.
import type { Problem } from "../common/problem";
import { setSecretCommand } from "../common/setSecret";
import { isTree } from "../common/tree";
import type { ChartEntry } from "../facts/charts";
import { placeholderNamesIn, withSecrets } from "../facts/staticPods";
import { namedTextsIn } from "./namedTexts";

/** The secret values of charts, by name. */
export type ChartSecrets = Readonly<Record<string, string>>;

/** What a chart gets in place of a secret, for previews. It needs no quotes in YAML, is valid base64, and is as long as an AES-256 key. */
export const standIn = "SecretOfTheStackThatIsNotShown00";

/** Reads the secret `chartSecrets`. Without it, or if it is invalid, there are no values. */
export function parseChartSecrets(text: string | undefined): ChartSecrets {
  return namedTextsIn(text) ?? {};
}

/** The names of the secrets that a chart's values use, each once. */
export function secretNamesIn(values: unknown): string[] {
  return [...new Set(placeholderNamesIn(JSON.stringify(values ?? {}), "secret"))];
}

/** Returns a copy of a chart's values in which these secrets fill their placeholders. */
export function valuesWith(values: unknown, secrets: ChartSecrets): unknown {
  if (typeof values === "string") return withSecrets(values, secrets);
  if (Array.isArray(values)) return values.map((item) => valuesWith(item, secrets));
  if (!isTree(values)) return values;
  return Object.fromEntries(
    Object.entries(values).map(([key, item]) => [key, valuesWith(item, secrets)]),
  );
}

/** Reports the secrets that charts name and the stack lacks. No message contains a value. */
export function chartSecretsProblems(
  charts: readonly ChartEntry[],
  text: string | undefined,
): Problem[] {
  const setCommand = (name: string): string => setSecretCommand(`chartSecrets ${name}`);
  const secrets = namedTextsIn(text);
  if (secrets === undefined) {
    const message = `must have a text for each name; remove it, and add each value with ${setCommand("NAME")}`;
    return [{ path: "chartSecrets", message }];
  }
  return charts.flatMap(({ path, chart }) =>
    secretNamesIn(chart.values)
      .filter((name) => !Object.hasOwn(secrets, name))
      .map((name) => ({
        path: `${path}.values`,
        message: `there is no secret for {{secret.${name}}}; add it with ${setCommand(name)}`,
      })),
  );
}
