import { condaProgram } from "../condaProgram";
import type { Recipe } from "../recipe";

/** The program `actionlint`, which checks our workflows for GitHub Actions, and the example for users. */
export const actionlint: Recipe = condaProgram("actionlint", "1.7.12");
