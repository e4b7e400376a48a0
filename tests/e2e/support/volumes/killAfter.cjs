// Node.js loads this file before `kubeadm-ha volumes`. It kills that process as soon as the step with the action in KILL_AFTER has ended.
const childProcess = process.getBuiltinModule("node:child_process");

const { spawn } = childProcess;
childProcess.spawn = (...args) => {
  const child = spawn(...args);
  const { stdin } = child;
  for (const method of stdin ? ["write", "end"] : []) {
    const original = stdin[method].bind(stdin);
    stdin[method] = (text, ...rest) => {
      if (typeof text === "string" && text.includes(`\nACTION='${process.env.KILL_AFTER}'\n`))
        child.prependListener("close", () => process.kill(process.pid, "SIGKILL"));
      return original(text, ...rest);
    };
  }
  return child;
};
