// Finds and rewrites the "actions" in a Helm chart's templates, which is Go's word for the parts between `{{` and `}}`. The checks of a
// chart use this to see whether it really calls a function such as `lookup`, or only has the word in a comment or in plain text. They
// also rewrite such calls in a copy of the chart, for example to send `lookup` to a stub.

/**
 * Matches an escaped character, a text in double quotes, or a text in backticks. The first alternative keeps `\"` from beginning a text.
 * That is needed for an action inside a quoted YAML value, where all quotes are escaped.
 */
const quoted = /\\.|"(?:\\.|[^"\\\n])*"|`[^`]*`/.source;
// A template's comment is written `{{/* ... */}}`. As in any action, `{{- ` and ` -}}` may stand for the braces.
const comment = /\{\{(?:-\s)?\/\*[^]*?\*\/(?:\s-)?\}\}/.source;
// This matches a comment or an action. An action fills three capture groups: its opening braces, its text, and its closing braces.
// A comment fills none. A `}}` inside quotes does not end the action.
const actionPattern = new RegExp(
  `${comment}|(\\{\\{(?:-\\s)?)((?:${quoted}|[^\\\\"\`])*?)((?:\\s-)?\\}\\})`,
  "g",
);
// This matches a quoted text, a word, or else one character. `[^]` is any character, including a line break.
const tokenPattern = new RegExp(`${quoted}|[\\w$.]+|[^]`, "g");

/** The texts of a template's actions, without their braces. */
function actionsIn(template: string): string[] {
  return [...template.matchAll(actionPattern)].flatMap(([, , text]) => text?.trim() ?? []);
}

/** Splits an action into words, quoted texts and single characters. A word includes its dots and its `$`, such as `$.Values.a`. */
export function tokensOf(text: string): string[] {
  return text.match(tokenPattern) ?? [];
}

/** Whether `word` matches a word in any action of these templates. */
export function usesWord(templates: Iterable<string>, word: RegExp): boolean {
  // A quoted text does not count as a word. The test of the whole template, below, only saves parsing a template that cannot match.
  const isMatchingWord = (token: string): boolean => /^[\w$.]/.test(token) && word.test(token);
  return [...templates].some(
    (text) =>
      word.test(text) &&
      actionsIn(text).some((actionText) => tokensOf(actionText).some(isMatchingWord)),
  );
}

/** Returns the template with each action's text rewritten. An action that only prints into a YAML comment stays as it is. */
export function withActions(template: string, rewrite: (text: string) => string): string {
  const rewriteMatch = (
    wholeAction: string,
    open: string,
    text: string | undefined,
    close: string,
    at: number,
  ): string => {
    // The match is a template's comment, which fills no capture group.
    if (text === undefined) return wholeAction;
    const lineBeforeAction = template.slice(template.lastIndexOf("\n", at) + 1, at);
    const isInYamlComment = /^\s*#/.test(lineBeforeAction);
    // Even after a `#`, an action matters if it steers the template, assigns something, or may print further lines.
    const actsBeyondLine = /^\s*(if|else|with|range|template)\b|=|\b(set|n?indent)\b/.test(text);
    return isInYamlComment && !actsBeyondLine ? wholeAction : open + rewrite(text) + close;
  };
  return template.replace(actionPattern, rewriteMatch);
}
