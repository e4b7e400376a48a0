// Parses versions of Kubernetes on the command lines of `kubeadm-ha upgrade` and `kubeadm-ha bundle create`.
import { InvalidArgumentError } from "commander";
import { minor, valid } from "semver";

import { tooNewMessage } from "../../../config/checks/rules/versions";
import { supportedMinors, unknownMinor } from "../../../config/constants/versions";

/** An exact version that a stack file can have, without a `v`. @throws InvalidArgumentError */
export function versionOf(text: string): string {
  const version = text.replace(/^v/, "");
  if (!/^1\.\d+\.\d+$/.test(version) || valid(version) === null)
    throw new InvalidArgumentError("It must be an exact version, such as 1.37.4.");
  const { lowest, highest } = supportedMinors;
  if (minor(version) < lowest)
    throw new InvalidArgumentError(`Choose a version from 1.${lowest} to 1.${highest}.`);
  // `unknownMinor` passes here, because `allowUnknownMinor` can allow it.
  if (minor(version) > unknownMinor) throw new InvalidArgumentError(`${tooNewMessage(version)}.`);
  return version;
}

/** Like {@link versionOf}, but it also accepts a minor version, such as 1.37. */
export function targetOf(text: string): string {
  return /^v?1\.\d+$/.test(text) ? versionOf(`${text}.0`).replace(/\.0$/, "") : versionOf(text);
}

/** Collects the versions of an option that separates them by commas, and can be repeated. */
export function versionsOf(text: string, previous: readonly string[] = []): string[] {
  return [...previous, ...text.split(",").map(versionOf)];
}
