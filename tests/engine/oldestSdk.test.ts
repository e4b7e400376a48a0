import { casesWith } from "./cases/all";

casesWith("oldest");
