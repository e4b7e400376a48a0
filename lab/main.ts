import { endWithError } from "./failure";
import { program, withCommand } from "./program";

program()
  .parseAsync(withCommand(process.argv.slice(2)), { from: "user" })
  .catch(endWithError);
