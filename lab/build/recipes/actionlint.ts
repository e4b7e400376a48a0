import { condaProgram } from "../condaProgram";
import type { Recipe } from "../recipe";

/** The program `actionlint`, which checks the example workflow for GitHub Actions. */
export const actionlint: Recipe = condaProgram("actionlint", "1.7.12");
