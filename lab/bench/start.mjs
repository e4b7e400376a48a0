// The start of `npm run bench`, which needs nothing but Node.js.
import { startProgram } from "../npm.mjs";

await startProgram("lab/bench/run.ts");
