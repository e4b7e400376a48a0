import { preflightText } from "../../../components/programs/preflightText";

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
const scripts: Record<string, string> = {
  preflight,
  lib: `# unused is only named here.\n${defined("run_step", "main")}${defined("unused")}`,
  peers: ["on_exit", "optional", "of_servers", "found"].map((name) => defined(name)).join(""),
  sftp: defined("needed", "indirect"),
  debian: defined("indirect"),
};

it.each([
  [{ ROLE: "worker", NEEDS: "" }, []],
  [{ ROLE: "etcd", NEEDS: "" }, ["of_servers"]],
  [{ ROLE: "worker", NEEDS: "btf" }, ["needed", "indirect"]],
  [{ ROLE: "worker", NEEDS: "", OPTIONAL: "x" }, ["optional"]],
  // These stand for values that Pulumi does not know yet.
  [{ ROLE: {}, NEEDS: {}, OPTIONAL: {} }, ["of_servers", "needed", "indirect", "optional"]],
  [{}, ["of_servers", "needed", "indirect"]],
])("with %j, a preflight has the functions that may run", (parameters, further) => {
  const text = preflightText((name) => scripts[name] ?? "", parameters);
  const functions = text.match(/^\w+(?=\(\) \{$)/gm);
  expect(new Set(functions)).toEqual(new Set(["run_step", "main", "on_exit", "found", ...further]));
});
