import { InvalidArgumentError, Option, type Command } from "commander";

import { httpUrl } from "../../../config/schema/values";
import { repeated } from "../../shared/setup/options";
import { documentedCommand, stackCommand, type Help } from "../../shared/terminal/commandLine";
import { print } from "../../shared/terminal/print";
import { versionOf, versionsOf } from "../../shared/versions/versionArgument";
import { cacheCharts } from "./charts";
import { checkBundle } from "./check";
import { createBundle } from "./create";
import { requireUndamaged } from "./files";
import { layout, readManifest } from "./manifest";
import { systems } from "./packages/systems";
import { installPlugins } from "./pulumiMachine";
import { pushBundle } from "./push";
import type { SourceOptions } from "./source";

/** Declares `kubeadm-ha bundle` and its subcommands, which carry all downloads of a cluster to a site without internet access. */
export function createCommand(): Command {
  return documentedCommand("bundle", {
    summary: "carry all that a cluster downloads to a site without internet access",
    description:
      "A bundle is one directory with the packages, images, archives and charts of a cluster, and with what Pulumi's machine needs. At the site it fills a mirror: your own registry and web server, or a spare host on which you run the directory's serve.sh. None of these commands contacts a host of the cluster.",
    examples: [
      ["bundle create ../bundle --system ubuntu-24.04", "on a machine with internet access"],
      ["bundle check /media/usb/bundle", "at the site"],
    ],
  })
    .addCommand(createSubcommand())
    .addCommand(checkSubcommand())
    .addCommand(unpackSubcommand())
    .addCommand(pushSubcommand());
}

/**
 * Declares a subcommand that takes the bundle's directory. The cluster's settings come from a stack, for which `stackCommand` adds the
 * options, or from `--settings` if there is no stack yet.
 */
function directoryCommand(name: string, help: Help): Command {
  return stackCommand(name, help)
    .argument("<directory>", "the bundle")
    .addOption(
      new Option(
        "--settings <file>",
        "a file as for `init --settings`, if the cluster has no stack file yet; can be repeated",
      )
        .argParser(repeated)
        .conflicts(["stack", "configFile", "cluster"]),
    );
}

function createSubcommand(): Command {
  return directoryCommand("create", {
    summary: "download everything into a directory",
    description:
      "Gathers all that the stack file needs on hosts with one system. It runs on Debian or Ubuntu, and needs neither Pulumi's state nor an SSH key. Run it again to go on after an interruption, or to bring the directory up to date: it only downloads what the directory lacks, and deletes what is no longer needed. It keeps the directory's --architecture, --image and --package, unless you give that option again.",
    examples: [
      ["bundle create ../bundle --system ubuntu-24.04 --settings site.yaml", "for a new cluster"],
      ["bundle create ../bundle --system debian-13 --upgrade-to 1.37.4", "for an upgrade"],
    ],
  })
    .addOption(
      new Option("--system <name>", "the hosts' operating system")
        .choices(systems)
        .makeOptionMandatory(),
    )
    .option(
      "--architecture <name>",
      "the hosts' processors: amd64 or arm64; can be repeated (default: amd64)",
      (name: string, earlier?: readonly string[]) => {
        if (name === "amd64" || name === "arm64") return repeated(name, earlier);
        throw new InvalidArgumentError("It must be amd64 or arm64.");
      },
    )
    .option("--upgrade-to <version>", "add all that an upgrade to this version needs", versionOf)
    .option("--via <versions>", "releases on the way, as for `kubeadm-ha upgrade`", versionsOf)
    .option("--image <reference>", "a further image; can be repeated", repeated)
    .option("--package <name>", "a further package of the distribution; can be repeated", repeated)
    .option("--archive <url>", "a copy of the distribution's archive, in place of its own", urlOf)
    .option("--keyring <file>", "the keys of that archive (default: in /usr/share/keyrings)")
    .action(createBundle);
}

function checkSubcommand(): Command {
  return directoryCommand("check", {
    summary: "check the directory against its manifest and the stack file",
    description:
      "Reads every file, and names each one that is damaged or missing. Then it names what the stack file needs and the bundle lacks. `kubeadm-ha plan --live` checks the mirror and the hosts.",
    examples: [
      ["bundle check /media/usb/bundle", "before the directory leaves, and when it arrives"],
    ],
    exitStatus: "0 the bundle is whole and fits the stack file, 1 otherwise",
  }).action(async (directory: string, options: SourceOptions) => {
    if (!(await checkBundle(directory, options))) process.exitCode = 1;
  });
}

function unpackSubcommand(): Command {
  return documentedCommand("unpack", {
    summary: "give this machine Pulumi's plugins and the charts",
    examples: [["bundle unpack /media/usb/bundle", "on each machine that runs Pulumi"]],
  })
    .argument("<directory>", "the bundle")
    .action(async (directory: string) => {
      // Only the two subdirectories that this command reads are checked for damage.
      const manifest = readManifest(directory);
      await requireUndamaged(directory, manifest, [layout.pulumi, layout.charts]);
      await installPlugins(directory, manifest);
      cacheCharts(directory, manifest.charts);
      const pieces = [...manifest.pulumi.plugins, ...manifest.charts];
      const names = pieces.map(({ name, version }) => `${name} ${version}`);
      print(`This machine now has these plugins and charts: ${names.join(", ")}`);
    });
}

function pushSubcommand(): Command {
  return directoryCommand("push", {
    summary: "push the images to the site's registry, and print the lines for the stack file",
    description:
      "Pushes each image to where the nodes will look for it, with the CA and the login of `registries`, or else the login of `skopeo login`. It writes the packages' key into the project, and prints the setting `mirror`.",
    examples: [
      [
        "bundle push /media/usb/bundle --registry https://harbor.example.com/v2/k8s --web http://files.example.com/k8s > mirror.yaml",
        "the first bundle",
      ],
      ["bundle push /media/usb/bundle", "a later bundle, to the stack's mirror"],
    ],
  })
    .option("--registry <url>", "the registry (default: the stack's mirror.images)", urlOf)
    .option(
      "--web <url>",
      "where your web server will have the bundle's directory web (default: that of mirror.apt.url)",
      urlOf,
    )
    .action(pushBundle);
}

/** Parses an option's value as an HTTP or HTTPS URL, and removes trailing slashes. */
function urlOf(text: string): string {
  const { data, error } = httpUrl.safeParse(text.replace(/\/+$/, ""));
  if (data !== undefined) return data;
  throw new InvalidArgumentError(`It ${error.issues[0]?.message ?? "must be a URL"}.`);
}
