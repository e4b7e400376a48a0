// The question `http` changes nothing, so it runs on this machine, with the real openssl and with servers on the loopback. A request
// for any other server is answered here.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Unreachable } from "../../../cli/failure";
import { findGaps, merged, type Site } from "../../../cli/gaps/gaps";
import { gapLines } from "../../../cli/gaps/ofPlan";
import { assignments } from "../../../components/steps/assignments";
import { broughtProgram } from "../../../components/steps/bundle";
import { makeRegistryCertificates } from "../../../lab/mirror/privateRegistry";
import { attempt } from "../../../lab/process";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";
import { tokenRegistry, type TokenRegistry } from "../../support/tokenRegistry";

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-gaps-"));
const caFile = join(folder, "ca.crt");
const password = `it's "$(secret)"`;
const servers: Server[] = [];
let [plain, withLogin, closed] = ["", "", ""];
let tokens: TokenRegistry;
/** What each host prints about itself. A host without an entry has amd64, and nothing else. */
let says: Record<string, string>;
let questions: string[];

/** Has every image for both processors, but for those whose names say otherwise. */
const mirror: RequestListener = ({ url = "", headers }, response) => {
  const json = (value: object): unknown => response.end(JSON.stringify(value, undefined, 2));
  if (/absent|v3\.6\.1\b/.test(url) || /sparse.*sha256:arm64/.test(url))
    response.writeHead(404).end();
  else if (/\.(deb|gz)$/.test(url))
    response.writeHead(206, { "Content-Range": "bytes 0-0/7" }).end("x");
  else if (url.includes("/blobs/"))
    response.writeHead(307, { location: `http://${plain}/config` }).end();
  else if (url === "/config") json({ architecture: headers.authorization ?? "amd64" });
  else if (!headers.accept?.includes("oci.image.index")) response.writeHead(404).end();
  else if (url.includes("single")) json({ config: { digest: "sha256:c" } });
  else
    json({
      manifests: ["amd64", "arm64"].map((one) => ({
        digest: `sha256:${one}`,
        platform: { architecture: one },
      })),
    });
};

async function listen(server: Server): Promise<string> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

beforeAll(async () => {
  await makeRegistryCertificates(folder, ["127.0.0.1"]);
  writeFileSync(join(folder, "logger"), "", { mode: 0o755 });
  const [cert, key] = ["crt", "key"].map((end) => readFileSync(join(folder, `server.${end}`)));
  plain = await listen(createServer(mirror));
  withLogin = await listen(
    createTlsServer({ cert, key }, (request, response) => {
      if (request.headers.authorization === `Basic ${btoa(`me:${password}`)}`)
        mirror(request, response);
      else response.writeHead(401, { "WWW-Authenticate": 'Basic realm="x"' }).end();
    }),
  );
  const login = `me:${password}`;
  tokens = await tokenRegistry({ address: "127.0.0.1", folder, login, images: `http://${plain}` });
  closed = await listen(createServer());
  servers.pop()?.close();
});
beforeEach(() => ([says, questions] = [{}, []]));
afterAll(() => {
  tokens.stop();
  for (const server of servers) server.close();
  rmSync(folder, { recursive: true });
});

const readRoute: Site["hosts"]["readRoute"] = async (parameters) => {
  const { HOST_NAME: host, QUESTION, ITEMS } = parameters;
  questions.push(`${host} ${QUESTION}`);
  if (says[host] === "down") throw new Unreachable(`${host}: cannot connect by SSH: timed out`);
  if (QUESTION === "host") return `${says[host] ?? ""}\narchitecture amd64`;
  if (QUESTION !== "http") return "";
  const local = ITEMS.replaceAll(/^https:\/\/(?!127\.0\.0\.1:)[^/]+/gm, `https://${closed}`);
  const given = { ...parameters, ITEMS: local, PROXY_EXCEPTIONS: "127.0.0.1" };
  const { code, stdout, stderr } = await attempt("bash", ["-s"], {
    input: assignments(given) + broughtProgram("read-route", "control-plane"),
    env: { PATH: `${folder}:${process.env["PATH"]}` },
  });
  expect([code, stderr]).toEqual([0, ""]);
  return stdout;
};

async function gaps(settings: object, site: Partial<Site> = {}, shape = {}): Promise<string[]> {
  const spec = { ...specOf(stackFile({ controlPlanes: 1, ...shape })), ...settings };
  const passwordsFor = (): Record<string, string> => ({
    [withLogin]: password,
    [tokens.host]: password,
  });
  const all = { prepared: [], withNewPods: ["cp1", "w1", "w2"], podImages: [], passwordsFor };
  return gapLines(merged(await findGaps({ spec, hosts: { readRoute }, ...all, ...site })));
}
const privately = (host: string, entry: object = { caFile }): object => ({
  mirror: { images: `https://${host}` },
  registries: [{ host, username: "me", ...entry }],
});
const nothing = ["no package, image or archive is missing"];

it("finds nothing in a whole mirror, and asks one host for the images of all", async () => {
  const site = { prepared: ["cp1", "w1", "w2"], podImages: ["single:1"] };
  expect(await gaps(privately(withLogin), site)).toEqual(nothing);
  expect(questions.filter((one) => !one.startsWith("cp1 "))).toEqual(["w1 host", "w2 host"]);
  expect(questions.length).toBeLessThan(10);
  expect(await gaps(privately(tokens.host), { podImages: ["quay.io/a/b@sha256:1"] })).toEqual(
    nothing,
  );
});

it("names all that is missing at once, with the hosts that lack it", async () => {
  const files = ["absent.deb 7", "cut.deb 9", "whole.deb 7"].map(
    (one) => `file http://${plain}/${one}`,
  );
  says = {
    cp1: "has docker.io/library/absent:1\nlacks kubeadm=1.37.2",
    w1: `lacks kubeadm=1.37.2\n${files.join("\n")}`,
    w2: "refused it would remove mine",
    lb1: "down",
  };
  const apt = { url: "http://m/apt", suite: "s/", components: [], keyFile: caFile };
  const site = { prepared: ["lb1"], podImages: ["absent:1", "there:1"] };
  expect(await gaps({ mirror: { apt, images: `http://${plain}` } }, site)).toEqual([
    "cp1 and w1: the package kubeadm 1.37.2 is missing in http://m/apt s/",
    "w2: apt refuses the installation: it would remove mine",
    `w1: http://${plain}/absent.deb is in the index, but the file is missing`,
    `w1: http://${plain}/cut.deb has 7 bytes, and the index says 9`,
    `w1 and w2: the image absent:1 is missing at http://${plain} (status 404)`,
    "not checked: lb1: cannot connect by SSH: timed out",
  ]);
});

it("says a cause once, and not for each image or package", async () => {
  const site = { podImages: ["a:1", "b:1"] };
  const all = "cp1, w1 and w2:";
  for (const url of [`http://${closed}`, `https://${closed}`])
    expect(await gaps({ mirror: { images: url } }, site)).toEqual([
      `${all} ${url} cannot be used: Connection refused`,
    ]);
  expect(await gaps(privately(withLogin, {}), site)).toEqual([
    expect.stringContaining("cannot be used: its certificate is not trusted: "),
  ]);
  for (const host of [withLogin, tokens.host]) {
    const wrong = { ...site, passwordsFor: () => ({ [host]: "hunter2" }) };
    expect(await gaps(privately(host), wrong)).toEqual([
      `${all} https://${host} refuses the password of me`,
    ]);
  }
  says = { w1: "source GPG error: NO_PUBKEY\nlacks a\nlacks b" };
  const apt = { url: "http://m/apt", suite: "s/", components: [], keyFile: "new.asc" };
  expect(await gaps({ mirror: { apt } })).toEqual([
    "w1: apt cannot use http://m/apt s/ with the key new.asc: GPG error: NO_PUBKEY",
  ]);
});

it("does not count a registry as fine whose password it does not have", async () => {
  expect(
    await gaps(privately(withLogin), { podImages: ["a:1"], passwordsFor: () => ({}) }),
  ).toEqual([expect.stringMatching(/^not checked: .* only the run can send its password$/)]);
});

it("finds an image without a node's architecture, unless another node can run the add-on", async () => {
  const [settings, site] = [
    { mirror: { images: `http://${plain}` } },
    { podImages: ["single:1", "sparse:1"] },
  ];
  const lacks = (image: string): string =>
    `the image ${image} at http://${plain} lacks the architecture arm64`;
  says = { w1: "architecture arm64" };
  expect(await gaps(settings, site)).toEqual([`w1: ${lacks("sparse:1")}`]);
  says = { cp1: "architecture arm64", w1: "architecture arm64", w2: "architecture arm64" };
  expect(await gaps(settings, site)).toContain(`cp1, w1 and w2: ${lacks("single:1")}`);
});

it("asks for etcd's archives, also that of an intermediate release", async () => {
  says = { etcd1: "has v3.6.1" };
  const site = { prepared: ["etcd1", "etcd2"], withNewPods: [], intermediate: "3.6.1" };
  expect(await gaps({ mirror: { files: `http://${plain}` } }, site, { etcd: 3 })).toEqual([
    `etcd2: the archive http://${plain}/etcd/v3.6.1/etcd-v3.6.1-linux-amd64.tar.gz is missing (status 404)`,
  ]);
});
