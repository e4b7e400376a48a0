// Registers a host's step `prepare`, which installs packages, images and the scripts of all later steps. Its program is uploaded by SFTP if
// the host allows that, and otherwise sent on standard input.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { uploadRunner, type Program } from "../programs/bundle";
import { withoutComments } from "../programs/compact";
import { standardInputStep } from "../programs/stepCommand";
import type { PrepareStep } from "../steps/steps";
import { assignments } from "../text/assignments";
import {
  command,
  optionsOnHost,
  standardInput,
  type StepInputs,
  type StepOptions,
  type StepTarget,
} from "./command";
import { digestOf } from "./placeholders";
import { settle } from "./settle";

/** The step that prepares a host, and how its program can get there. */
export interface Preparation<S extends PrepareStep> {
  readonly step: S;
  readonly parameters: StepInputs<S> & { readonly HOST_NAME: string };
  readonly program: Program;
  /** Whether the host takes files by SFTP. An upload is preferred, because Pulumi's state keeps two copies of a step's standard input. */
  readonly acceptsUpload: pulumi.Input<boolean>;
  /** Whether the state has an upload for the host. */
  readonly wasUploaded: boolean;
  /**
   * The step that writes the host's claim. Once that step has run, Pulumi's state has the host's teardown. The upload waits for the claim,
   * so the stack never puts anything on a host that it could not erase again.
   */
  readonly claim: remote.Command;
}

/**
 * Registers the upload and the step. The step runs again whenever a parameter, one of the host's scripts or the connection changes.
 *
 * @param prefix the beginning of the logical names of the host's resources, such as `cluster-w1`.
 */
export function runPreparation<S extends PrepareStep>(
  prefix: string,
  target: StepTarget,
  { step, parameters, program, acceptsUpload, wasUploaded, claim }: Preparation<S>,
  { parent, dependsOn }: Pick<StepOptions, "parent"> & { dependsOn: readonly pulumi.Resource[] },
): remote.Command {
  const uploadName = `${prefix}-upload`;
  // A host in maintenance is not contacted, so it has an upload only if the state has one already.
  const shouldUpload = target.isOutOfReach ? wasUploaded : acceptsUpload;
  // This returns a list with the upload, or an empty list if the program goes on standard input.
  const registerUploads = async (): Promise<remote.CopyToRemote[]> => {
    // A preview may not know yet whether the host takes SFTP. An upload is then assumed. `apply` cannot be used here, because it skips its
    // function for an unknown value, and the preview would not show the changed parameters.
    const { known } = await settle(pulumi.output(shouldUpload));
    if (known?.value === false) return [];
    return [upload(uploadName, target, program, { parent, dependsOn: [claim] })];
  };
  const uploads = pulumi.output(registerUploads());
  // After an upload, standard input only has three variables and `uploadRunner`, a short script that checks the file's digest and runs it.
  const programText = uploads.apply((registered) =>
    registered.length === 0
      ? withoutComments(program.text)
      : assignments({
          PROGRAM_FILE: remoteFileName(target),
          PROGRAM_DIGEST: program.digest,
          PROGRAM_UPLOAD: uploadName,
        }) + uploadRunner(),
  );
  return command(
    `${prefix}-prepare`,
    step,
    target,
    { parent, dependsOn: [claim, ...dependsOn], options: { dependsOn: uploads } },
    {
      create: standardInputStep(step, target.host.login.user),
      stdin: standardInput(step, target, parameters, { after: programText }),
    },
  );
}

function upload(
  name: string,
  target: StepTarget,
  program: Program,
  order: Pick<StepOptions, "parent" | "dependsOn">,
): remote.CopyToRemote {
  return new remote.CopyToRemote(
    name,
    {
      connection: target.connection,
      // The state has only the digest of a file. It would have the whole text of a StringAsset.
      source: new pulumi.asset.FileAsset(writeLocalFile(program)),
      remotePath: remoteFileName(target),
    },
    optionsOnHost(target, order, {
      name,
      step: "upload",
      connects: !target.isOutOfReach,
      hasDelete: false,
    }),
  );
}

/**
 * Returns the upload's name in the login user's home. `CopyToRemote` only copies again if the content or the name changes. So the name
 * depends on everything that may mean another machine or another home, such as `generation`, which the user raises after a reinstallation.
 * `begin-teardown.sh` relies on the form of this name.
 */
function remoteFileName({ host: { login }, generation, machineId }: StepTarget): string {
  const machine = [login.host, login.port, login.user, login.hostKey, generation];
  if (machineId !== undefined) machine.push(machineId);
  return `.kubeadm-ha-${digestOf(JSON.stringify(machine), 8)}.sh`;
}

const filesByDigest = new Map<string, string>();

/** Writes a program into a file that lasts as long as this process. Pulumi compares files by content, so its path may change. */
function writeLocalFile({ text, digest }: Program): string {
  const known = filesByDigest.get(digest);
  // A process that serves many runs may outlast its temporary files.
  if (known !== undefined && existsSync(known)) return known;
  const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, "prepare.sh");
  writeFileSync(file, text);
  filesByDigest.set(digest, file);
  return file;
}
