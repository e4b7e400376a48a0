/** node:child_process, whose programs get Jest's process.env. */
export function childProcess() {
  const real = jest.requireActual("node:child_process");
  return {
    ...real,
    spawn: (program: string, args: string[]) => real.spawn(program, args, { env: process.env }),
  };
}

/** node:os with the folders of Jest's process.env. */
export function os() {
  const real = jest.requireActual("node:os");
  return {
    ...real,
    homedir: () => process.env["HOME"],
    tmpdir: () => process.env["TMPDIR"] ?? real.tmpdir(),
  };
}
