// Finds the jump host in the user's options of ssh, so that a new stack file can name it. Pulumi can only use a single jump host.
import { targetIn, type Target } from "./target";
import { wordsOf } from "./words";

/** The options with which ssh gets to a host through another host. */
interface Proxy {
  readonly proxyJump?: string | undefined;
  readonly proxyCommand?: string | undefined;
}

/** The name of an option whose value is anything but a single jump host. */
type UnsupportedOption = "ProxyJump" | "ProxyCommand";

/**
 * Returns the jump host that the options name: `jump` for both `ProxyJump jump` and `ProxyCommand ssh -W %h:%p jump`.
 *
 * @returns the jump host's name, user and port; or the option's name, such as "ProxyJump", if its value is not a single jump host; or
 *   `undefined` if neither option is set.
 */
export function jumpIn({ proxyJump, proxyCommand }: Proxy): Target | UnsupportedOption | undefined {
  // The options may come from `ssh -G`, which prints an address in brackets, as in `[192.168.1.2]`.
  if (proxyJump !== undefined) return targetIn(proxyJump.replace(/[[\]]/g, "")) ?? "ProxyJump";
  if (proxyCommand === undefined) return undefined;
  const [program = "", ...args] = wordsOf(proxyCommand) ?? [];
  const { options, operands } = sshOptionsOf(args);
  const target = targetIn(operands[0] ?? "");
  // The port comes from `-p`, from `-o Port=`, or from the operand. 0 stands for none.
  const port = Number(options.get("p") ?? options.get("port") ?? target?.port ?? 0);
  // The command must be an ssh that only forwards the connection (`-W`), and has no jump host of its own (`-J`).
  const isJump = /(^|\/)ssh$/.test(program) && options.has("W") && !options.has("J");
  if (!isJump || target === undefined || Number.isNaN(port)) return "ProxyCommand";
  const user = options.get("l") ?? options.get("user") ?? target.user;
  return { host: target.host, user, port: port || undefined };
}

/** Works like {@link jumpIn} on arguments of ssh, such as `-J jump` or `-o ProxyCommand="…"`. */
export function jumpInArguments(text: string): Target | UnsupportedOption | undefined {
  const { options } = sshOptionsOf(wordsOf(text) ?? []);
  const proxyJump = options.get("J") ?? options.get("proxyjump");
  return jumpIn({ proxyJump, proxyCommand: options.get("proxycommand") });
}

/** Parses ssh's arguments, and keeps the options that have a value. `-p 22` gets the key `p`, and `-o Port=22` the key `port`. */
function sshOptionsOf(args: readonly string[]): {
  readonly options: ReadonlyMap<string, string>;
  readonly operands: readonly string[];
} {
  const options = new Map<string, string>();
  const operands: string[] = [];
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    // These letters are ssh's options that take a value. Flags may stand before the letter, and the value may be attached, as in `-qp22`.
    const [, letter, attached] = /^-\w*?([BbcDEeFIiJLlmOopRSWw])(.*)$/.exec(word) ?? [];
    if (!word.startsWith("-")) operands.push(word);
    // Operands and flags without a value, such as `-q`, have no such letter.
    if (letter === undefined) continue;
    const value = attached || (rest.shift() ?? "");
    if (letter === "o") {
      const [, name = "", setting = ""] = /^(\w+)[\s=]+(.*)$/.exec(value) ?? [];
      options.set(name.toLowerCase(), setting);
    } else options.set(letter, value);
  }
  return { options, operands };
}
