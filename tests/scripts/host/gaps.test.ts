// The question `http` changes nothing, so it runs on this machine, with the real openssl and with servers on the loopback. A request
// for any other server is answered here.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer, type ServerOptions } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { findGaps, mergedGaps, type GapSearchInput } from "../../../cli/shared/gaps/gaps";
import { gapLines } from "../../../cli/shared/gaps/ofPlan";
import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { Failure } from "../../../config/common/failure";
import { makeRegistryCertificates } from "../../../lab/mirror/privateRegistry";
import { attempt } from "../../../lab/process";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";
import { tokenRegistry, type TokenRegistry } from "../../support/tokenRegistry";

// Each question starts the real apt or openssl several times.
jest.setTimeout(60_000);

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-gaps-"));
const caFile = join(folder, "ca.crt");
const password = `it's "$(secret)"`;
const servers: Server[] = [];
let [plain, withLogin, closed, moving] = ["", "", "", ""];
/** Variables of the hosts. */
let environment: Record<string, string>;
let tokens: TokenRegistry;
let tls: ServerOptions;
/** What each host prints about itself. A host without an entry has amd64, and nothing else. */
let says: Record<string, string>;
let questions: string[];

/** Has every image for both processors, but for those whose names say otherwise. */
const mirror: RequestListener = ({ url = "", headers }, response) => {
  // The registry with tokens passes this on. Without it, openssl waits for its time limit.
  response.setHeader("Connection", "close");
  const json = (value: object): unknown => response.end(JSON.stringify(value, undefined, 2));
  if (url.includes("busy")) response.writeHead(429).end();
  else if (url.endsWith("/apt/s/InRelease")) response.end("SHA256:");
  else if (url.endsWith("/moved.deb")) response.writeHead(302, { location: "/login.gz" }).end();
  else if (/absent|v3\.6\.1\b/.test(url) || /sparse.*sha256:arm64/.test(url))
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
  tls = { cert, key };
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
  moving = await listen(
    createTlsServer({ cert, key }, ({ url }, response) =>
      response.writeHead(307, { location: `https://${tokens.host}${url}` }).end(),
    ),
  );
  closed = await listen(createServer());
  servers.pop()?.close();
});
beforeEach(() => ([says, questions, environment] = [{}, [], {}]));
afterAll(() => {
  tokens.stop();
  for (const server of servers) server.close();
  rmSync(folder, { recursive: true });
});

const readRoute = async (host: string, _: string, parameters: any): Promise<string> => {
  const { QUESTION, ITEMS } = parameters;
  questions.push(`${host} ${QUESTION}`);
  if (says[host] === "down")
    throw new Failure("cannot connect by SSH: timed out", { host, code: "unreachable" });
  if (QUESTION === "host") return `${says[host] ?? ""}\narchitecture amd64`;
  if (QUESTION !== "http") return "";
  const local = ITEMS.replaceAll(/^https:\/\/(?!127\.0\.0\.1:)[^/]+/gm, `https://${closed}`);
  const given = { HOST_NAME: host, ...parameters, ITEMS: local, PROXY_EXCEPTIONS: "x" };
  // The program first unsets all variables of a proxy.
  const program = programOf("read-route").replace(
    /run_step \S+\n$/,
    (last) => `set -a\n${assignments(environment)}set +a\n${last}`,
  );
  // bash reads a file much faster than a pipe.
  const input = join(mkdtempSync(join(folder, "question-")), "input");
  writeFileSync(input, assignments(given) + program);
  const { code, stdout, stderr } = await attempt("bash", ["-c", 'bash -s <"$0"', input], {
    env: { PATH: `${folder}:${process.env["PATH"]}` },
  });
  expect([code, stderr]).toEqual([0, ""]);
  return stdout;
};

async function gaps(
  settings: object,
  site: Partial<GapSearchInput> = {},
  shape = {},
): Promise<string[]> {
  const spec = { ...specOf(stackFile({ controlPlanes: 1, ...shape })), ...settings };
  const passwordsFor = (): Record<string, string> => ({
    [withLogin]: password,
    [tokens.host]: password,
  });
  const all = { prepared: [], withNewPods: ["cp1", "w1", "w2"], podImages: [], passwordsFor };
  return gapLines(mergedGaps(await findGaps({ spec, hosts: { run: readRoute }, ...all, ...site })));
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
});

it("doubts a mirror that only takes tokens, unless all nodes have containerd 2.1", async () => {
  const site = { podImages: [`quay.io/a/b@sha256:${"1".repeat(64)}`] };
  says = { cp1: "containerd 2.1.0", w1: "containerd 2.2.1", w2: "containerd 1.7.24" };
  expect(await gaps(privately(tokens.host), site)).toEqual([
    expect.stringMatching(/^not checked: .* before 2.1 pulls without the login$/),
  ]);
  says["w2"] = "containerd 2.1.4";
  expect(await gaps(privately(tokens.host), site)).toEqual(nothing);
});

it("keeps the CA at a redirect, and uses only the login of the new server", async () => {
  const site = { withNewPods: ["w1"], podImages: ["a:1"] };
  const passwordsFor = () => ({ [moving]: password, [tokens.host]: password });
  says = { w1: "containerd 2.1.0" };
  const first = { host: moving, username: "me", caFile };
  // The token service would accept the first server's password.
  expect(await gaps(privately(moving), { ...site, passwordsFor })).toEqual([
    "not checked: w1: a:1, which needs a pod's own login",
  ]);
  const registries = [
    { ...first, username: "other" },
    { ...first, host: tokens.host },
  ];
  expect(await gaps({ ...privately(moving), registries }, { ...site, passwordsFor })).toEqual(
    nothing,
  );
});

it("counts no doubt as a gap", async () => {
  const digest = `sha256:${"1".repeat(64)}`;
  says = { w1: `has docker.io/library/absent:1@${digest}` };
  const podImages = ["busy:1", "registry:PORT/a:1", "r:99999/a:1", `absent@${digest}`];
  const registries = [{ host: "docker.io", mirrors: [`http://${closed}`, `http://${plain}`] }];
  expect(await gaps({ registries }, { withNewPods: ["w1"], podImages })).toEqual([
    `not checked: w1: http://${closed} cannot be used: Connection refused`,
    `not checked: w1: http://${plain} and its images: status 429`,
    "not checked: w1: registry:PORT/a:1, which is not the name of an image",
    "not checked: w1: r:99999/a:1, which is not the name of an image",
  ]);
});

it("does not judge packages' files that may need a login, and shows no password", async () => {
  const files = [`me:secret@${plain}/a.deb`, `${plain}/absent.deb`];
  says = { w1: files.map((one) => `file http://${one} 9`).join("\n") };
  const apt = { url: `http://${plain}/absent`, suite: "s/", components: [], keyFile: caFile };
  const doubt = `not checked: w1: the packages' files at http://${plain}:`;
  const login = `${doubt} the server may want a login that only apt has`;
  expect(await gaps({ mirror: { apt } })).toEqual([`${doubt} their address has a login`, login]);
  says = { w1: `file http://${plain}/moved.deb 9` };
  expect(await gaps({ mirror: { apt: { ...apt, url: `http://${plain}/apt` } } })).toEqual([login]);
});

it("keeps apt's findings as gaps beside a complaint about a source", async () => {
  says = { w1: "source it is down\nlacks a" };
  expect(await gaps({})).toEqual([
    "w1: the package a is missing in the package sources",
    "not checked: w1: apt cannot use the package sources: it is down",
  ]);
});

it("leaves out the proxy for a range of no_proxy, and asks curl where openssl gets no answer", async () => {
  const site = { withNewPods: ["w1"], podImages: ["a:1"] };
  const settings = { mirror: { images: `http://${plain}` } };
  const [proxy, curl] = [`http://${closed}`, join(folder, "curl")];
  writeFileSync(curl, "exit 1", { mode: 0o755 });
  environment = { http_proxy: proxy, https_proxy: proxy, no_proxy: "127.0.0.0/30" };
  expect(await gaps(settings, site)).toEqual(nothing);
  environment["no_proxy"] = "127.0.0.4/30";
  expect(await gaps(settings, site)).toEqual([expect.stringContaining("cannot be used")]);
  writeFileSync(curl, 'PATH=${PATH#*:} exec curl "$@" --noproxy "*"');
  expect(await gaps(privately(withLogin), site)).toEqual(nothing);
  rmSync(curl);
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
  const apt = { url: `http://${plain}/apt`, suite: "s/", components: [], keyFile: caFile };
  const site = { prepared: ["lb1"], podImages: ["absent:1", "there:1"] };
  expect(await gaps({ mirror: { apt, images: `http://${plain}` } }, site)).toEqual([
    `cp1 and w1: the package kubeadm 1.37.2 is missing in ${apt.url} s/`,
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
  // This server answers at /v2/ without a login.
  const open = await listen(
    createTlsServer(tls, ({ url }, response) =>
      response.writeHead(url === "/v2/" ? 200 : 401).end(),
    ),
  );
  expect(await gaps(privately(open), { podImages: ["a:1"] })).toEqual([
    expect.stringMatching(/^not checked: .* only the run can send its password$/),
  ]);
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
