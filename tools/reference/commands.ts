import { basename } from "node:path";

import { Help, type Command, type Option } from "commander";

import { createProgram } from "../../cli/program";
import { commandsIn, fullCommandName } from "../../cli/shared/terminal/commandLine";

/** What `--help` prints for a command, with its examples, in a terminal that is as wide as a page. */
export function helpOf(command: Command): string {
  let text = "";
  command.configureOutput({
    writeOut: (part) => (text += part),
    getOutHelpWidth: () => 120,
    getOutHasColors: () => false,
  });
  command.outputHelp();
  return text;
}

/** The options that choose a cluster. A command's section only mentions them if the command lacks some. */
const clusterOptions = ["--stack", "--config-file", "--cluster"];

/** Further options that several commands have with the same help. A command's section only names them. */
const sharedOptions = [
  "--ssh-key",
  "--ssh-agent",
  "--jump",
  "--ssh",
  "--set",
  "--settings",
  "--secrets-provider",
  "--may-interrupt",
  "--emergency",
  "--yes",
];

/** The page of the manual that explains each command, below docs/. */
const taskPages: Readonly<Record<string, string>> = {
  init: "start/getting-started.md",
  adopt: "start/adopting.md",
  convert: "start/adopting.md",
  kubeconfig: "operate/certificates.md",
  validate: "operate/changing-settings.md",
  plan: "operate/changing-settings.md",
  upgrade: "operate/upgrades.md",
  release: "operate/releasing.md",
  status: "operate/operations.md",
  drift: "repair/damaged-nodes.md",
  repair: "repair/damaged-nodes.md",
  replace: "repair/replacing-hosts.md",
  restore: "repair/disaster-recovery.md",
  "out-of-service": "repair/replacing-hosts.md",
  support: "repair/troubleshooting.md",
  backup: "operate/backups.md",
  etcd: "operate/etcd.md",
  volumes: "operate/volumes.md",
  maintenance: "operate/maintenance.md",
  "restart-pods": "operate/replacing-keys.md",
  drill: "operate/operations.md",
  monitoring: "configure/monitoring.md",
  images: "start/air-gapped.md",
  bundle: "start/air-gapped.md",
};

/** Whether two commands describe an option in the same words. */
function isSameOption(left: Option, right: Option): boolean {
  return left.flags === right.flags && left.description === right.description;
}

/** The option of this name with the help that most commands give it. @throws if no command has the option. */
function usualOption(commands: readonly Command[], name: string): Option {
  const options = commands
    .flatMap((command) => command.options)
    .filter(({ long }) => long === name);
  const count = (option: Option) => options.filter((other) => isSameOption(option, other)).length;
  const [usual] = [...options].sort((left, right) => count(right) - count(left));
  if (usual === undefined) throw new Error(`no command has the option ${name}`);
  return usual;
}

/** A command's help without its paragraph of examples, which repeat the options and the manual's procedures. */
function withoutExamples(help: string): string {
  return help.replace(/\nExamples:\n(?:\n* .*\n)+/, "");
}

/** The tables in a command's description, such as that of a drill's faults. Its prose would repeat the command's page. */
function tablesOf(command: Command): string[] {
  return command
    .description()
    .split("\n\n")
    .filter((paragraph) => paragraph.startsWith("  "));
}

/** A sentence that says what a command is for, with a link to its page if it has one. */
function purposeOf(command: Command, name: string): string {
  const summary = command.summary() || command.description();
  const page = taskPages[name];
  const link = page === undefined ? "" : ` See [${basename(page)}](../${page}).`;
  return `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.${link}`;
}

/** A command's section, without its prose and the help of the common options. This function removes both from the command. */
function sectionOf(command: Command, commonOptions: readonly Option[]): string {
  const [, ...words] = fullCommandName(command).split(" ");
  const title = words.join(" ");
  const heading = `${"#".repeat(words.length + 1)} ${title}\n\n${purposeOf(command, title)}`;
  // The help of a group would repeat the summaries of its commands, which follow.
  if (command.commands.length > 0) return `${heading}\n`;

  command.description(tablesOf(command).join("\n\n"));
  const common = command.options.filter((option) =>
    commonOptions.some((usual) => isSameOption(option, usual)),
  );
  for (const option of common) option.hideHelp();
  const help = `\`\`\`\n${withoutExamples(helpOf(command.helpOption(false)))}\`\`\`\n`;

  const has = (name: string) => command.options.some(({ long }) => long === name);
  const lacking = clusterOptions.filter((name) => !has(name));
  const shared = common
    .map(({ long }) => long ?? "")
    .filter((name) => sharedOptions.includes(name));
  const list = (names: readonly string[]) => names.map((name) => `\`${name}\``).join(", ");
  const notes: string[] = [];
  if (shared.length > 0) notes.push(`Also takes ${list(shared)}.`);
  if (lacking.length > 0) notes.push(`Does not take ${list(lacking)}.`);
  return `${heading}\n\n${help}${notes.length === 0 ? "" : `\n${notes.join(" ")}\n`}`;
}

/** The text of docs/reference/commands.md. */
export function commandsMarkdown(): string {
  const program = createProgram();
  const links = program.commands.map((command) => `[\`${command.name()}\`](#${command.name()})`);
  const commands = commandsIn(program).slice(1);
  const usualOptions = (names: readonly string[]) =>
    names.map((name) => usualOption(commands, name));
  const describeOptions = (names: readonly string[]) =>
    usualOptions(names)
      .map(
        (option) =>
          `- \`${option.flags}\`: ${new Help().optionDescription(option).replaceAll("<stack>", "STACK")}\n`,
      )
      .join("");
  const commonOptions = usualOptions([...clusterOptions, ...sharedOptions]);
  const sections = commands.map((command) => sectionOf(command, commonOptions));
  return `# Commands

<!-- Written by \`npm run docs:update\` from the commands' help. -->

Run them in the directory of your Pulumi project, as \`npx kubeadm-ha COMMAND\`. Results go to standard output; progress, warnings and errors go to standard
error. The exit code is 0 after success and 1 after an error, unless a command's help says more.

The commands are ${links.join(", ")}.

Every command has \`--help\`, which also says in detail what the command does, and shows examples. It has these options unless its section says otherwise:

${describeOptions(clusterOptions)}
A command takes the following options if its section names them:

${describeOptions(sharedOptions)}
${sections.join("\n")}`;
}
