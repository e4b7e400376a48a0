// Tests lib/json.sh.
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
});
afterEach(() => machine.remove());

it("a text cannot end its string, or begin another line", () => {
  const { stdout } = machine.bash(String.raw`json_object text=$'a\\","b":=\n&' empty= count:=2`);
  expect(JSON.parse(stdout)).toEqual({ text: 'a\\","b":=?&', empty: "", count: 2 });
});

it("a list has a value for each line, and is left out without lines", () => {
  const { stdout } = machine.bash("seq 2 | json_list_under some; json_list_under none </dev/null");
  expect(stdout).toBe('{"some":[1,2]}\n');
});
