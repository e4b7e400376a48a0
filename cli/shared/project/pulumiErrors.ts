// Adds a fix to the common errors of the `pulumi` executable. Only their wording tells these errors apart.
import { Failure } from "../../../config/common/failure";
import { noProjectFailure, projectAt, stacksOf } from "./project";

const setPassphrase =
  "set PULUMI_CONFIG_PASSPHRASE to the passphrase with which the stack was created, or PULUMI_CONFIG_PASSPHRASE_FILE to a file that contains it";

/**
 * Turns an error of Pulumi into a problem with a fix. An error that is not known here keeps Pulumi's words.
 *
 * @param message Pulumi's standard error.
 * @param printed Pulumi's standard output.
 */
export function pulumiFailure(message: string, printed: string): Failure {
  if (message.includes("passphrase must be set"))
    return new Failure("Pulumi needs the stack's passphrase to read its secrets", setPassphrase);
  if (message.includes("incorrect passphrase"))
    return new Failure("the passphrase is incorrect for this stack", setPassphrase);
  if (message.includes("no Pulumi.yaml project file found")) return noProjectFailure();
  if (message.includes("must be set for login")) {
    return new Failure("Pulumi is not logged in", {
      fix: "run `pulumi login` with the backend that has the stack's state, such as `pulumi login --local` or `pulumi login s3://BUCKET`",
    });
  }
  if (message.includes("no stack selected")) return new Failure("no stack is selected", stackFix());
  const [, stack] = /no stack named '([^']*)'/.exec(message) ?? [];
  if (stack !== undefined)
    return new Failure(`Pulumi has no stack named ${stack}`, {
      fix: stackFix(stack),
      code: "no-stack",
    });
  return new Failure(message, { printed });
}

/** Says how to choose a stack that exists. @param wanted the stack that Pulumi has not found, such as `prod` or `acme/prod`. */
function stackFix(wanted = ""): string {
  const project = projectAt(process.cwd());
  const stacks = project === undefined ? [] : stacksOf(project);
  if (stacks.length === 0)
    return "choose one from `pulumi stack ls` with --stack, or create one with `kubeadm-ha init`";
  // The wanted stack has a stack file here, so its name is probably right, and the backend is wrong or has lost it.
  if (stacks.includes(wanted.slice(wanted.lastIndexOf("/") + 1)))
    return "its stack file is here, so check with `pulumi whoami --verbose` that you are logged in to the right backend. For a new cluster, run `pulumi stack init`. If the state is lost, follow kubeadm-ha/docs/repair/disaster-recovery.md#pulumis-state-is-lost";
  return `choose one of ${stacks.join(", ")} with --stack, or with \`pulumi stack select\``;
}
