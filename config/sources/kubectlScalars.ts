// Makes js-yaml read booleans and numbers as kubectl does: `yes` is true, and `0400` is 256. kubectl reads YAML 1.1 with the library
// go-yaml v2, whose resolve.go decides what a value without quotes means.
import { Type } from "js-yaml";

const yes = /^(y|Y|yes|Yes|YES|on|On|ON|true|True|TRUE)$/;
const no = /^(n|N|no|No|NO|off|Off|OFF|false|False|FALSE)$/;

/**
 * Returns js-yaml's types for kubectl's booleans and numbers, which replace the types of YAML 1.2.
 *
 * @param onAmbiguous is called for each value that YAML 1.2 may read differently.
 */
export function kubectlScalars(onAmbiguous: () => void): Type[] {
  const typeOf = (name: string, read: (text: string) => unknown): Type =>
    new Type(`tag:yaml.org,2002:${name}`, {
      kind: "scalar",
      resolve: (text: string | null) => text !== null && read(text) !== undefined,
      construct: (text: string) => {
        // A value that prints as it was written, such as `true` or `12`, means the same in both versions of YAML.
        if (String(read(text)) !== text) onAmbiguous();
        return read(text);
      },
    });
  return [typeOf("bool", booleanOf), typeOf("int", numberOf)];
}

function booleanOf(text: string): boolean | undefined {
  if (yes.test(text)) return true;
  return no.test(text) ? false : undefined;
}

/** Reads a decimal, hexadecimal, octal or binary number, which may have a sign and underscores; `undefined` for any other text. */
function numberOf(text: string): number | undefined {
  if (!/^[-+.\d]/.test(text)) return undefined;
  const digits = text.replaceAll("_", "").replace(/^[-+]/, "");
  if (!/^(0x[\da-f]+|0o[0-7]+|0b[01]+|(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?)$/i.test(digits))
    return undefined;
  // In YAML 1.1, a leading zero makes a number octal.
  const magnitude = Number(digits.replace(/^0(?=[0-7]+$)/, "0o"));
  if (!Number.isFinite(magnitude)) return undefined;
  // `0 - magnitude` gives 0 for `-0`, where `-magnitude` would give JavaScript's negative zero.
  return text.startsWith("-") ? 0 - magnitude : magnitude;
}
