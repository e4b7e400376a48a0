import { randomInt } from "node:crypto";

import type { SpecInput } from "../../config/schema/spec";
import { plan, stepOf, type Plan } from "../support/product";
import type { Registration } from "../support/registrations";
import { agent, hosts, stackFile, type Shape } from "../support/stackFile";

const oneOf = <T>(...values: T[]): T => values[randomInt(values.length)]!;

function randomShape(): Shape {
  const etcd = oneOf(0, oneOf(3, 5, 7));
  return {
    workers: randomInt(5),
    balancers: randomInt(1, 4),
    kind: oneOf("haproxy", "nginx"),
    virtualIp: oneOf(true, false),
    controlPlanes: etcd === 0 ? oneOf(1, 3, 5, 7) : randomInt(1, 8),
    etcd,
  };
}

/**
 * All combinations of etcd's topology and the load balancers: one, two with a virtual IP, two behind a DNS name. Their kind does not
 * change which resources there are.
 */
const matrix: readonly Shape[] = ([0, 3] as const).flatMap((etcd) => {
  const [kind, other] =
    etcd === 0 ? (["haproxy", "nginx"] as const) : (["nginx", "haproxy"] as const);
  return [
    { controlPlanes: 1, workers: 0, balancers: 1, kind, virtualIp: false, etcd },
    { controlPlanes: 3, workers: 2, balancers: 2, kind: other, virtualIp: true, etcd },
    { controlPlanes: 1, workers: 1, balancers: 2, kind, virtualIp: false, etcd },
  ];
});

/** The matrix, a cluster with the most members and with names of two digits, and a random one: the names of the tests show them. */
const shapes: readonly Shape[] = [
  ...matrix,
  { controlPlanes: 7, workers: 10, balancers: 3, kind: "haproxy", virtualIp: true, etcd: 7 },
  randomShape(),
];

const stepsOfWorkers = [
  ...["preflight", "teardown", "claim", "upload", "prepare", "certificates", "join", "update"],
  ...["firewall", "dismiss-hosts"],
];

/** The steps that have all hosts' addresses for the firewall, on each host of this shape. */
const firewallStepsOf = (shape: Shape): string[] =>
  [
    ...namesOf("lb", shape.balancers),
    ...namesOf("etcd", shape.etcd),
    ...namesOf("cp", shape.controlPlanes),
    ...namesOf("w", shape.workers),
  ].flatMap((name) => [`${name}-preflight`, `${name}-firewall`, `${name}-dismiss-hosts`]);

const plans = new Map<string, Promise<Plan>>();
/** The product's resources for a shape. They are registered only once. */
function planOf(shape: Shape): Promise<Plan> {
  const key = JSON.stringify(shape);
  const known = plans.get(key) ?? plan(stackFile(shape, agent));
  plans.set(key, known);
  return known;
}

/** Names of the resources that are created, deleted, or have other inputs. */
function difference(before: Plan, after: Plan): string[] {
  const [was, is] = [before, after].map(
    ({ resources }) => new Map(resources.map(({ urn, inputs }) => [urn, JSON.stringify(inputs)])),
  );
  const names = new Map(
    [...before.resources, ...after.resources].map(({ urn, name }) => [urn, name]),
  );
  return [...names]
    .filter(([urn]) => was?.get(urn) !== is?.get(urn))
    .map(([, name]) => name)
    .sort();
}

/** A cycle of dependencies and parents, if there is one. */
function cycle(resources: readonly Registration[]): string | undefined {
  const edges = new Map(
    resources.map((r) => [r.urn, [...r.dependencies, r.parent].filter(Boolean)]),
  );
  const done = new Set<string>();
  const visit = (urn: string, above: readonly string[]): string | undefined => {
    if (above.includes(urn)) return [...above, urn].join(" → ");
    if (done.has(urn)) return undefined;
    for (const next of edges.get(urn) ?? []) {
      const found = visit(next, [...above, urn]);
      if (found !== undefined) return found;
    }
    done.add(urn);
    return undefined;
  };
  return resources.map(({ urn }) => visit(urn, [])).find((found) => found !== undefined);
}

/** The names of all Commands that one depends on, directly or not. */
function allDependencies(product: Plan, name: string): Set<string> {
  const found = new Set<string>();
  const visit = (one: string): void => {
    for (const next of product.commands.has(one) ? product.edges(one) : preflightsOf(product)) {
      if (!found.has(next)) {
        found.add(next);
        visit(next);
      }
    }
  };
  visit(name);
  return found;
}

function namesOf(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i + 1}`);
}

/** The dependencies of `hosts-ready`. */
function preflightsOf(product: Plan): string[] {
  return [...product.commands.keys()].filter((name) => name.endsWith("-preflight"));
}

describe.each(shapes)("a cluster of %j", (shape) => {
  let product: Plan;
  beforeAll(async () => {
    product = await planOf(shape);
  });

  it("has a graph without cycles, whose dependencies all exist, and no URN twice", () => {
    const urns = new Set(product.resources.map(({ urn }) => urn));
    expect(urns.size).toBe(product.resources.length);
    for (const { dependencies } of product.resources) {
      expect(dependencies.filter((urn) => !urns.has(urn))).toEqual([]);
    }
    expect(cycle(product.resources)).toBeUndefined();
  });

  it("is initialized once, after all preflights have passed and all load balancers are configured", () => {
    const commandsOf = (step: string): string[] =>
      [...product.commands.values()]
        .filter((command) => stepOf(command) === step)
        .map(({ name }) => name);
    expect(commandsOf("init")).toEqual(["init"]);
    expect(commandsOf("init-etcd")).toEqual(shape.etcd === 0 ? [] : ["etcd-init"]);
    const before = allDependencies(product, "init");
    for (const name of preflightsOf(product)) expect(before).toContain(name);
    for (const name of namesOf("lb", shape.balancers))
      expect(before).toContain(`${name}-configure`);
    expect(before).toContain("cp1-certificates");
    expect([...before].filter((name) => /^(cp|w)\d+-join$|^w\d+-prepare$/.test(name))).toEqual([]);
    // All members of an external etcd must have joined.
    for (const name of namesOf("etcd", shape.etcd)) expect(before).toContain(`${name}-join`);
  });

  it("has an external etcd whose members join one after the other, without waiting for other hosts' preparation", () => {
    namesOf("etcd", shape.etcd).forEach((name, i) => {
      const previous = i === 0 ? "etcd-check-members" : `etcd${i}-join`;
      expect(product.edges(`${name}-join`)).toEqual([previous, `${name}-certificates`].sort());
      const before = allDependencies(product, `${name}-join`);
      expect(before).toContain("etcd-init");
      expect(
        [...before].filter((one) => /^(cp|w|lb)\d+-(prepare|firewall|certificates)$/.test(one)),
      ).toEqual([]);
    });
  });

  it("is joined by all nodes at the same time, but by control planes with stacked etcd one after the other", () => {
    const expectJoin = (name: string, previous: readonly string[] = []): void =>
      expect(product.edges(`${name}-join`)).toEqual(
        [...previous, `${name}-certificates`, `cp${shape.controlPlanes}-encrypt`].sort(),
      );
    for (const name of namesOf("w", shape.workers)) expectJoin(name, ["join-credentials"]);
    namesOf("cp", shape.controlPlanes).forEach((name, i) =>
      expectJoin(name, i === 0 || shape.etcd > 0 ? [] : [`cp${i}-join`]),
    );
    const joins = product.edges("reconcile-members").filter((edge) => edge.endsWith("-join"));
    expect(joins).toHaveLength(shape.controlPlanes + shape.workers);
  });

  it("has its control planes updated one after the other, before etcd members are removed", () => {
    const controlPlanes = namesOf("cp", shape.controlPlanes);
    controlPlanes.forEach((name, i) => {
      const before = [
        ...namesOf("etcd", shape.etcd).map((one) => `${one}-join`),
        ...(shape.etcd === 0 ? [] : ["etcd-check-members"]),
        ...controlPlanes.map((one) => `${one}-certificates`),
        i === 0 ? "check-members" : `cp${i}-update`,
      ];
      expect(product.edges(`${name}-update`)).toEqual(before.sort());
    });
    expect(product.edges("cp1-encrypt")).toEqual([`cp${shape.controlPlanes}-update`]);
    if (shape.etcd === 0) return;
    expect(product.edges("etcd-reconcile-members")).toContain(`cp${shape.controlPlanes}-encrypt`);
    expect(product.edges("verify")).toContain("etcd-reconcile-members");
  });

  it("has its load balancers configured one after the other", () => {
    namesOf("lb", shape.balancers).forEach((name, i) => {
      expect(product.edges(`${name}-configure`)).toEqual(
        i === 0 ? [`${name}-firewall`] : [`lb${i}-configure`, `${name}-firewall`],
      );
    });
  });

  it("has all hosts prepared at the same time: none waits for the preparation of another one", () => {
    for (const name of product.commands.keys()) {
      const [host, step] = [name.replace(/-[a-z]+$/, ""), name.split("-").at(-1) ?? ""];
      if (!["prepare", "firewall", "certificates"].includes(step)) continue;
      const others = [...allDependencies(product, name)].filter(
        (one) => !one.startsWith(`${host}-`),
      );
      expect(others.filter((one) => !/-preflight$|^hosts-ready$/.test(one))).toEqual([]);
    }
  });

  it("with one more worker changes only that worker, the firewalls, join-credentials, check-members, reconcile-members and verify", async () => {
    const after = await planOf({ ...shape, workers: shape.workers + 1 });
    const added = `w${shape.workers + 1}`;
    const own = stepsOfWorkers.map((step) => `${added}-${step}`);
    // The worker's two components are Host and WorkerNode.
    const expected = [
      added,
      added,
      ...own,
      ...firewallStepsOf(shape),
      "join-credentials",
      "check-members",
      "reconcile-members",
      "verify",
    ];
    expect(difference(product, after)).toEqual(expected.sort());
  });

  it("with two more control planes also changes the load balancers and the firewalls, but nothing else on other nodes", async () => {
    const count = shape.controlPlanes;
    // Seven is the maximum: then two are removed instead.
    const other = await planOf({ ...shape, controlPlanes: count < 6 ? count + 2 : count - 2 });
    const more = Math.max(count, count < 6 ? count + 2 : 0);
    const own = new RegExp(`^cp(${more}|${more - 1})(-|$)`);
    const balancers = namesOf("lb", shape.balancers).flatMap((name) => [
      `${name}-configure`,
      `${name}-verify`,
    ]);
    // In a running cluster, `watch-roster` keeps its servers from the state (kubernetes/roster.test.ts).
    const changed = difference(product, other).filter((name) => !name.endsWith("-watch-roster"));
    expect(changed.filter((name) => !own.test(name))).toEqual(
      [
        ...[...balancers, "publish-roster", "check-members", "reconcile-members", "verify"],
        ...firewallStepsOf({ ...shape, controlPlanes: more - 2 }),
        // They have members of a stacked etcd.
        ...(shape.etcd === 0 ? ["backups-check"] : []),
      ].sort(),
    );
  });

  it("with two more etcd members changes etcd, the control planes' updates and the firewalls, but nothing else on other hosts", async () => {
    if (shape.etcd === 0) return;
    const count = shape.etcd;
    const other = await planOf({ ...shape, etcd: count < 6 ? count + 2 : count - 2 });
    const more = Math.max(count, count < 6 ? count + 2 : 0);
    const own = new RegExp(`^(etcd-)?etcd(${more}|${more - 1})(-|$)`);
    // Their inputs change, but they ignore it.
    const initializations = ["etcd-init", "init"];
    const expected = [
      ...namesOf("etcd", more - 2).map((name) => `${name}-join`),
      ...namesOf("cp", shape.controlPlanes).flatMap((name) => [
        `${name}-update`,
        `${name}-verify-kubelets`,
        `${name}-etcd-guard`,
      ]),
      ...firewallStepsOf({ ...shape, etcd: more - 2 }),
      ...["etcd-check-members", "etcd-reconcile-members", "backups-check"],
      // They have kubeadm's configuration, too.
      ...["addons", "publish-roster", "verify"],
    ];
    expect(
      difference(product, other).filter(
        (name) => !own.test(name) && !initializations.includes(name),
      ),
    ).toEqual(expected.sort());
    for (const name of initializations) {
      expect(product.command(name).options.ignoreChanges).toEqual(["*"]);
    }
  });

  it("with its workers in another order changes no host", async () => {
    const file = stackFile(shape, agent);
    const after = await plan({ ...file, workers: [...(file.workers ?? [])].reverse() });
    const urns = ({ resources }: Plan): string[] => resources.map(({ urn }) => urn).sort();
    expect(urns(after)).toEqual(urns(product));
    const changed = difference(product, after);
    const steps = ["check-members", "reconcile-members", "verify"];
    expect(changed.filter((name) => !steps.includes(name))).toEqual([]);
  });
});

it("a new worker changes all hosts where `hostsEntries` writes the nodes to /etc/hosts", async () => {
  const network = { hostsEntries: true };
  const before = await plan(stackFile({ workers: 1 }, { ...agent, network }));
  const after = await plan(stackFile({ workers: 2 }, { ...agent, network }));
  expect(difference(before, after)).toEqual(
    expect.arrayContaining(["lb1-prepare", "cp1-prepare", "w1-prepare"]),
  );
});

it("names depend on the host's name, not on its position in the stack file", async () => {
  const workers: SpecInput["workers"] = hosts("w", 3, 100);
  // With a trusted network, the other hosts' firewalls do not name the worker.
  const more = { ...agent, firewall: { trustedNetworks: ["192.168.1.0/24"] } };
  const before = await plan(stackFile({}, { ...more, workers }));
  const after = await plan(stackFile({}, { ...more, workers: workers.slice(1) }));
  expect(difference(before, after)).toEqual(
    [
      // The worker's two components.
      ...["w1", "w1", ...stepsOfWorkers.map((step) => `w1-${step}`)],
      ...["check-members", "join-credentials", "reconcile-members", "verify"],
    ].sort(),
  );
});
