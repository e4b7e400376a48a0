// Finds the actions of Go's templates, the parts between `{{` and `}}`. A word in a comment or in plain text is in no action.

/** A text in quotes. An escaped quote begins none, so an action can also be read inside of a quoted value of YAML. */
const quoted = /\\.|"(?:\\.|[^"\\\n])*"|`[^`]*`/.source;
const comment = /\{\{(?:-\s)?\/\*[^]*?\*\/(?:\s-)?\}\}/.source;
const actionPattern = new RegExp(
  `${comment}|(\\{\\{(?:-\\s)?)((?:${quoted}|[^\\\\"\`])*?)((?:\\s-)?\\}\\})`,
  "g",
);
const tokenPattern = new RegExp(`${quoted}|[\\w$.]+|[^]`, "g");

/** The texts of a template's actions, without their braces. */
export function actionsIn(template: string): string[] {
  return [...template.matchAll(actionPattern)].flatMap(([, , text]) => text?.trim() ?? []);
}

/** An action's words, quoted texts and other characters. A word has its dots and its `$`, such as `$.Values.a`. */
export function tokensOf(text: string): string[] {
  return text.match(tokenPattern) ?? [];
}

/** Whether an action of one of the templates has a word that matches. */
export function usesWord(templates: Iterable<string>, word: RegExp): boolean {
  const isWord = (token_: string): boolean => /^[\w$.]/.test(token_) && word.test(token_);
  return [...templates].some(
    (text) =>
      word.test(text) && actionsIn(text).some((actionText) => tokensOf(actionText).some(isWord)),
  );
}

/** A copy of a template with another text in each action, except in those that only write into a comment of YAML. */
export function withActions(template: string, rewrite: (text: string) => string): string {
  const rewriteMatch = (
    wholeAction: string,
    open: string,
    text: string | undefined,
    close: string,
    at: number,
  ): string => {
    if (text === undefined) return wholeAction;
    const isInComment = /^\s*#/.test(template.slice(template.lastIndexOf("\n", at) + 1, at));
    const onlyWrites = !/^\s*(if|else|with|range|template)\b|=|\b(set|n?indent)\b/.test(text);
    return isInComment && onlyWrites ? wholeAction : open + rewrite(text) + close;
  };
  return template.replace(actionPattern, rewriteMatch);
}
