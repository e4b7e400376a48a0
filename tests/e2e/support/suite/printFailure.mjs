/** A reporter for Jest, which prints a failed test at once. Jest's own reporter waits for the end of the scenario. */
export default class {
  onTestCaseResult(_, { status, fullName, failureMessages }) {
    if (status !== "failed") return;
    process.stderr.write(`\nfailed: ${fullName}\n${failureMessages.join("\n")}\n`);
  }
}
