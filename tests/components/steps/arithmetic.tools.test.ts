import { scriptNames, scriptText } from "../../support/stepContracts";
import { uncheckedValues } from "../../support/uncheckedValues";

const advice =
  'Bash would run a command in these values. Write `x=$(command | as_number)` or `$(as_number "$x")`, and give variables literal names: ' +
  'see "Text from others" in CONTRIBUTING.md.';

const unchecked = uncheckedValues(
  new Map(scriptNames().map((name) => [`${name}.sh`, scriptText(name)])),
);
const findingsIn = (body: string): string[] =>
  uncheckedValues(new Map([["test.sh", `main() {\n${body}\n}\n`]]));

it("only whole numbers reach arithmetic and subscripts, and no value names a variable", () => {
  expect(unchecked.length === 0 ? [] : [advice, ...unchecked]).toEqual([]);
});

it.each([
  "(($1 > 0))",
  "local x=$1; ((x > 0))",
  'local x=0 y; x=$(kube get); y=$x; echo "$((y + 1))"',
  "local x; read -r _ x; [[ $x -gt 0 ]]",
  "local i; X=$(kube get); for ((i = 0; i < X; i++)); do :; done",
  "local x; for x in $1; do ((x)); done",
  'local x=1; echo "$((${x:-$1}))"',
  "minor() { echo; }; (($(minor) > 0))",
  "(($(wc -l; kube get) > 0))",
  "(($(kube get || as_number) > 0))",
  "((BASH_REMATCH[1] > 0))",
  'local -a list; echo "${list[$1]}"',
  "local list=(); list[$1]=x",
  "local list=([$1]=x)",
  'echo "${text:$1}"',
  'echo "${text:0:$1}"',
  'local -A map; echo "$((${map[key]}))"',
  "local -i x",
  "local -n x=$1",
  'local "$1"',
  'let "x = 1"',
  'printf -v "$1" x',
  'read -r "$1"',
  'index_by_name "$1" host name ""',
  'local -A map; unset "map[$1]"',
  "[[ -v $1 ]]",
  'echo "${!1}"',
])("the rule refuses %s", (body) => {
  expect(findingsIn(body)).toHaveLength(1);
});

it.each([
  '(($(as_number "$1") > ${2//[^0-9]/}))',
  "local x; x=$(kube get | as_number); ((x > $# + ${#1} + SECONDS + A_PARAMETER))",
  "local count=0; count=$((count + $(wc -l <file) + $(date +%s)))",
  "local -A map; map[$1]=x; echo \"${map[$1]}\"; unset 'map[$1]'",
  'local list=() i; for i in "${!list[@]}"; do echo "${list[i]:0:2}"; done',
])("the rule accepts %s", (body) => {
  expect(findingsIn(body)).toEqual([]);
});
