import { assignments } from "../../../components/text/assignments";
import { withSudo } from "../../../components/programs/stepCommand";
import { plan, type Plan } from "../../support/product";
import { agent, hosts, stackFile } from "../../support/stackFile";

const old = { name: "w1", address: "192.168.1.101" };

/** A run with these workers in a stack that has had w1. */
function run(workers: { name: string; address: string; gone?: boolean }[]): Promise<Plan> {
  const stdin = assignments({ HOST_NAME: old.name, ADDRESS: old.address });
  const entries = workers.map((one) => ({ ...hosts("w", 1, 100)[0], ...one }));
  return plan(stackFile({}, { ...agent, workers: entries }), {
    inState: ["w1-claim"],
    state: {
      "w1-preflight": { stdin: withSudo(old.name, "admin") + stdin },
      "w1-teardown": { stdin: assignments({ HOST_NAME: old.name, ROLE: "worker" }) },
    },
  });
}
const commandsOfOld = ({ commands }: Plan): string[] =>
  [...commands.keys()].filter((name) => name.startsWith("w1-")).sort();

it.each([
  ["was deleted", []],
  ["has `gone: true`", [{ ...old, gone: true }]],
])(
  "a host is not torn down at an address that another has got, if its entry %s",
  async (_, kept) => {
    const product = await run([...kept, { ...old, name: "w2" }]);
    expect(commandsOfOld(product)).toEqual(["w1-claim", "w1-teardown"]);
    for (const name of commandsOfOld(product)) {
      expect(product.command(name).options).toMatchObject({
        retainOnDelete: true,
        ignoreChanges: ["*"],
      });
    }
  },
);

it("a host whose address nobody has got is torn down", async () => {
  expect(commandsOfOld(await run([{ name: "w2", address: "192.168.1.102" }]))).toEqual([]);
});
