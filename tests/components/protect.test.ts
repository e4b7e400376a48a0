import { plan, type Plan } from "../support/product";
import { agent, stackFile } from "../support/stackFile";

const shape = { balancers: 2, virtualIp: true, etcd: 3 };
const protection = (product: Plan) => product.get("random:index/randomId:RandomId", "protection");

/** The URNs of all resources that a resource depends on, directly or not. */
function dependenciesOf(product: Plan, urn: string, found = new Set<string>()): Set<string> {
  const resource = product.resources.find((one) => one.urn === urn);
  for (const dependency of resource?.dependencies ?? []) {
    if (found.has(dependency)) continue;
    found.add(dependency);
    dependenciesOf(product, dependency, found);
  }
  return found;
}

/** `pulumi destroy --skip-preview` does not look for protected resources before it deletes others, but it keeps what they depend on. */
it("with `protect: true`, a protected resource depends on the teardown and the claim of every host", async () => {
  const product = await plan(stackFile(shape, { ...agent, protect: true }));
  expect(protection(product).options.protect).toBe(true);
  const kept = dependenciesOf(product, protection(product).urn);
  const cleaning = [...product.commands.values()].filter(({ inputs }) => "delete" in inputs);
  expect(cleaning).toHaveLength(2 * 10);
  expect(cleaning.filter(({ urn }) => !kept.has(urn)).map(({ name }) => name)).toEqual([]);
});

it("the record of the run's end is protected, and depends on all other resources of the cluster", async () => {
  const product = await plan(stackFile(shape, { ...agent, protect: true }));
  const end = product.get("kubeadm-ha:index:Run", "run-ended");
  const others = product.resources.filter((one) => one !== end && one.parent !== "");
  expect([...end.dependencies].sort()).toEqual(others.map(({ urn }) => urn).sort());
});

it("nothing else is protected, so hosts can be removed", async () => {
  const { resources } = await plan(stackFile(shape, { ...agent, protect: true }));
  const names = resources.filter(({ options }) => options.protect).map(({ name }) => name);
  expect(names).toEqual(["protection", "run-ended"]);
});

it("nothing is protected by default", async () => {
  const product = await plan(stackFile(shape, agent));
  expect(product.resources.filter(({ options }) => options.protect)).toEqual([]);
});
