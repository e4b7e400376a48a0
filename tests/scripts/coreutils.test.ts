// What the scripts expect of coreutils. Other tests replace `df` with a stub, which accepts any option. The layer `uutils` repeats this file.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { Sandbox } from "../support/sandbox";

const checkout = join(__dirname, "../..");
const machine = new Sandbox();
afterAll(() => machine.remove());

const scripts = execFileSync("find", ["components", "cli", "-name", "*.sh"], {
  cwd: checkout,
  encoding: "utf8",
})
  .trim()
  .split("\n")
  .map((file) => readFileSync(join(checkout, file), "utf8").replace(/^\s*#.*/gm, ""))
  .join("\n");

/** Each distinct text of the scripts that the pattern matches. */
function callsLike(pattern: RegExp): string[] {
  const calls = [...new Set(scripts.match(pattern))];
  expect(calls.length).toBeGreaterThan(1);
  return calls;
}

/** The calls that fail, with what they say. */
function failures(calls: readonly string[]): string {
  const lines = calls.map(
    (call) => `${call} >/dev/null || echo "failed: ${call.replaceAll('"', "")}"`,
  );
  const { stdout, stderr } = machine.run(["bash", "-c", lines.join("\n")], "");
  return stdout + stderr;
}

it("the programs are those that the layer names", () => {
  const { stdout } = machine.run(["bash", "-c", "df --version"], "");
  expect(stdout.includes("GNU")).toBe(process.env["KUBEADM_HA_UUTILS"] === undefined);
});

it("df and du know all options that the scripts give them", () => {
  machine.link("/etc/mtab", "/proc/self/mounts");
  const calls = callsLike(/\bd[fu]( -x [a-z]+| -[\w=,-]+(?![\w=,'"-]))+/g);
  expect(failures(calls.map((call) => `${call} /usr/share/base-files`))).toBe("");
});

it("date knows all formats that the scripts give it", () => {
  const formats = callsLike(/(?<=\bdate [^|()\n]*|format=)\+%[\w%:.-]*/g);
  expect(failures(formats.map((format) => `command date -u ${format}`))).toBe("");
});

it.each([
  ["openssl", "Jan  4 03:00:09 2027 GMT", "2027-01-04T03:00:09Z"],
  ["openssl", "Dec 28 23:59:59 2049 GMT", "2049-12-28T23:59:59Z"],
  ["HTTP", "Tue, 08 Jun 2027 03:00:09 GMT", "2027-06-08T03:00:09Z"],
  ["systemd", "Mon 2027-01-04 03:00:09 UTC", "2027-01-04T03:00:09Z"],
])("a date of %s is read in any time zone: %s", (_, printed, time) => {
  expect(machine.bash(`TZ=JST-9 epoch_seconds <<<'${printed}'`)).toEqual({
    code: 0,
    stdout: `${Date.parse(time) / 1000}\n`,
    stderr: "",
  });
});
