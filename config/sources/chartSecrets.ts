// Reads and checks the secret `chartSecrets`, whose entries fill the placeholders `{{secret.NAME}}` in the values of Helm charts.
import type { Problem } from "../common/problem";
import { setSecretCommand } from "../common/setSecret";
import { mapStrings } from "../common/tree";
import type { ChartEntry } from "../facts/charts";
import { placeholderNamesIn, withSecrets } from "../facts/staticPods";
import { namedTextsIn } from "./namedTexts";

/** The secret values of charts, by name. */
export type ChartSecrets = Readonly<Record<string, string>>;

/**
 * The text that fills a chart's placeholders when the real secrets must not appear, as in a preview. To suit most charts, it needs no
 * quotes in YAML, is valid base64, and is as long as an AES-256 key.
 */
export const standIn = "SecretOfTheStackThatIsNotShown00";

/** Parses the decrypted JSON of `chartSecrets`. If it is missing or invalid, there are no values: `chartSecretsProblems` reports that. */
export function parseChartSecrets(text: string | undefined): ChartSecrets {
  return namedTextsIn(text) ?? {};
}

/** The names of the secrets that a chart's values use, each once. */
export function secretNamesIn(values: unknown): string[] {
  return [...new Set(placeholderNamesIn(JSON.stringify(values ?? {}), "secret"))];
}

/** Returns a copy of a chart's values in which these secrets fill their placeholders. */
export function valuesWith(values: unknown, secrets: ChartSecrets): unknown {
  return mapStrings(values, (text) => withSecrets(text, secrets));
}

/**
 * Reports an invalid `chartSecrets`, and each placeholder in a chart for which it has no entry. No message contains a secret's value.
 *
 * @param text the decrypted JSON of `chartSecrets`; `undefined` if the stack has no such secret.
 */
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
