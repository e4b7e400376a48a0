import { readFileSync } from "node:fs";
import { join } from "node:path";

import { Modules } from "../../support/modules/modules";
import { readModules, scriptsFolder, wantedText } from "../../support/modules/repository";
import { breachesOf, breachText } from "../../support/modules/rules";
import { readScript } from "../../support/modules/script";

describe("the scripts", () => {
  const modules = readModules();
  const breaches = breachesOf(modules);
  const exceptions = modules.scripts.flatMap((script) => script.exceptions);

  it('keep the rules of "The shell\'s modules" in CONTRIBUTING.md', () => {
    const others = breaches.filter(({ subject }) => !exceptions.includes(subject));
    expect(others.map(breachText)).toEqual([]);
  });

  it("declare at most twenty exceptions, and need each", () => {
    expect(exceptions.length).toBeLessThanOrEqual(20);
    expect(exceptions.filter((name) => breaches.every(({ subject }) => subject !== name))).toEqual(
      [],
    );
  });

  it("say what they use (`npm run shell:modules` writes those lines)", () => {
    const outdated = modules.scripts.filter(
      (one) => wantedText(modules, one) !== readFileSync(join(scriptsFolder, one.path), "utf8"),
    );
    expect(outdated.map(({ path }) => path)).toEqual([]);
  });
});

/** The rules that some scripts break, with the variable or the function. */
function broken(texts: Record<string, string>): string[] {
  const scripts = Object.entries(texts).map(([path, text]) => readScript(path, text));
  const breaches = breachesOf(new Modules(scripts, new Map()));
  return [...new Set(breaches.map(({ rule, subject }) => `${rule} ${subject}`))];
}

const step = (body: string) => ({ "steps/a/s.sh": `: "\${WANTED:?}"\nmain() { ${body}; }` });
const shared = (body: string) => ({ "host/h.sh": `f() { ${body}; }` });
const lib = {
  "lib/l.sh": 'FOUND=\nPLACE=/x\nfind_it() { FOUND=1; }\nshow() { echo "$FOUND$PLACE"; }',
};

it.each([
  [{ ...lib, ...shared('local a; read -r a; echo "$a$PLACE"; find_it') }, []],
  [{ ...lib, ...shared("PLACE=/y") }, ["1 PLACE"]],
  [{ ...lib, "host/h.sh": "PLACE=/y" }, ["1 PLACE"]],
  [{ ...lib, ...shared('echo "$FOUND"') }, ["2 FOUND"]],
  [{ ...lib, ...shared("PLACE=/y show") }, ["2 PLACE"]],
  [{ ...lib, ...shared("local PLACE=/y; show") }, ["2 PLACE"]],
  [shared("left=1"), ["2 left"]],
  [shared("((count += 1))"), ["2 count"]],
  [shared("for name in a; do :; done"), ["2 name"]],
  [shared('echo "$of_the_caller"'), ["2 of_the_caller"]],
  [{ ...step('echo "$WANTED"'), ...shared('echo "$WANTED"') }, []],
  [step("WANTED=2"), ["3 WANTED="]],
  [{ ...shared('echo "$WANTED"'), "os/o.sh": 'g() { echo "$WANTED"; }' }, ["3 WANTED"]],
  [{ ...shared(":"), "lib/l.sh": "g() { f; }" }, ["4 f"]],
  [{ ...shared(":"), "elsewhere/e.sh": "g() { f; }" }, ["4 f"]],
  [shared(`jq --arg a "$1" '{a: $a}'; echo '{"a": 1}'`), []],
  [shared("jq '.a\n| .b\n| .c\n| .d'"), ["5 f"]],
  [shared(`jq '.a | '"$1"`), ["5 f"]],
  [shared(`printf '{"a":"%s"}' "$1"`), ["5 f"]],
  [shared(`[[ $1 == *'"a":true'* ]]`), ["5 f"]],
])("the check of %j finds %j", (texts, rules) => {
  expect(broken(texts)).toEqual(rules);
});
