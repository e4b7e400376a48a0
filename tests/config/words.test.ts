import { spawnSync } from "node:child_process";
import { join } from "node:path";

/** Private words that we no longer use, and the field's terms for them. */
const instead: Readonly<Record<string, string>> = {
  "founder|founded the cluster": "the first control plane; initialized",
  "entrust(ed)?": "install certificates",
  roster: "reconcile-members",
  "made anew": "reinstalled, replaced",
  "gone for ever": "permanently lost",
  "by hand": "manually",
  "not fit for": "does not meet the requirements of",
  "what to do:": "fix:",
  "is no DNS label": "is not a valid DNS label",
  "time-outs?": "timeout",
  "packet filters?": "firewall",
  "bring-up|bringUp": "create the cluster",
  "to and fro": "flapping; failback",
  strangers: "removed nodes",
  patiently: "retry_api",
};

/** These files are not ours to word, or are frozen (bench/limit). */
const elsewhere = [
  "lab/build",
  "lab/programs",
  "lab/toolchain",
  "lab/base-image",
  "lab/mirror/server",
];
const excluded = [
  ...elsewhere,
  "lab/bench/limit",
  "package-lock.json",
  "tests/config/words.test.ts",
];

it.each(Object.entries(instead))('nobody has to learn "%s": we say "%s"', (word) => {
  const args = [
    "grep",
    "--line-number",
    "--ignore-case",
    "--extended-regexp",
    "--word-regexp",
    "-I",
  ];
  const paths = excluded.map((path) => `:!${path}`);
  const { status, stdout, stderr } = spawnSync("git", [...args, word, "--", ...paths], {
    cwd: join(__dirname, "..", ".."),
    encoding: "utf8",
  });
  expect(stderr).toBe("");
  expect(stdout).toBe("");
  expect(status).toBe(1);
});
