import { spawn } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { keyOf } from "../build/key";
import { ensure, isBuilt, type BuildContext, type Recipe } from "../build/recipe";
import { lines, type Progress } from "../output";

let home: string;
let lab: string;
let cache: string;
let printed: string[];
let report: Progress;

beforeEach(() => {
  home = mkdtempSync(path.join(tmpdir(), "kha-recipe-"));
  lab = path.join(home, "lab");
  cache = path.join(home, "cache");
  mkdirSync(path.join(lab, "sources"), { recursive: true });
  mkdirSync(cache);
  writeFileSync(path.join(lab, "sources/a"), "one");
  writeFileSync(path.join(lab, "sources/b"), "two");
  printed = [];
  report = lines((text) => printed.push(text));
});

afterEach(() => rmSync(home, { recursive: true, force: true }));

/** A recipe that writes its name and counts its builds. */
function recipe(name: string, more: Partial<Recipe> = {}): Recipe & { built: number } {
  const result = {
    built: 0,
    name,
    inputs: [],
    build(context: BuildContext): Promise<void> {
      result.built++;
      writeFileSync(path.join(context.out, "result"), name);
      return Promise.resolve();
    },
    ...more,
  };
  return result;
}

const make = (...recipes: Recipe[]): Promise<Map<string, string>> =>
  ensure(recipes, report, { lab, cache });

/** The complete entries of the cache, without locks, logs and temporary files. */
const entries = (): string[] => readdirSync(cache).filter((name) => /-[0-9a-f]{16}$/.test(name));
const unfinished = (): string[] => readdirSync(cache).filter((name) => name.includes(".tmp-"));

describe("ensure", () => {
  test("builds a missing entry once, and reports it in a line", async () => {
    const one = recipe("one");
    expect(isBuilt(one, { lab, cache })).toBe(false);
    const found = await make(one);
    expect(isBuilt(one, { lab, cache })).toBe(true);
    expect(readFileSync(path.join(found.get("one") ?? "", "result"), "utf8")).toBe("one");
    expect(printed.join("")).toMatch(/one: built \(\d+\.\d s\)/);
    printed.length = 0;
    expect(await make(one)).toEqual(found);
    expect(one.built).toBe(1);
    expect(printed).toEqual([]);
  });

  test("a changed input only rebuilds the recipes that depend on it", async () => {
    const a = recipe("a", { inputs: ["sources/a"] });
    const b = recipe("b", { inputs: ["sources/b"] });
    const fed = recipe("fed", { needs: [a] });
    await make(fed, b);
    writeFileSync(path.join(lab, "sources/a"), "changed");
    await make(fed, b);
    expect([a.built, fed.built, b.built]).toEqual([2, 2, 1]);
    // The old entries are kept: the old sources need no new build.
    writeFileSync(path.join(lab, "sources/a"), "one");
    await make(fed, b);
    expect([a.built, fed.built, b.built]).toEqual([2, 2, 1]);
  });

  test("needed recipes are built first and once, and their folders can be read", async () => {
    const order: string[] = [];
    const noting = (name: string, needs: Recipe[]): Recipe => ({
      name,
      inputs: [],
      needs,
      build(context) {
        for (const need of needs) expect(existsSync(context.of(need))).toBe(true);
        order.push(name);
        return Promise.resolve();
      },
    });
    const base = noting("base", []);
    const left = noting("left", [base]);
    const right = noting("right", [base]);
    await make(noting("top", [left, right]));
    expect(order[0]).toBe("base");
    expect(order.at(-1)).toBe("top");
    expect(order).toHaveLength(4);
  });

  test("two independent recipes are built at the same time, never three", async () => {
    let now = 0;
    let most = 0;
    const slow = (name: string): Recipe =>
      recipe(name, {
        async build() {
          most = Math.max(most, ++now);
          await new Promise((resolve) => setTimeout(resolve, 60));
          now--;
        },
      });
    await make(slow("one"), slow("two"), slow("three"), slow("four"));
    expect(most).toBe(2);
  });

  test("a failed build leaves no entry, reports the last lines of output, and can be repeated", async () => {
    let broken = true;
    const one = recipe("one", {
      async build(context) {
        writeFileSync(path.join(context.out, "half"), "");
        await context.run("sh", ["-c", broken ? "echo no such header >&2; exit 3" : "true"]);
      },
    });
    await expect(make(one)).rejects.toThrow(/status 3:\n {4}no such header\n.*\.log/);
    expect([...entries(), ...unfinished()]).toEqual([]);
    broken = false;
    const entry = (await make(one)).get("one") ?? "";
    expect(readdirSync(entry)).toEqual(["half"]);
  });

  test("a failure stops the other running build, and starts no further one", async () => {
    const never = recipe("never");
    const bad = recipe("bad", {
      build: (context) => context.run("sh", ["-c", "sleep 0.1; exit 1"]),
    });
    const long = recipe("long", { build: (context) => context.run("sleep", ["60"]) });
    const began = Date.now();
    await expect(make(long, bad, never)).rejects.toThrow("status 1");
    expect(Date.now() - began).toBeLessThan(10_000);
    expect(never.built).toBe(0);
    expect([...entries(), ...unfinished()]).toEqual([]);
  });

  test("the next build removes what a killed one has left", async () => {
    const script = path.join(home, "build.ts");
    const module = (name: string): string =>
      JSON.stringify(path.join(__dirname, "../../lab", name));
    writeFileSync(
      script,
      `import { ensure } from ${module("build/ensure")};
       import { lines } from ${module("output")};
       import { writeFileSync } from "node:fs";
       const one = { name: "one", inputs: [], async build(context) {
         writeFileSync(context.out + "/half", ""); console.log("half");
         await context.run("sleep", ["60"]);
       } };
       void ensure([one], lines(), { lab: ${JSON.stringify(lab)}, cache: ${JSON.stringify(cache)} });`,
    );
    const tsx = require.resolve("tsx/cli");
    const child = spawn(process.execPath, ["--import", "tsx", script], {
      cwd: path.dirname(path.dirname(tsx)),
      stdio: ["ignore", "pipe", "inherit"],
    });
    await new Promise((resolve) => child.stdout.once("data", resolve));
    const gone = new Promise((resolve) => child.once("exit", resolve));
    child.kill("SIGKILL");
    await gone;
    expect(entries()).toEqual([]);
    expect(unfinished()).toHaveLength(1);

    // The lock of the killed process does not block.
    const entry = (await make(recipe("one"))).get("one") ?? "";
    expect(readdirSync(entry)).toEqual(["result"]);
    expect(unfinished()).toEqual([]);
  });

  test("two runs at the same time build an entry once", async () => {
    const one = recipe("one", {
      async build(context) {
        one.built++;
        await new Promise((resolve) => setTimeout(resolve, 100));
        writeFileSync(path.join(context.out, "result"), "");
      },
    });
    const [first, second] = await Promise.all([make(one), make(one)]);
    expect(first).toEqual(second);
    expect(one.built).toBe(1);
    expect(printed.join("")).toContain("another process is building it");
  });

  test("a recipe can only read the recipes that it needs", async () => {
    const other = recipe("other");
    const one = recipe("one", {
      build: (context) => Promise.resolve(void context.of(other)),
    });
    await expect(make(other, one)).rejects.toThrow("recipe one uses other without needing it");
  });
});

describe("keyOf", () => {
  test("changes only with names, contents, parameters and needed recipes", () => {
    const key = (more: Partial<Recipe>): string => keyOf(recipe("one", more), lab);
    const folder = { inputs: ["sources"] };
    const before = key(folder);
    expect(before).toMatch(/^[0-9a-f]{16}$/);
    expect(key(folder)).toBe(before);
    expect(key({ ...folder, usual: 5 })).toBe(before);
    expect(key({ ...folder, parameters: { version: "1" } })).not.toBe(before);
    expect(key({ ...folder, needs: [recipe("need")] })).not.toBe(before);
    expect(key({ ...folder, needs: [recipe("need")] })).not.toBe(
      key({ ...folder, needs: [recipe("need", { parameters: { version: "2" } })] }),
    );
    rmSync(path.join(lab, "sources/b"));
    writeFileSync(path.join(lab, "sources/c"), "two");
    expect(key(folder)).not.toBe(before);
  });

  test("changes with the contents of a folder behind a link", () => {
    symlinkSync("sources", path.join(lab, "link"));
    const key = (): string => keyOf(recipe("one", { inputs: ["link"] }), lab);
    const before = key();
    writeFileSync(path.join(lab, "sources/a"), "changed");
    expect(key()).not.toBe(before);
  });

  test("rejects a missing input", () => {
    expect(() => keyOf(recipe("one", { inputs: ["nowhere"] }), lab)).toThrow(
      "recipe one: lab/nowhere does not exist",
    );
  });
});
