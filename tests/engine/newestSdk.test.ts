import { casesWith } from "./cases/all";

casesWith("newest");
