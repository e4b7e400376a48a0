// Generates the shells' completion scripts from the commands and options that `kubeadm-ha` has declared with the library commander.
import type { Command, Option } from "commander";

import { shellQuote } from "../../../components/text/assignments";
import { commandsIn, fullCommandName } from "../../shared/terminal/commandLine";

/** The generator for each shell. A script contains all words except the hosts' names, so that only those wait for Node.js to start. */
export const completionScripts = {
  bash,
  zsh: (program: Command): string =>
    `autoload -U +X bashcompinit && bashcompinit\n${bash(program)}`,
  fish,
} as const;

const optionsOf = (command: Command): Option[] => command.createHelp().visibleOptions(command);

const flagsOf = ({ short, long }: Option): string[] => [short ?? [], long ?? []].flat();

/** The values of a command's arguments, where they come from a list. */
const choicesOf = (command: Command): string[] =>
  command.registeredArguments.flatMap(({ argChoices = [] }) => argChoices);

/** Whether a command's first argument names hosts of the stack. `init`, `adopt` and `convert` take addresses, and have no --cluster. */
const takesHosts = ({ registeredArguments: [first], options }: Command): boolean =>
  /^hosts?$/.test(first?.name() ?? "") && options.some(({ long }) => long === "--cluster");

/**
 * Generates the script for bash, which also runs in the bash 3.2 of macOS and in zsh's imitation of bash. The script finds the command
 * typed so far (`at`) and the option that waits for a value, and looks both up in a `case`: `kubeadm-ha status -` gives the options of
 * `status`. Where the script offers nothing, the shell offers files.
 */
function bash(program: Command): string {
  const commands = commandsIn(program);
  // For commander, `required` means that the option takes a value.
  const optionsWithValue = commands.flatMap((command) =>
    optionsOf(command)
      .filter(({ required }) => required)
      .map((option) => ({
        option,
        pattern: flagsOf(option)
          .map((flag) => shellQuote(`${fullCommandName(command)} ${flag}`))
          .join(" | "),
      })),
  );
  const offer = (pattern: string, words: readonly string[]): string[] =>
    words.length === 0 ? [] : [`    ${pattern}) words=${shellQuote(words.join(" "))} ;;`];
  // Each offer is a branch of the script's last `case`. The pattern is a command, a space, and what is being typed: `--stack` for the value
  // of that option, `-` for an option, or nothing for an argument.
  const offers = [
    ...optionsWithValue.flatMap(({ option, pattern }) =>
      option.long === "--stack"
        ? [`    ${pattern}) words=$(_kubeadm_ha_stacks) ;;`]
        : offer(pattern, option.argChoices ?? []),
    ),
    ...commands.filter(takesHosts).map((command) => {
      // A command that takes only one host is offered no further host once it has an argument.
      const onlyFirst = command.registeredArguments[0]?.variadic ? "" : "[[ -n $argument ]] || ";
      return `    ${shellQuote(`${fullCommandName(command)} `)}) ${onlyFirst}words=$(kubeadm-ha completion bash --hosts "$stack" 2>/dev/null) ;;`;
    }),
    ...commands.flatMap((command) => [
      ...offer(
        shellQuote(`${fullCommandName(command)} -`),
        optionsOf(command).flatMap(({ long }) => long ?? []),
      ),
      ...offer(shellQuote(`${fullCommandName(command)} `), [
        ...command.commands.map((subcommand) => subcommand.name()),
        ...choicesOf(command),
      ]),
    ]),
  ];
  // The first command is `kubeadm-ha` itself. In the script, `${"${x}"}` writes the shell's `${x}`, which TypeScript would otherwise
  // expand.
  const commandPatterns = commands.slice(1).map((command) => shellQuote(fullCommandName(command)));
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
${offers.join("\n")}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$word"))
}

complete -o default -F _kubeadm_ha kubeadm-ha
`;
}

/**
 * Generates the script for fish: a line `complete` for each subcommand, list of arguments and option. In such a line, `-n` is the
 * condition, `-a` the words to offer, and `-d` their description. `-f` offers no files, `-r` demands a value, and `-x` does both.
 */
function fish(program: Command): string {
  const quote = (text: string): string => `'${text.replace(/['\\]/g, "\\$&")}'`;
  const lines = commandsIn(program).flatMap((command) => {
    const [, first, ...more] = fullCommandName(command).split(" ");
    const conditions = [
      first === undefined ? "__fish_use_subcommand" : `__kubeadm_ha_runs ${first}`,
      ...more.map((name) => `__fish_seen_subcommand_from ${name}`),
    ];
    const line = (rest: string, ...others: string[]): string =>
      `complete -c kubeadm-ha -n ${quote([...conditions, ...others].join("; and "))} ${rest}`;
    const names = command.commands.map((subcommand) => subcommand.name());
    const choices = choicesOf(command);
    const noneYet = `not __fish_seen_subcommand_from ${names.join(" ")}`;
    return [
      ...command.commands.map((subcommand) =>
        line(`-f -a ${subcommand.name()} -d ${quote(subcommand.summary())}`, noneYet),
      ),
      ...(choices.length === 0 ? [] : [line(`-f -a ${quote(choices.join(" "))}`)]),
      ...(takesHosts(command) ? [line("-f -a '(__kubeadm_ha_hosts)'")] : []),
      ...optionsOf(command).map((option) => {
        // fish names `--stack` as `-l stack`, and `-s` as `-s s`. The dashes in front of `l` and `s` are added below.
        const flags = flagsOf(option).map((flag) => flag.replace(/^--/, "l ").replace(/^-/, "s "));
        const values =
          option.long === "--stack" ? "(__kubeadm_ha_stacks)" : option.argChoices?.join(" ");
        const value = values === undefined ? " -r" : ` -x -a ${quote(values)}`;
        return line(
          `-${flags.join(" -")}${option.required ? value : ""} -d ${quote(option.description)}`,
        );
      }),
    ];
  });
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
