// The images of a bundle, with the real skopeo and real registries.
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";

import { gatherImages, requireImages } from "../../cli/commands/bundle/images/gather";
import { nameInMirror } from "../../cli/commands/bundle/images/names";
import { pushImages } from "../../cli/commands/bundle/images/push";
import type { BundledImage } from "../../cli/commands/bundle/manifest";
import type { Architecture } from "../../config/facts/etcdReleases";
import { issue } from "../support/companyPki";
import { loopbackRegistry, type LoopbackRegistry } from "../support/loopbackRegistry";

jest.setTimeout(60_000);

const password = 'pass"word\\of the robot';
const both = ["amd64", "arm64"] as const;
const scratch = fs.mkdtempSync(path.join(tmpdir(), "bundle-images-"));
const log = path.join(scratch, "calls");
const started: LoopbackRegistry[] = [];
const environment = { ...process.env };
let origin: LoopbackRegistry;
let mirror: LoopbackRegistry;
let folder: string;
let stderr: jest.SpyInstance;

async function start(options: Parameters<typeof loopbackRegistry>[1]): Promise<LoopbackRegistry> {
  const registry = await loopbackRegistry(scratch, options);
  started.push(registry);
  return registry;
}

beforeAll(async () => {
  origin = await start({ password });
  mirror = await start({ password });
  // This logs each call. With OLD_SKOPEO, it hides the flag that skopeo 1.4 lacks.
  const real = execFileSync("sh", ["-c", "command -v skopeo"], { encoding: "utf8" }).trim();
  const script = `#!/bin/sh\necho "$*" >>${log}\n[ -n "$OLD_SKOPEO" ] && [ "$2" = --help ] || exec ${real} "$@"\n`;
  fs.writeFileSync(path.join(scratch, "skopeo"), script, { mode: 0o755 });
  process.env["PATH"] = `${scratch}:${process.env["PATH"]}`;
  process.env["REGISTRY_AUTH_FILE"] = path.join(scratch, "own-login.json");
});

beforeEach(() => {
  folder = fs.mkdtempSync(path.join(scratch, "bundle: "));
  fs.writeFileSync(log, "");
  fs.writeFileSync(path.join(scratch, "own-login.json"), "{}");
  process.env["OLD_SKOPEO"] = "";
  stderr = jest.spyOn(process.stderr, "write").mockReturnValue(true);
});

afterEach(() => {
  stderr.mockRestore();
  expect(calls()).not.toContain(password);
  expect(calls()).not.toContain(btoa(`robot:${password}`));
  for (const [file] of calls().matchAll(/(?<=authfile=)\S+/g)) {
    expect(fs.existsSync(file)).toBe(false);
  }
});

afterAll(() => {
  Object.assign(process.env, environment);
  for (const registry of started) registry.stop();
  fs.rmSync(scratch, { recursive: true, force: true });
});

const calls = (): string => fs.readFileSync(log, "utf8");
const copies = (): number => calls().match(/ copy --all/g)?.length ?? 0;
const at = (name: string): string => `${origin.host}/${name}`;
const entryOf = ({ host, caFile }: LoopbackRegistry) => ({ host, caFile, username: "robot" });

function gather(
  sources: string[],
  architectures: readonly Architecture[] = ["amd64"],
  previous: BundledImage[] = [],
): ReturnType<typeof gatherImages> {
  const passwords = { [origin.host]: password, [mirror.host]: password };
  const logins = { registries: [origin, mirror].map(entryOf), passwords };
  return gatherImages(folder, sources, architectures, logins, previous);
}

function push(
  images: BundledImage[],
  url: string | undefined = `https://${mirror.host}`,
  passwords = { [mirror.host]: password },
): ReturnType<typeof pushImages> {
  const sources = { registries: [entryOf(mirror)], mirror: { images: url } };
  return pushImages(folder, images, sources, passwords);
}

/** What a registry's tag points to, by its own files. */
function digestIn({ storage }: LoopbackRegistry, name: string): string {
  const link = `registry/v2/repositories/${name.replace(":", "/_manifests/tags/")}/current/link`;
  return fs.readFileSync(path.join(storage, link), "utf8");
}

const messageOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => "no error",
    (error: Error) => error.message,
  );

const hex = "a".repeat(64);

test.each([
  ["nginx", "library/nginx:latest"],
  ["index.docker.io/nginx:1", "library/nginx:1"],
  ["flannel/flannel:v1", "flannel/flannel:v1"],
  ["localhost/pause", "pause:latest"],
  ["registry:5000/a/b:1", "a/b:1"],
  [`quay.io/a/b:1@sha256:${hex}`, `a/b:digest-${hex}`],
])("a mirror has %s as %s", (source, name) => {
  expect(nameInMirror({ source, digest: `sha256:${hex}` })).toBe(name);
});

test.each([
  ["oci", ""],
  ["docker", ""],
  ["oci", "old"],
] as const)(
  "an index in the format %s keeps its digest up to the mirror %s",
  async (format, old) => {
    process.env["OLD_SKOPEO"] = old;
    const name = `index/${format}${old}`;
    const [digest = ""] = origin.add(`${name}:1`, both, { format });
    const { images, files } = await gather([at(`${name}:ignored@${digest}`)]);
    expect(images).toMatchObject([{ digest, architectures: both }]);
    const inFolder = fs.readdirSync(path.join(folder, images[0]?.folder ?? ""));
    expect(files).toEqual(inFolder.map((file) => `images/${digest.slice(7)}/${file}`).sort());

    expect(await push(images)).toEqual({ pushed: 1, present: 0 });
    expect(digestIn(mirror, `${name}:digest-${digest.slice(7)}`)).toBe(digest);
    expect(await push(images)).toEqual({ pushed: 0, present: 1 });
    expect(calls().includes("--preserve-digests")).toBe(old === "");
  },
);

test("a tag is copied with the one wanted platform, or with all", async () => {
  const [index, , arm] = origin.add("tag:1", [...both, "s390x"]);
  const one = await gather([at("tag:1")], ["arm64"]);
  expect(one.images).toMatchObject([{ digest: arm, architectures: ["arm64"] }]);
  const all = await gather([at("tag:1")], both);
  expect(all.images).toMatchObject([{ digest: index, architectures: [...both, "s390x"] }]);
});

test("all failures are reported together, after the other images are copied", async () => {
  origin.add("good:1", ["amd64"]);
  origin.add("single:1", ["arm64"]);
  origin.add("index:1", ["arm64", "s390x"]);
  const names = ["single:1", "index:1", "gone:1", "good:2", "Upper", "a b", "a@sha256:1", "good:1"];
  const message = await messageOf(gather([...names.map(at), "--help", "oci://a/b"]));
  expect(
    message
      .replaceAll(origin.host, "HOST")
      .replace(/\n {2}fix: .*/g, "")
      .split("\n"),
  ).toEqual([
    "9 of 10 images cannot be downloaded:",
    "--help, HOST/Upper, HOST/a b, HOST/a@sha256:1, oci://a/b: this is no reference to an image",
    "HOST/gone:1, HOST/good:2: HOST has no such image",
    "HOST/index:1: there is no build for amd64, only for linux/arm64, linux/s390x",
    "HOST/single:1: there is no build for amd64, only for linux/arm64",
  ]);
  const before = copies();
  await gather([at("good:1")]);
  expect(copies()).toBe(before);
});

test("only a damaged image and a moved tag are downloaded again", async () => {
  const [digest] = origin.add("again:1", ["amd64"]);
  const sources = [at("again:1"), at(`again@${digest}`)];
  const first = await gather(sources);
  expect(await gather(sources)).toEqual(first);
  expect(copies()).toBe(1);

  fs.truncateSync(path.join(folder, first.files.find((file) => /\/\w{64}$/.test(file)) ?? ""), 3);
  expect(await messageOf(push(first.images))).toContain("the bundle's copy is damaged");
  expect(await gather(sources)).toEqual(first);
  expect(copies()).toBe(2);

  const [moved] = origin.add("again:1", ["amd64"], { content: "newer" });
  expect((await gather(sources)).images).toMatchObject([{ digest: moved }, { digest }]);
  expect(copies()).toBe(3);
});

test("an image that its origin has lost stays, with a warning", async () => {
  origin.add("lost:1", ["amd64"]);
  const first = await gather([at("lost:1")]);
  fs.rmSync(path.join(origin.storage, "registry/v2/repositories/lost"), { recursive: true });
  expect(await gather([at("lost:1")], ["amd64"], first.images)).toEqual(first);
  expect(stderr).toHaveBeenCalledWith(expect.stringContaining("keeps its earlier"));
  expect(await messageOf(gather([at("lost:1")], both, first.images))).toContain(
    "no build for arm64",
  );
});

test("two images cannot have one name in a mirror", async () => {
  origin.add("twin:1", ["amd64"]);
  mirror.add("twin:1", ["amd64"], { content: "other" });
  const message = await messageOf(gather([at("twin:1"), `${mirror.host}/twin:1`]));
  expect(message).toContain("is another image, but a mirror would have both as twin:1");
});

test("a password that a server repeats is in no message", async () => {
  const { key, certificate } = issue("/CN=echo", { extensions: "subjectAltName=IP:127.0.0.1" });
  const server = createServer({ key, cert: certificate }, ({ headers }, response) => {
    const sent = headers.authorization?.replace("Basic ", "");
    if (sent === undefined) return response.writeHead(401, { "WWW-Authenticate": "Basic" }).end();
    const errors = [{ code: "TAG_INVALID", message: `you sent ${sent} ${atob(sent)}` }];
    response.writeHead(400, { "Content-Type": "application/json" });
    return response.end(JSON.stringify({ errors }));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const caFile = path.join(scratch, "echo.crt");
  fs.writeFileSync(caFile, certificate);
  const registries = [{ host, caFile, username: "robot" }];
  const logins = { registries, passwords: { [host]: password } };
  const message = await messageOf(gatherImages(folder, [`${host}/a`], both, logins, []));
  server.close().closeAllConnections();
  expect(message).toContain("you sent [secret] robot:[secret]");
});

test("a push never takes an architecture from a tag", async () => {
  const names = ["part:1", "wider:1", "foreign:1", "older:1"];
  for (const name of names) origin.add(name, both);
  const kept = [
    mirror.add("part:1", both),
    mirror.add("wider:1", both, { content: "other" }),
    mirror.add("foreign:1", ["arm64"]),
  ].map(([digest]) => digest);
  mirror.add("older:1", ["amd64"], { content: "older" });
  const { images } = await gather(names.map(at));
  expect(await messageOf(push(images))).toMatch(
    /^2 of 4 .*\n\S+foreign:1, \S+wider:1: .* lacks linux\/arm64\n/,
  );
  expect(names.map((name) => digestIn(mirror, name))).toEqual([...kept, images[3]?.digest]);
});

describe("a push of two images", () => {
  let images: BundledImage[];
  beforeEach(async () => {
    for (const name of ["one:1", "two:1"]) origin.add(name, ["amd64"]);
    ({ images } = await gather([at("one:1"), at("two:1")]));
  });
  const expectOneCause = async (work: Promise<unknown>, cause: string): Promise<void> => {
    const lines = (await messageOf(work)).split("\n");
    expect(lines).toEqual([
      "2 of 2 images cannot be pushed:",
      expect.stringContaining(cause),
      expect.stringContaining("  fix: "),
    ]);
  };

  test("goes to the first mirror of their registry, below its project", async () => {
    const plain = await start({ tls: false });
    for (const project of ["a", "v2/b"]) {
      const mirrors = [`http://${plain.host}/${project}`, `https://${mirror.host}`];
      const sources = { registries: [{ host: origin.host, mirrors }], mirror: {} };
      await pushImages(folder, images, sources, {});
      expect(digestIn(plain, `${project.at(-1)}/one:1`)).toBe(images[0]?.digest);
    }
    await expectOneCause(push(images, `https://${plain.host}`), "does not use TLS");
  });

  test("uses skopeo's own login if the stack has no password", async () => {
    const url = `https://${mirror.host}/own`;
    await expectOneCause(push(images, url, {}), "refuses the login");
    const auths = { [mirror.host]: { auth: btoa(`robot:${password}`) } };
    fs.writeFileSync(path.join(scratch, "own-login.json"), JSON.stringify({ auths }));
    expect(await push(images, url, {})).toEqual({ pushed: 2, present: 0 });
  });

  test("names a fault of the settings once", async () => {
    await expectOneCause(push(images, undefined, { [mirror.host]: "wrong" }), "refuses the login");
    await expectOneCause(push(images, `https://${origin.host}`), "is not trusted");
    await expectOneCause(push(images, `https://${mirror.host}/a/v2`), "does not begin with /v2");
    const none = { registries: [], mirror: {} };
    await expectOneCause(pushImages(folder, images, none, {}), "names no mirror");
  });

  test("names a fault of the registry once", async () => {
    const readOnly = await start({ tls: false, readOnly: true });
    await expectOneCause(push(images, `http://${readOnly.host}`), "is read-only");
    readOnly.stop();
    // A file in place of a folder lets every upload fail, as a full disk does.
    const broken = await start({ tls: false });
    for (const name of ["one", "two"]) {
      const repository = path.join(broken.storage, "registry/v2/repositories", name);
      fs.mkdirSync(repository, { recursive: true });
      fs.writeFileSync(path.join(repository, "_uploads"), "");
    }
    await expectOneCause(push(images, `http://${broken.host}`), "whose disk is full");
    await expectOneCause(push(images, `http://${readOnly.host}`), "cannot be reached");
  });
});

test("the images of --image are looked up without a download", async () => {
  origin.add("further:1", ["amd64"]);
  const logins = { registries: [entryOf(origin)], passwords: { [origin.host]: password } };
  const names = ["further:1", "further:2", `further@sha256:${hex}`].map(at);
  expect(await messageOf(requireImages(names, ["amd64"], logins))).toContain(
    `2 of 3 images cannot be downloaded:\n${names[1]}, ${names[2]}: ${origin.host} has no such image`,
  );
  expect(copies()).toBe(0);
});
