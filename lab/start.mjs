// The start of `npm run lab`, which needs nothing but Node.js.
import { startProgram } from "./npm.mjs";

await startProgram("lab/main.ts");
