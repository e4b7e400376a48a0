// Checks the user's shell commands in `kubernetes.rollout.beforeNode` and `afterNode`. Bash only parses them here, and never runs them.
import { spawnSync, type SpawnSyncReturns } from "node:child_process";

import type { Objection } from "../../common/failure";
import type { Problem } from "../../common/problem";
import { invisibleIn, retype, withoutInvisible } from "../../sources/invisibleCharacters";
import type { Settings } from "./rule";

/** Something that is wrong with a script, or probably not meant. */
interface ScriptFinding extends Objection {
  readonly fix: string;
  /** Whether the script certainly cannot work. That makes the finding an error instead of a warning. */
  readonly isCertain: boolean;
}

/** Refuses scripts that cannot work. A broken script of `afterNode` would otherwise be noticed after the first node was drained. */
export function hookProblems(settings: Settings<"kubernetes">): Problem[] {
  return findingsOfAllHooks(settings)
    .filter(({ isCertain }) => isCertain)
    .map(({ path, problem, fix }) => ({ path, message: `${problem}; ${fix}` }));
}

/** Warns of scripts that probably do not check what they are meant to. */
export function hookWarnings(settings: Settings<"kubernetes">): Objection[] {
  return findingsOfAllHooks(settings)
    .filter(({ isCertain }) => !isCertain)
    .map(({ path, problem, fix }) => ({ problem: `${path}: ${problem}.`, fix }));
}

/** Caches the findings, because the rules run several times for one stack file, and each script costs a process. */
const findingsByScript = new Map<string, readonly ScriptFinding[]>();

function findingsOfAllHooks({
  kubernetes,
}: Settings<"kubernetes">): (ScriptFinding & { path: string })[] {
  return (["beforeNode", "afterNode"] as const).flatMap((setting) =>
    (kubernetes.rollout[setting] ?? []).flatMap(({ run }, i) => {
      const findings = findingsByScript.getOrInsertComputed(run, checkScript);
      const path = `kubernetes.rollout.${setting}[${i}].run`;
      return findings.map((finding) => ({ ...finding, path }));
    }),
  );
}

function checkScript(script: string): ScriptFinding[] {
  const error = syntaxError(script);
  const invisible = invisibleFinding(script, error === undefined);
  if (error === undefined) {
    return [invisible, ...falsePassFindings(script)].filter((finding) => finding !== undefined);
  }
  // YAML cuts an unquoted value at ` #`, which can leave a quote open. So the fix for a script of one line mentions that.
  const fix = script.trim().includes("\n")
    ? "correct the script"
    : "correct the command, and write it as a block after `run: |` if it has ` #`, where YAML ends a value without quotes";
  return [
    {
      problem: `bash cannot parse it: ${error}`,
      // An invisible character is the likely cause of a syntax error, so its description replaces the general fix.
      fix: invisible === undefined ? fix : `${invisible.problem}; ${invisible.fix}`,
      // This machine may have the bash 3.2 of macOS, which refuses syntax that the hosts' bash knows. Its error is only a warning. That
      // is safe, because a control plane node parses the script again before any node is updated.
      isCertain: bashMajorVersion() >= 4,
    },
  ];
}

function bashMajorVersion(): number {
  return Number(bash(["-c", "echo $BASH_VERSINFO"]).stdout);
}

/** What bash says of a script that it cannot parse; `undefined` if it can, or if this machine has no bash. */
function syntaxError(script: string): string | undefined {
  // `bash -n` only parses, so it does not run a `shopt -s extglob` in the script, and would refuse the patterns that follow.
  const options = script.includes("extglob") ? ["-O", "extglob"] : [];
  const { error, stderr } = bash([...options, "-n"], `${script}\n`);
  const cannotRunBash = error !== undefined && !stderr;
  if (cannotRunBash) return undefined;
  // The exit code is useless here, because it is 0 after a syntax error inside [[ ]]. The result is the first message that is no warning,
  // with `?` for each control character.
  const complaint = stderr.split("\n").find((line) => /^bash: (?!.*\bwarning: )/.test(line));
  return complaint?.replace(/^bash: /, "").replace(/\p{Cc}/gu, "?");
}

function bash(args: readonly string[], input = ""): SpawnSyncReturns<string> {
  // Without the user's environment, bash reads no BASH_ENV, and speaks English.
  const env = { PATH: process.env["PATH"] };
  return spawnSync("bash", ["--norc", ...args], { input, env, encoding: "utf8", timeout: 60_000 });
}

/**
 * Finds an invisible character, such as a no-break space, which bash takes for a letter. Such a character may be harmless in quotes,
 * comments and here-documents, and is certainly a mistake anywhere else. To tell the two apart, the character is replaced with `;;;`, and
 * the script is parsed again: `;;;` is a syntax error except in those three places.
 *
 * @param canBeParsed whether bash can parse the script as it is. If not, that test shows nothing.
 */
function invisibleFinding(script: string, canBeParsed: boolean): ScriptFinding | undefined {
  const lines = script.split("\n");
  const findings = lines.flatMap((line, index): ScriptFinding[] => {
    const character = line.includes("\r") ? "a carriage return (U+000D)" : invisibleIn(line);
    // Texts in other alphabets, comments and the messages of `echo` may have such characters on purpose. A line counts as being in another
    // alphabet if it has a visible character outside of ASCII.
    const hasOtherAlphabet = !/^[\t\r -~]*$/.test(withoutInvisible(line));
    const isCommentOrEcho = /^\s*(#|echo [^;&|]*$)/.test(line);
    if (character === undefined || hasOtherAlphabet || isCommentOrEcho) return [];
    const testScript = lines.with(index, line.replace(/[^\t -~]/gu, " ;;; ")).join("\n");
    const isCertain = canBeParsed && syntaxError(testScript) !== undefined;
    return [{ problem: `its line ${index + 1} has ${character}`, fix: retype, isCertain }];
  });
  const certainFinding = findings.find(({ isCertain }) => isCertain);
  if (certainFinding !== undefined) return certainFinding;
  // A script of one line needs no warning here, because invisibleProblems.ts already checks every setting whose value is one line.
  return lines.length > 1 ? findings[0] : undefined;
}

/** Finds reasons why a valid script would pass when it should fail. */
function falsePassFindings(script: string): ScriptFinding[] {
  // A line that ends with a backslash, `&&` or `|` is joined with the next line. Comments and blank lines are dropped.
  const lines = script
    .replace(/(\\|&&|\|)[ \t]*\n/g, "$1 ")
    .split("\n")
    .filter((line) => !/^\s*(#|$)/.test(line));
  // `negated` has the commands that begin with `!`, and have no `&&` or `||` that acts on their result. Indented lines are skipped, because
  // their `!` may be part of a condition.
  const negated = lines.filter((line) => /^! /.test(line) && !/&&|\|\|/.test(line));
  const warnings: ScriptFinding[] = [];
  const warn = (problem: string, fix: string): void =>
    void warnings.push({ problem, fix, isCertain: false });
  if (lines.length === 0) {
    warn("it has only a comment, so it always passes", "write the script after `run: |`");
  }
  if (negated.some((line) => line !== lines.at(-1))) {
    warn(
      "`bash -e` ignores the result of a line that begins with `!`, unless it is the last line",
      "end that line with `|| exit 1`",
    );
  }
  if (negated.some((line) => /^! +kubectl\b/.test(line))) {
    warn(
      "`! kubectl` also passes when kubectl cannot reach the API",
      'test the output instead: found=$(kubectl get … --ignore-not-found -o name); test -z "$found"',
    );
  }
  if (/(?<!\\)\\$/.test(script)) {
    warn("it ends with a backslash, so YAML may have cut it at ` #`", "write it after `run: |`");
  }
  return warnings;
}
