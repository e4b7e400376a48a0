// The start of `npm test`, which needs nothing but Node.js.
import { startProgram } from "../../lab/npm.mjs";

await startProgram("tests/runner/run.ts");
