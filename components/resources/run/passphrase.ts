// Keeps a new cluster's keys out of a state that everybody can decrypt.
import * as pulumi from "@pulumi/pulumi";

import { failureText } from "../../../config/common/failure";
import { encryptionSaltOfStack } from "../../../config/readStackFile";
import {
  hasWorthlessPassphrase,
  isWorthless,
  passphraseInEnvironment,
} from "../../../config/sources/passphrase";
import { runError } from "../../engine/plainError";
import type { StackState } from "../../state/state";

const danger = "anyone who can read its state or a backup of it can read the cluster's keys";
const fix =
  "run `pulumi stack change-secrets-provider passphrase`, and put the new passphrase into PULUMI_CONFIG_PASSPHRASE or its file";

/**
 * Refuses a new cluster in a stack whose passphrase is worthless. A cluster that has its keys only gets a warning: a refusal would not
 * protect them any more, and could hold up a repair.
 *
 * @throws RunError for such a new cluster.
 */
export function checkPassphrase({ identity }: StackState): void {
  if (hasWorthlessPassphrase(encryptionSaltOfStack())) {
    const problem = `The stack's passphrase is empty or "…", so ${danger}`;
    if (identity === undefined) throw runError(`${problem}; nothing was changed`, fix);
    const rotate = "if others have had the state, follow kubeadm-ha/docs/operate/replacing-keys.md";
    void pulumi.log.warn(failureText(problem, `${fix}; ${rotate}#after-a-leak`));
  } else if (isWorthless(passphraseInEnvironment())) {
    // With `--config-file`, the program cannot see how the stack is encrypted.
    const problem = `PULUMI_CONFIG_PASSPHRASE or its file is empty or "…". If this stack is encrypted with a passphrase, ${danger}`;
    void pulumi.log.warn(
      failureText(problem, `${fix}; with another secrets provider, unset the variable`),
    );
  }
}
