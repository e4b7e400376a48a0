import { withoutSkippedCalls } from "../../../components/programs/preflightText";
import { usedCode } from "../../../components/programs/usedCode";

const preflight = `: "\${ROLE:?}" "\${NEEDS?}" "\${OPTIONAL:=}"
trap on_exit EXIT
main() {
  [[ -z $NEEDS ]] || needed <<<"$NEEDS"
  [[ -z $OPTIONAL ]] || optional
  [[ $ROLE == worker ]] || of_servers "$ROLE"
  [[ -z $FOUND ]] || found
}
`;
const defined = (name: string, body = ":"): string => `${name}() {\n  ${body}\n}\n`;
const scripts = [
  `# unused is only named here.\n${defined("run_step", "main")}${defined("unused")}`,
  ["on_exit", "optional", "of_servers", "found"].map((name) => defined(name)).join(""),
  defined("needed", "indirect"),
  defined("indirect"),
  preflight,
];

it.each([
  [{ ROLE: "worker", NEEDS: "" }, []],
  [{ ROLE: "etcd", NEEDS: "" }, ["of_servers"]],
  [{ ROLE: "worker", NEEDS: "btf" }, ["needed", "indirect"]],
  [{ ROLE: "worker", NEEDS: "", OPTIONAL: "x" }, ["optional"]],
  // These stand for values that Pulumi does not know yet.
  [{ ROLE: {}, NEEDS: {}, OPTIONAL: {} }, ["of_servers", "needed", "indirect", "optional"]],
  [{}, ["of_servers", "needed", "indirect"]],
])("with %j, a preflight has the functions that may run", (parameters, further) => {
  const text = usedCode(withoutSkippedCalls(scripts, parameters), "run_step");
  const functions = text.match(/^\w+(?=\(\) \{$)/gm);
  expect(new Set(functions)).toEqual(new Set(["run_step", "main", "on_exit", "found", ...further]));
});

it("keeps a variable, and its file's other lines, only if used code names it", () => {
  const library = `USED=/a\nUNUSED=/b\nLIST=(a b)\nexport FOR_PROGRAMS=1\n${defined("show", 'echo "$USED"')}`;
  const codeWith = (main: string): string => usedCode(["", library, defined("main", main)], "main");
  expect(codeWith("show").match(/\w+(?==)/g)).toEqual(["USED"]);
  expect(codeWith('echo "${LIST[0]}"').match(/\w+(?==)/g)).toEqual(["LIST", "FOR_PROGRAMS"]);
});
