import { condaProgram } from "../condaProgram";
import type { Recipe } from "../recipe";

/** The program `helm`, for the tests of charts. */
export const helm: Recipe = condaProgram("helm", "4.2.0", "kubernetes-helm");
