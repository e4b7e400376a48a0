// Registers a host's step `prepare`, which installs packages, images and the scripts of all later steps. Its program, the one bash file
// with all that, is large. So it is uploaded by SFTP if the host allows that, and otherwise sent on standard input.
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
  /** Whether the host takes files by SFTP. Otherwise the program goes on standard input, of which Pulumi's state has two copies. */
  readonly acceptsUpload: pulumi.Input<boolean>;
  /** Whether the state has an upload for the host. */
  readonly wasUploaded: boolean;
  /** The host's claim, which follows its teardown. The upload waits for it, so nothing is on a host that the stack could not erase. */
  readonly claim: remote.Command;
}

/**
 * Registers the upload and the step. The step runs again whenever a parameter, one of the host's scripts or the connection changes.
 *
 * @param host the prefix of the logical names of the host's resources.
 */
export function runPreparation<S extends PrepareStep>(
  host: string,
  target: StepTarget,
  { step, parameters, program, acceptsUpload, wasUploaded, claim }: Preparation<S>,
  { parent, dependsOn }: Pick<StepOptions, "parent"> & { dependsOn: readonly pulumi.Resource[] },
): remote.Command {
  const name = `${host}-upload`;
  // A host in maintenance is not contacted, so it keeps what the state has.
  const shouldUpload = target.isOutOfReach ? wasUploaded : acceptsUpload;
  // The list has the one upload, or is empty.
  const registerUploads = async (): Promise<remote.CopyToRemote[]> => {
    // A preview may not know yet whether the host takes SFTP, and then assumes an upload. `apply` would skip its function for an unknown
    // value, and the preview could not show the changed parameters. `settle` also resolves for such a value.
    const { known } = await settle(pulumi.output(shouldUpload));
    if (known?.value === false) return [];
    return [upload(name, target, program, { parent, dependsOn: [claim] })];
  };
  const uploads = pulumi.output(registerUploads());
  // After an upload, standard input only has a short script that checks the file's digest and runs the file.
  const programText = uploads.apply((registered) =>
    registered.length === 0
      ? withoutComments(program.text)
      : assignments({
          PROGRAM_FILE: remoteFileName(target),
          PROGRAM_DIGEST: program.digest,
          PROGRAM_UPLOAD: name,
        }) + uploadRunner(),
  );
  return command(
    `${host}-prepare`,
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
 * Returns the upload's name in the login user's home. The plugin copies again only for another content or another name, so the name changes
 * with everything that may mean another machine or another home. `begin-teardown.sh` relies on the form of this name.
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
