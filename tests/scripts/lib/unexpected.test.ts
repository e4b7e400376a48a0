// The place that the message of an unexpected error names must be the place in the repository, however the step has got to the host.
import { programOf, scriptsPath } from "../../../components/programs/bundle";
import type { Step } from "../../../components/steps/steps";
import { Sandbox } from "../../support/sandbox";
import { scriptText } from "../../support/stepContracts";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

/** Returns the place of the first line with this text, such as `lock.sh:12`. */
function placeOf(script: string, text: string): string {
  const lines = scriptText(script).split("\n");
  return `${script}.sh:${lines.findIndex((line) => line.includes(text)) + 1}`;
}

/** Runs a step's program with another `main`, and returns the message. */
function errorOfProgram(step: Step, main: string): string {
  const names = scriptText(step).match(/(?<="\$\{)[A-Z0-9_]+(?=:?\?)/g) ?? [];
  const parameters = names.map((name) => `${name}='x\ny'\n`).join("");
  const program = programOf(step).replace(
    /^run_step \S+\n$(?![^])/m,
    (run) => `main() { ${main}; }\n${run}`,
  );
  return machine.run(["bash", "-s"], `${parameters}ONLY_CHECK=yes\n${program}`).stderr;
}

it("an installed step names the file and the line", () => {
  machine.installScripts("worker");
  machine.stub("install", "exit 1");
  const parameters = "HOST_NAME=w1 CA_CERTIFICATE=x WITHOUT_LOCK=yes";
  const { stderr } = machine.run([`${scriptsPath}/run`, "certificates-worker"], parameters);
  const place = placeOf("certificates-worker", "install -d");
  expect(stderr).toContain(`failed at ${place}: install -d -m 0700 "$PKI" (main run_step`);
});

it.each([
  ["files", "chmod", "set_access 0600 /etc/hosts", 'chmod "$1" "$2"'],
  ["patches", "install", "write_patches '{}'", "install -d"],
])("a joined program names the line in %s.sh", (script, failing, main, command) => {
  machine.stub(failing, "exit 1");
  const stderr = errorOfProgram("repair", main);
  expect(stderr).toContain(`failed at ${placeOf(script, command)}: ${command}`);
});

it("a compact program, which has lost its line numbers, names the function", () => {
  const stderr = errorOfProgram("check-rollback", "look() { ls /nothing 2>&-; }; look");
  expect(stderr).toContain("failed in look: ls /nothing");
});
