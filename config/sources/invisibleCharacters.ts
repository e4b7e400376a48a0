// Helps messages to show invisible characters in a stack file. Text that is copied from a web page, a chat or a PDF often has characters
// that look like a space, or like nothing, and YAML takes them for letters.

/** Spaces other than the ordinary one, and characters without a shape. */
const invisible = /(?! )[\p{Z}\p{Cf}\p{Default_Ignorable_Code_Point}\u0085]/gu;

function codeOf(character: string): string {
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0")}`;
}

/** Names the first invisible character of a text, such as `a no-break space (U+00A0)`; `undefined` if the text has none. */
export function invisibleIn(text: string): string | undefined {
  const [found] = text.match(invisible) ?? [];
  if (found === undefined) return undefined;
  // Unicode's category Zs has the spaces, and these three of them do not break a line.
  const space = /[\u00A0\u2007\u202F]/.test(found) ? "a no-break space" : "an unusual space";
  return `${/\p{Zs}/u.test(found) ? space : "an invisible character"} (${codeOf(found)})`;
}

/** A text for a message, with each invisible character written as its code, such as `<U+00A0>`. */
export function madeVisible(text: string): string {
  return text.replace(invisible, (character) => `<${codeOf(character)}>`);
}

/** A text without its invisible characters. */
export function withoutInvisible(text: string): string {
  return text.replace(invisible, "");
}

/** The advice in a message about an invisible character. */
export const retype = "delete that character, or type an ordinary space in its place";
