// `npm run shell:modules`: writes the scripts' `# Uses` lines, and prints where the scripts break a rule.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { readModules, scriptsFolder, wantedText } from "./repository";
import { breachesOf, breachText } from "./rules";

const modules = readModules();
for (const script of modules.scripts) {
  const [file, wanted] = [join(scriptsFolder, script.path), wantedText(modules, script)];
  if (wanted !== readFileSync(file, "utf8")) writeFileSync(file, wanted);
}
const exceptions = modules.scripts.flatMap((script) => script.exceptions);
const breaches = breachesOf(modules).filter(({ subject }) => !exceptions.includes(subject));
for (const text of breaches.map(breachText).sort()) process.stdout.write(`${text}\n`);
