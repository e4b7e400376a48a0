// `kubeadm-ha kubeconfig` gets the administrator's kubeconfig from Pulumi's state, or lets a control plane node issue one for a person.
import { existsSync, readFileSync, statSync } from "node:fs";

import { Option, type Command } from "commander";

import { Failure } from "../../../config/common/failure";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { keepOutOfGit } from "../../shared/project/gitignore";
import { writePrivateFile } from "../../shared/project/privateFile";
import { readStack, type Stack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { print } from "../../shared/terminal/print";
import { kubeconfigEntriesIn, certificateIn } from "./entries";
import { kubeconfigPaths, mergeKubeconfig } from "./merge";
import {
  adviceFor,
  defaultTtl,
  issueParameters,
  personOf,
  type Person,
  type PersonOptions,
} from "./person";

interface Options extends StackOptions, PersonOptions {
  readonly output?: string;
  readonly merge?: boolean;
}

/** `kubeadm-ha kubeconfig`. */
export function createCommand(): Command {
  return stackCommand("kubeconfig", {
    summary: "get the administrator's kubeconfig, or one for a person",
    description:
      "Prints the administrator's kubeconfig. With --user, a control plane node issues a certificate for a person instead. Kubernetes cannot revoke it, and it has only the rights that you bind to the user or the groups.",
    examples: [
      ["kubeconfig --merge", "let kubectl use this cluster"],
      ["kubeconfig --output admin.conf", "write a file that only you can read"],
      [
        "kubeconfig --user alice --group developers --ttl 8h --output alice.conf",
        "a kubeconfig for one working day",
      ],
    ],
  })
    .option(
      "-o, --output <file>",
      "write it to a new file; one in the project is added to .gitignore",
    )
    .addOption(
      new Option(
        "--merge",
        "add it to $KUBECONFIG or ~/.kube/config, and make it the current context; other entries stay",
      ).conflicts("output"),
    )
    .option("--user <name>", "the person's name in the cluster")
    .option(
      "--group <name>",
      "a group of the person; may be repeated",
      (name: string, earlier: string[] = []) => [...earlier, name],
    )
    .option("--ttl <time>", `how long it is valid, at most 365d (default: ${defaultTtl})`)
    .action(run);
}

async function run(options: Options): Promise<void> {
  const person = personOf(options);
  const stack = await readStack(options);
  const text = person === undefined ? await stack.kubeconfig() : await issue(person, stack);
  const kubeconfig = `${text.trimEnd()}\n`;
  if (options.merge === true) {
    const { file, context, formerContext } = mergeKubeconfig(kubeconfig, kubeconfigPaths());
    keepOutOfGit(file);
    const hadOtherContext = formerContext !== "" && formerContext !== context;
    const before = hadOtherContext ? ` (before: ${formerContext})` : "";
    print(`merged into ${file}; the current context is ${context}${before}`);
  } else if (options.output === undefined) {
    process.stdout.write(kubeconfig);
  } else {
    writeNew(options.output, kubeconfig);
    keepOutOfGit(options.output);
    print(`wrote ${options.output}`);
  }
  const expires = certificateIn(kubeconfigEntriesIn(kubeconfig).user)?.validTo;
  if (person !== undefined && expires !== undefined) {
    // The advice goes to standard error, because standard output may be the kubeconfig.
    process.stderr.write(adviceFor(person, new Date(expires)));
  }
}

/** Lets a control plane node issue the person's kubeconfig, and returns its text. The nodes are tried until one succeeds. */
async function issue(person: Person, stack: Stack): Promise<string> {
  const { spec } = stack.settings;
  const hosts = new StackHosts(stack);
  const { printed } = await onFirstWorkingHost(
    spec.controlPlanes.filter(({ maintenance }) => !maintenance),
    (host) => {
      const parameters = issueParameters(person, spec, host);
      return hosts.run(host.name, "issue-kubeconfig", parameters, AbortSignal.timeout(60_000));
    },
  );
  return printed;
}

/** Writes a file that only its owner can read. An existing file must be empty, as `mktemp` creates it, or have this text already. */
function writeNew(file: string, text: string): void {
  if (existsSync(file) && statSync(file).isFile()) {
    if (!["", text].includes(readFileSync(file, "utf8"))) {
      throw new Failure(`${file} exists; nothing was changed`, {
        fix: "choose another name, or name that file in $KUBECONFIG and use --merge",
      });
    }
  }
  writePrivateFile(file, text);
}
