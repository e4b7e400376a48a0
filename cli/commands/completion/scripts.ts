// Generates the shells' completion scripts from the commands and options that `kubeadm-ha` has declared with the library commander.
import type { Command, Option } from "commander";

import { shellQuote } from "../../../components/text/assignments";
import { commandsIn, fullCommandName } from "../../shared/terminal/commandLine";

/** The generator for each shell. A script contains all words to offer, so it only has to start the slow CLI to get the hosts' names. */
export const completionScripts = {
  bash,
  zsh: (program: Command): string =>
    `autoload -U +X bashcompinit && bashcompinit\n${bash(program)}`,
  fish,
} as const;

const optionsOf = (command: Command): Option[] => command.createHelp().visibleOptions(command);

const flagsOf = ({ short, long }: Option): string[] => [short ?? [], long ?? []].flat();

/** The allowed values of a command's arguments, such as `create`, `list` and `rehearse` for `backup`. */
const choicesOf = (command: Command): string[] =>
  command.registeredArguments.flatMap(({ argChoices = [] }) => argChoices);

/**
 * Whether a command's first argument names hosts of the stack. `init`, `adopt` and `convert` have such an argument too, but it is an
 * address. They are told apart by the option --cluster, which they lack.
 */
const takesHosts = ({ registeredArguments: [first], options }: Command): boolean =>
  /^hosts?$/.test(first?.name() ?? "") && options.some(({ long }) => long === "--cluster");

/**
 * Generates the script for bash. It must also run in the bash 3.2 of macOS, and in zsh's imitation of bash.
 *
 * 1. The script's loop reads the words before the cursor. It sets `at` to the command so far, such as `kubeadm-ha status`, and `option`
 *    to an option that still needs its value. It also remembers the `stack`, and the last `argument`.
 * 2. If the user is typing an option's name, `option` becomes `-`.
 * 3. The last `case` looks up `at` and `option`, and sets the `words` to offer. If there are none, the shell offers files.
 */
function bash(program: Command): string {
  const commands = commandsIn(program);
  const optionsWithValue = commands.flatMap(optionsWithValueOf);
  const offerBranches = [
    ...optionsWithValue.flatMap(valueBranchesOf),
    ...commands.filter(takesHosts).map(hostBranchOf),
    ...commands.flatMap(wordBranchesOf),
  ];
  // The first of `commands` is `kubeadm-ha` itself, which needs no pattern, because `at` begins with it.
  const commandPatterns = commands.slice(1).map((command) => shellQuote(fullCommandName(command)));
  // Below, `${"${x}"}` writes the shell's `${x}`, which TypeScript would otherwise expand.
  return String.raw`_kubeadm_ha_stacks() {
  # compgen runs what it finds in its words, so only names that Pulumi accepts are passed on.
  command ls | sed -n 's/^Pulumi\.\([A-Za-z0-9_.-]*\)\.yaml$/\1/p'
}

_kubeadm_ha() {
  local at=kubeadm-ha option="" words="" stack="" argument="" word i
  COMPREPLY=()
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=${"${COMP_WORDS[i]}"}
    if [[ -n $option ]]; then
      [[ $option == -s || $option == --stack ]] && stack=$word
      # bash splits --stack=prod into three words.
      [[ $word == "=" ]] || option=""
      continue
    fi
    case "$at $word" in
      *" --") return ;;
      ${commandPatterns.join(" | ")}) at="$at $word" ;;
      ${optionsWithValue.map(({ pattern }) => pattern).join(" | ")}) option=$word ;;
      "kubeadm-ha -s" | "kubeadm-ha --stack") option=$word ;;
      *" --stack="*) stack=${"${word#*=}"} ;;
      *" -"*) ;;
      *) argument=$word ;;
    esac
  done
  word=${"${COMP_WORDS[COMP_CWORD]#=}"}
  [[ -z $option && $word == -* ]] && option=-
  case "$at $option" in
    "kubeadm-ha -s" | "kubeadm-ha --stack") words=$(_kubeadm_ha_stacks) ;;
${offerBranches.join("\n")}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$word"))
}

complete -o default -F _kubeadm_ha kubeadm-ha
`;
}

/** An option that takes a value, and its `case` pattern, such as `'kubeadm-ha status -s' | 'kubeadm-ha status --stack'`. */
interface OptionWithValue {
  readonly option: Option;
  readonly pattern: string;
}

function optionsWithValueOf(command: Command): OptionWithValue[] {
  // For commander, `required` means that the option takes a value.
  return optionsOf(command)
    .filter(({ required }) => required)
    .map((option) => {
      const patterns = flagsOf(option).map((flag) => casePatternOf(command, flag));
      return { option, pattern: patterns.join(" | ") };
    });
}

/**
 * Returns a pattern for the script's last `case`, such as `'kubeadm-ha status -'`.
 *
 * @param typing what is being typed: `--stack` for the value of that option, `-` for an option's name, or "" for an argument.
 */
function casePatternOf(command: Command, typing: string): string {
  return shellQuote(`${fullCommandName(command)} ${typing}`);
}

/** Returns the branch of bash's last `case` that offers these words, or no branch if there are no words. */
function branchOffering(pattern: string, words: readonly string[]): string[] {
  return words.length === 0 ? [] : [`    ${pattern}) words=${shellQuote(words.join(" "))} ;;`];
}

/** Returns the branch that offers an option's values: the project's stacks for --stack, and otherwise the option's choices. */
function valueBranchesOf({ option, pattern }: OptionWithValue): string[] {
  if (option.long === "--stack") return [`    ${pattern}) words=$(_kubeadm_ha_stacks) ;;`];
  return branchOffering(pattern, option.argChoices ?? []);
}

/** Returns the branch that offers the stack's hosts, for which the script calls `kubeadm-ha completion --hosts`. */
function hostBranchOf(command: Command): string {
  // A command that takes only one host is offered no further host once it has an argument.
  const onlyFirst = command.registeredArguments[0]?.variadic ? "" : "[[ -n $argument ]] || ";
  return `    ${casePatternOf(command, "")}) ${onlyFirst}words=$(kubeadm-ha completion bash --hosts "$stack" 2>/dev/null) ;;`;
}

/** Returns the branches that offer a command's options, and its subcommands and arguments. */
function wordBranchesOf(command: Command): string[] {
  const longFlags = optionsOf(command).flatMap(({ long }) => long ?? []);
  const subcommands = command.commands.map((subcommand) => subcommand.name());
  return [
    ...branchOffering(casePatternOf(command, "-"), longFlags),
    ...branchOffering(casePatternOf(command, ""), [...subcommands, ...choicesOf(command)]),
  ];
}

const fishQuote = (text: string): string => `'${text.replace(/['\\]/g, "\\$&")}'`;

/**
 * Returns a line `complete` for each subcommand, list of arguments and option of a command. In such a line, `-n` is the condition, `-a`
 * the words to offer, and `-d` their description. `-f` offers no files, `-r` demands a value, and `-x` does both.
 */
function fishLinesOf(command: Command): string[] {
  const [, topCommand, ...nestedCommands] = fullCommandName(command).split(" ");
  // The conditions say that this command has been typed. `fish` below defines `__kubeadm_ha_runs`, and the `__fish_*` functions are fish's.
  const conditions = [
    topCommand === undefined ? "__fish_use_subcommand" : `__kubeadm_ha_runs ${topCommand}`,
    ...nestedCommands.map((name) => `__fish_seen_subcommand_from ${name}`),
  ];
  const completeLine = (offer: string, ...moreConditions: string[]): string =>
    `complete -c kubeadm-ha -n ${fishQuote([...conditions, ...moreConditions].join("; and "))} ${offer}`;
  const names = command.commands.map((subcommand) => subcommand.name());
  const noSubcommandYet = `not __fish_seen_subcommand_from ${names.join(" ")}`;
  const lines = command.commands.map((subcommand) =>
    completeLine(
      `-f -a ${subcommand.name()} -d ${fishQuote(subcommand.summary())}`,
      noSubcommandYet,
    ),
  );
  const choices = choicesOf(command);
  if (choices.length > 0) lines.push(completeLine(`-f -a ${fishQuote(choices.join(" "))}`));
  if (takesHosts(command)) lines.push(completeLine("-f -a '(__kubeadm_ha_hosts)'"));
  return [...lines, ...optionsOf(command).map((option) => completeLine(fishOfferOf(option)))];
}

function fishOfferOf(option: Option): string {
  // fish names `--stack` as `-l stack`, and `-s` as `-s s`.
  const flags = flagsOf(option).map((flag) =>
    flag.startsWith("--") ? `-l ${flag.slice(2)}` : `-s ${flag.slice(1)}`,
  );
  const choices =
    option.long === "--stack" ? "(__kubeadm_ha_stacks)" : option.argChoices?.join(" ");
  const valueOffer = choices === undefined ? " -r" : ` -x -a ${fishQuote(choices)}`;
  return `${flags.join(" ")}${option.required ? valueOffer : ""} -d ${fishQuote(option.description)}`;
}

function fish(program: Command): string {
  const lines = commandsIn(program).flatMap(fishLinesOf);
  return String.raw`function __kubeadm_ha_runs
    set -l words (commandline -opc)
    test "$words[2]" = $argv[1]
end

function __kubeadm_ha_hosts
    set -l stack (commandline -pc | string replace -rf '.* (-s|--stack)[ =]+(\S+).*' '$2')
    kubeadm-ha completion fish --hosts "$stack" 2>/dev/null
end

function __kubeadm_ha_stacks
    command ls | string replace -rf '^Pulumi\.(.+)\.yaml$' '$1'
end

${lines.join("\n")}
`;
}
