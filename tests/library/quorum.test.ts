import { recordOf } from "../../config/settings/settingsRecord";
import { resolveSettings } from "../../config/settings/stackSettings";
import { refuseLossOfEtcd } from "../../library/quorum";
import { formerState } from "../support/formerState";
import { registrations } from "../support/registrations";
import { agent, stackFile, type Shape } from "../support/stackFile";

type Change = (host: any) => object;

function settings(shape: Partial<Shape>, change: Change, more: object = {}) {
  const file: any = stackFile(shape, { ...agent, ...more });
  for (const host of [...file.controlPlanes, ...file.workers, ...(file.etcd?.hosts ?? [])])
    Object.assign(host, change(host));
  const secrets = {
    sshPrivateKey: undefined,
    backupCredentials: undefined,
    secretFiles: undefined,
  };
  return resolveSettings({
    fileName: "",
    defaultName: "test",
    values: file,
    encryptedKeys: [],
    ...secrets,
  });
}

/** The refusal of a change; `undefined` if it is accepted. */
async function refusal(
  before: any,
  now: any,
  inState = ["prod-settings", "prod-init"],
): Promise<string | undefined> {
  const outputsInState = { "prod-settings": { settings: JSON.stringify(recordOf(before)) } };
  const { result: state } = await registrations(
    () => formerState("prod"),
    () => ({}),
    {
      project: "p",
      stack: "test",
      preview: true,
      inState,
      outputsInState,
    },
  );
  try {
    return void refuseLossOfEtcd("prod", state, now);
  } catch (error) {
    return (error as Error).message;
  }
}

const ids =
  (...replaced: string[]): Change =>
  ({ name }) => ({ machineId: replaced.includes(name) ? `new-${name}` : name });
const moved: Change = ({ address }) => ({ address: address.replace("168.1.", "168.2.") });

it.each([
  [{}, ["cp1", "w1", "w2"], false],
  [{}, ["cp1", "cp3"], true],
  [{ controlPlanes: 1 }, ["cp1"], true],
  [{ controlPlanes: 5 }, ["cp1", "cp2"], false],
  [{ controlPlanes: 5 }, ["cp1", "cp2", "cp3"], true],
  [{ etcd: 3 }, ["cp1", "cp2", "cp3", "etcd1"], false],
  [{ etcd: 3 }, ["etcd1", "etcd2"], true],
])("in %j, replacing %j is refused: %s", async (shape, replaced, isRefused) => {
  const message = await refusal(settings(shape, ids()), settings(shape, ids(...replaced)));
  expect(message?.includes(`replaces the machines of ${replaced.join(", ")},`) ?? false).toBe(
    isRefused,
  );
});

it("without ids, the addresses tell the machines apart; with ids they do not count", async () => {
  expect(
    await refusal(
      settings({}, () => ({})),
      settings({}, moved),
    ),
  ).toContain("3 of etcd's 3 members");
  expect(
    await refusal(
      settings({}, ids()),
      settings({}, (host) => ({ ...ids()(host), ...moved(host) })),
    ),
  ).toBeUndefined();
});

it("ids can be added to a running cluster", async () => {
  expect(
    await refusal(
      settings({}, () => ({})),
      settings({}, ids()),
    ),
  ).toBeUndefined();
});

it("a new restore may replace all machines, but one that was left in the program may not", async () => {
  const restore = (reason: string) => ({ restore: { from: "latest", reason } });
  const before = settings({}, ids(), restore("first"));
  const all = ids("cp1", "cp2", "cp3");
  expect(await refusal(before, settings({}, all, restore("second")))).toBeUndefined();
  expect(await refusal(before, settings({}, all, restore("first")))).toContain(
    "would lose its data",
  );
});

it("a cluster that was never initialized has nothing to lose", async () => {
  expect(
    await refusal(settings({}, ids()), settings({}, ids("cp1", "cp2")), ["prod-settings"]),
  ).toBeUndefined();
});

it.each(["gone", "maintenance"])("a member with %s: true is not among the rest", async (key) => {
  const without =
    (absent: string, ...replaced: string[]): Change =>
    (host) => ({ ...ids(...replaced)(host), ...(host.name === absent && { [key]: true }) });
  const of = (shape: Partial<Shape>, change: Change) =>
    refusal(settings(shape, ids()), settings(shape, change));
  expect(await of({}, without("cp3", "cp2"))).toMatch(
    /without cp3 already[^]*bring back cp3 first/,
  );
  expect(await of({}, without("cp3"))).toBeUndefined();
  expect(await of({}, without("w1", "cp2"))).toBeUndefined();
  expect(await of({ controlPlanes: 5 }, without("cp3", "cp2"))).toBeUndefined();
});

it("counts the members of an existing etcd that run on the machines", async () => {
  const etcd = {
    topology: "existing",
    endpoints: ["192.168.1.21", "cp2", "etcd.example.com"].map((host) => `https://${host}:2379`),
  };
  const stack = (...replaced: string[]) => {
    const stacked = settings({}, ids(...replaced));
    return { ...stacked, spec: { ...stacked.spec, etcd } };
  };
  expect(await refusal(stack(), stack("cp1", "cp3"))).toBeUndefined();
  expect(await refusal(stack(), stack("cp1", "cp2"))).toContain("2 of etcd's 3 members");
});
