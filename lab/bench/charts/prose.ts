import { Dice } from "../../../tests/e2e/support/operator/dice";

const syllables = "con ta in er se lec tor re sour ce po li cy na me spa vo lu ti on de fa".split(
  " ",
);

const wordDice = new Dice("words");
const words: readonly string[] = Array.from({ length: 2000 }, () =>
  Array.from({ length: wordDice.between(1, 3) }, () => wordDice.pick(syllables)).join(""),
);

/** A word of an invented language. As in a real language, a few words are common and most are rare. */
export function word(dice: Dice): string {
  const rank = Math.floor(words.length ** (dice.between(0, 9999) / 10000));
  return words[rank] ?? "";
}

/** A name of two words, such as `selecTorre`. YAML never takes such a name for a boolean. */
export function fieldName(dice: Dice): string {
  return word(dice) + word(dice).replace(/^./, (first) => first.toUpperCase());
}

/** A sentence that fits into one line. */
export function sentence(dice: Dice): string {
  return `${Array.from({ length: dice.between(6, 16) }, () => word(dice)).join(" ")}.`;
}
