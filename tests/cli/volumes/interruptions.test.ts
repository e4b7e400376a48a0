// Besides what these tests expect, the world throws at each moment at which a pod could get old data.
import { fakeTerminal } from "../../support/terminal";
import { World } from "./world";

jest.setTimeout(120_000);
beforeEach(() => void fakeTerminal());
afterEach(() => jest.restoreAllMocks());

const move = "move shop/a --to w2";
const cancel = "cancel shop/a";

/** Gives a new world for each moment of a command, in which the command was killed then. At last the command has ended by itself. */
async function* killed(create: () => World | Promise<World>, line: string): AsyncGenerator<World> {
  for (let moment = 0, code; moment === 0 || code === "killed"; moment++) {
    const world = await create();
    code = await world.at(moment).command(line);
    yield world;
  }
}

/** The node on which the pod runs with the newest data, after the first command that `list` prints. */
async function afterAdvice(world: World): Promise<string | undefined> {
  if ((await world.command("list")) !== 0) {
    const [line = "list"] = world.advice();
    await expectSuccess(world, line);
    await expectSuccess(world, "list");
  }
  expect(world.objects.moves).toEqual([]);
  return world.pods[0]?.mounts[0]?.node;
}

async function expectSuccess(world: World, line: string): Promise<void> {
  const before = world.places();
  if ((await world.command(line)) !== 0)
    throw new Error(`with ${before.join(", ")}, \`${line}\` has failed:\n${world.printed}`);
}

describe.each([[["a"]], [["a", "b"]]])("a move of %j", (claims) => {
  const create = (): World => new World().addPod("db", claims);
  const onlyOn = (node: string): string[] => claims.map((claim) => `${node} ${claim} live`);
  const isBound = ({ objects }: World): boolean => JSON.stringify(objects.volumes).includes("w2");
  /** The world in which the move was killed as soon as a directory had this name. */
  async function killedWith(place: string): Promise<World> {
    for await (const world of killed(create, move))
      if (world.places().includes(place)) return world;
    throw new Error(`there never is ${place}`);
  }

  it("that is killed at any moment is finished by the same command", async () => {
    const states = new Set<string>();
    for await (const world of killed(create, move)) {
      for (const place of world.places()) states.add(place);
      await expectSuccess(world, move);
      expect([world.places(), await afterAdvice(world)]).toEqual([onlyOn("w2"), "w2"]);
    }
    expect([...states].filter((place) => place.includes(" a "))).toEqual([
      "w1 a live",
      "w1 a outgoing",
      "w2 a incoming",
      "w2 a verified",
      "w1 a sent-to-w2",
      "w2 a live",
    ]);
  });

  it("can be called off until a claim is bound to the target, and then only be finished", async () => {
    for await (const world of killed(create, move)) {
      const node = isBound(world) ? "w2" : "w1";
      const isRefused = isBound(world) && world.objects.moves.length > 0;
      expect(await world.command(cancel)).toBe(isRefused ? 1 : 0);
      expect(world.advice()).toEqual(isRefused ? [move] : []);
      if (isRefused) await expectSuccess(world, move);
      expect([world.places(), await afterAdvice(world)]).toEqual([onlyOn(node), node]);
    }
  });

  it.each([move, cancel])(
    "whose calling off is killed at any moment, too, ends with `%s`",
    async (line) => {
      for (const place of ["w1 a outgoing", "w2 a incoming", `w1 ${claims.at(-1)} sent-to-w2`]) {
        for await (const world of killed(() => killedWith(place), cancel)) {
          await expectSuccess(world, line);
          expect(await afterAdvice(world)).toBe(line === move ? "w2" : "w1");
        }
      }
    },
  );

  describe("and a restore of etcd from any earlier moment", () => {
    /** Gives each world of `killed` with each of its snapshots. */
    async function* restored(
      make: () => World | Promise<World>,
      line: string,
    ): AsyncGenerator<World> {
      for (let snapshot = 0, isLeft = true; isLeft; snapshot++) {
        isLeft = false;
        for await (const world of killed(make, line)) {
          const objects = [...world.snapshots][snapshot];
          if (objects === undefined) continue;
          isLeft = true;
          world.change(objects);
          for (const pod of world.pods) pod.mounts = [];
          yield world;
        }
      }
    }

    it("leave one command to run, which `list` prints", async () => {
      for await (const world of restored(create, move)) {
        const node = (await afterAdvice(world)) ?? "";
        // A move without a record has no known target, which keeps its copy if the move is called off.
        expect(world.places().filter((place) => !/incoming|verified/.test(place))).toEqual(
          onlyOn(node),
        );
      }
    });

    it("lose nothing if the user calls the move off first", async () => {
      for await (const world of restored(create, move)) {
        await world.command(cancel);
        expect(await afterAdvice(world)).toMatch(/^w[12]$/);
      }
    });

    it("lose nothing after a move that was called off", async () => {
      for await (const world of restored(
        () => killedWith(`w1 ${claims.at(-1)} sent-to-w2`),
        cancel,
      ))
        expect(await afterAdvice(world)).toMatch(/^w[12]$/);
    });

    it("bind the claims again without a copy, also if the source has left the stack", async () => {
      const world = create();
      await expectSuccess(world, move);
      world.lose("w1");
      for (const objects of [...world.snapshots]) {
        world.change(objects);
        for (const pod of world.pods) pod.mounts = [];
        await expectSuccess(world, move);
        expect(world.calls.filter((call) => /send|receive|^w1/.test(call))).toEqual([]);
        expect(await afterAdvice(world)).toBe("w2");
      }
    });

    it.each(["w1", "w3"])("lead to the data after a further move to %s", async (node) => {
      const world = create();
      await expectSuccess(world, move);
      await expectSuccess(world, `move shop/a --to ${node}`);
      for (const objects of [...world.snapshots]) {
        const copy = create();
        copy.directories = world.directories.map((one) => ({ ...one }));
        for (const [claim, data] of world.newest) copy.newest.set(claim, data);
        copy.change(objects);
        for (const pod of copy.pods) pod.mounts = [];
        // The record of the first move knows nothing of the second.
        await copy.command(`${cancel} --yes`);
        expect(await afterAdvice(copy)).toMatch(/^w[123]$/);
      }
    });
  });

  it.each(["w1", "w2", "cp1"])(
    "during which %s stops answering prints the way on",
    async (node) => {
      for (let moment = 0, isCut = true; isCut; moment++) {
        const world = create();
        isCut = false;
        const code = await world
          .at(moment, () => (isCut = !!world.unreachable.add(node)))
          .command(move);
        if (node === "cp1") expect(code).toBe(0);
        if (code !== 0)
          expect(world.printed).toMatch(/no connection[^]*(is called off|no data are lost)/);
        const isCalledOff = world.printed.includes("is called off");
        world.unreachable.clear();
        expect(await afterAdvice(world)).toBe(isCalledOff ? "w1" : "w2");
      }
    },
  );

  describe.each([move, `${cancel} --yes`])("that is killed, followed by `%s`,", (line) => {
    it.each(["w1", "w2"])("loses nothing while %s does not answer", async (node) => {
      for await (const world of killed(create, move)) {
        world.unreachable.add(node);
        await world.command(line);
        world.unreachable.clear();
        expect(await afterAdvice(world)).toMatch(/^w[12]$/);
      }
    });

    it("deletes no whole copy if the source has left the stack", async () => {
      for await (const world of killed(create, move)) {
        const wasBound = isBound(world);
        world.lose("w1");
        const kept = world.kept();
        await world.command(line);
        expect(world.kept()).toEqual(kept);
        if (wasBound) expect(await afterAdvice(world)).toBe("w2");
      }
    });
  });

  it("whose source has left the stack does not end with the copy of an earlier move", async () => {
    async function withOldCopy(): Promise<World> {
      const world = await killedWith(`w2 ${claims.at(-1)} verified`);
      world.unreachable.add("w2");
      await expectSuccess(world, cancel);
      world.unreachable.clear();
      return world;
    }
    for await (const world of killed(withOldCopy, move)) {
      world.lose("w1");
      const isWhole = world.kept().length === claims.length;
      if ((await world.command(move)) === 0) expect(isWhole).toBe(true);
    }
  });

  it("whose target has left the stack is called off, and asks before it gives up writes", async () => {
    for await (const world of killed(create, move)) {
      world.lose("w2");
      // The source is only deleted when the move has succeeded.
      if (world.directories.length < claims.length) continue;
      if (world.kept().length < claims.length) {
        expect([await world.command(cancel, false), world.printed]).toEqual([
          1,
          expect.stringContaining("add --yes"),
        ]);
        for (const { claim, data } of world.directories) world.newest.set(claim, data);
      }
      await expectSuccess(world, `${cancel} --yes`);
      expect([world.places(), await afterAdvice(world)]).toEqual([onlyOn("w1"), "w1"]);
    }
  });

  it("whose claim is deleted ends with a printed command, and leaves no hidden directory", async () => {
    for await (const world of killed(create, move)) {
      if (world.objects.moves.length === 0) continue;
      world.pods.length = 0;
      world.change({ claims: claims.slice(1) });
      if ((await world.command(move)) !== 0) {
        expect(world.advice()).toEqual([cancel]);
        await expectSuccess(world, cancel);
        expect(world.objects.volumes).toHaveLength(claims.length);
      }
      expect([onlyOn("w1"), onlyOn("w2")]).toContainEqual(world.places());
      expect(world.objects.moves).toEqual([]);
    }
  });
});
