import type { SetupContext } from "../../shared/setup/survey";

/** The settings that have a price, and that a production cluster should have all the same. */
const productionSettings = { profile: "hardened", protect: true } as const;

/**
 * Adds the settings for production that the user has not decided on, if `--production` is given or the user agrees in a terminal. Without
 * a terminal the answer is no, so that a script's cluster accepts the same pods as before, and can be destroyed.
 */
export async function chooseProduction(
  hasProductionFlag: boolean,
  { questions, overrides }: Pick<SetupContext, "questions" | "overrides">,
): Promise<void> {
  const open = Object.entries(productionSettings).filter(([key]) => !overrides.has(key));
  const message =
    "Is this cluster for production? It then refuses `pulumi destroy`, and pods that run as root.";
  const mayAsk = open.length > 0 && questions.isInteractive;
  const question = { message, flag: "--production" };
  if (hasProductionFlag || (mayAsk && (await questions.confirm(question, false))))
    for (const [key, value] of open) overrides.set(key, value);
}
