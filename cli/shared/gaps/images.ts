// Checks, before a run, whether a node could pull an image with the mirrors, CAs and logins that the stack file has now. It speaks the
// registry protocol from that node, for `kubeadm-ha plan --live` and `upgrade`. Asking containerd would not be enough: a new host has
// none, and an existing node's containerd still has the settings of the last run.
// This file reads the manifests, and the node only carries the requests, with openssl or bash. An "API" is the URL of a registry's `/v2`.
import { jsonIn } from "../../../config/common/json";
import {
  registryApiOf,
  defaultMirrorApis,
  registryEntryFor,
  mirrorApisOf,
  originOf,
  splitUrl,
  type ImageSources,
} from "../../../config/facts/registries";
import { readCaFile } from "../../../config/sources/caFile";
import type { RegistryPasswords } from "../../../config/sources/registryPasswords";
import { isReference, parseReference } from "../downloads/reference";
import { unchecked, type DownloadFinding } from "./finding";
import type { RequestCredentials, HttpAnswer, HostProbe } from "./hostProbe";

/** Why a node cannot pull an image. */
export interface ImageFinding extends DownloadFinding {
  /** The image exists, but only for other processor architectures. */
  readonly isForOthers?: true;
  /** A server asks for a login that the stack file does not have. Pods may bring their own. */
  readonly needsLogin?: boolean;
  /** Whether `pulumi up` would fail for this in its check of the registries, even if no image needs the server. */
  readonly stopsRun?: boolean;
}

/** The fields that we read of a manifest, an index, an image's configuration or a token service's answer. */
interface RegistryDocument {
  readonly manifests?: readonly { digest: string; platform?: { architecture?: string } }[];
  readonly config?: { readonly digest: string };
  readonly architecture?: string;
  readonly token?: string;
  readonly access_token?: string;
}

/** The parts of an image's name, and that name as containerd lists it. */
export function imagePartsOf(
  image: string,
): Record<"registry" | "path" | "reference" | "full", string> {
  const { registry, path, tag = "latest", digest } = parseReference(image);
  const full = `${registry}/${path}${digest === undefined ? `:${tag}` : `@${digest}`}`;
  return { registry, path, reference: digest ?? tag, full };
}

/** Whether an image is not among those that containerd lists, which may have both a tag and a digest. */
export function isImageAbsent(image: string, listed: readonly string[]): boolean {
  const { full } = imagePartsOf(image);
  return !listed.some((other) => imagePartsOf(other).full === full);
}

/** Asks registries from one node. It fetches manifests, and no layers. */
export class ImageCheck {
  /** The result of each server's check, by its API. */
  private readonly findingByServer = new Map<string, Promise<ImageFinding | undefined>>();
  /** The servers that have exchanged a login for a token. */
  private readonly serversWithTokens = new Set<string>();

  /** @param passwords the passwords that may be sent. A registry whose password is missing here counts as not checked. */
  constructor(
    private readonly host: HostProbe,
    private readonly architecture: string,
    private readonly sources: ImageSources,
    private readonly passwords: RegistryPasswords,
  ) {}

  /**
   * What is wrong with the mirrors, and with the registries that have a CA or a login, whichever images they have.
   *
   * @param containerdGetsTokens whether all nodes are known to have containerd 2.1 or later, which can exchange a mirror's login for a token.
   */
  async checkServers(containerdGetsTokens: boolean): Promise<DownloadFinding[]> {
    const { mirror, registries } = this.sources;
    // A path in `mirror.images` allows two APIs, `/PATH/v2` and `/v2/PATH`. Only the last is checked here.
    const mirrors = [
      ...defaultMirrorApis(mirror.images).slice(-1),
      ...registries.flatMap((entry) => entry.mirrors?.map(registryApiOf) ?? []),
    ];
    const withCaOrLogin = registries.filter(
      ({ caFile, username }) => (caFile ?? username) !== undefined,
    );
    const apis = [...mirrors, ...withCaOrLogin.map(({ host }) => `${originOf(host)}/v2`)];
    const findings = await Promise.all(apis.map((api) => this.checkServerOnce(api)));
    const mirroredRegistries = withCaOrLogin.filter(
      ({ host }) => mirrorApisOf(host, this.sources).length > 0,
    );
    // An older containerd would pull from these servers without the login: they are mirrors or mirrored, and have demanded a token.
    const tokenServers = [...mirrors, ...mirroredRegistries.map(({ host }) => originOf(host))]
      .map((api) => splitUrl(api)[0])
      .filter((server) => this.serversWithTokens.has(server));
    const pulledWithoutLogin = containerdGetsTokens ? [] : tokenServers;
    return [
      // A server's fault counts as missing only if it stops the run. Otherwise `checkImages` shows whether any image needs that server.
      ...findings.flatMap((finding) => {
        if (finding === undefined || finding.needsLogin) return [];
        return finding.stopsRun ? finding : unchecked(finding.problem);
      }),
      ...pulledWithoutLogin.map((server) =>
        unchecked(`${server} only takes tokens, so containerd before 2.1 pulls without the login`),
      ),
    ];
  }

  /** Returns a finding for each of these images that cannot be pulled. */
  async checkImages(images: readonly string[]): Promise<Map<string, ImageFinding>> {
    const findings = await Promise.all(images.map((image) => this.checkImage(image)));
    const failed = images.flatMap((image, i) =>
      findings[i] ? [[image, findings[i]] as const] : [],
    );
    // The node's containerd gets the last word: the user may have given it a mirror or a login that the stack file lacks.
    const questions = failed
      .filter(([image, { isForOthers }]) => !isForOthers && isValidImage(image))
      .map(([image]) => this.questionForContainerd(image));
    const pullable = questions.length === 0 ? [] : await this.host.ask("images", questions);
    return new Map(failed.filter(([image]) => !pullable.includes(imagePartsOf(image).full)));
  }

  /**
   * Returns `IMAGE any` if every way in which containerd finds the image counts. Returns `IMAGE own` for a registry that the stack file
   * configures: only a hosts.toml that the user has written counts then, because the run replaces ours.
   */
  private questionForContainerd(image: string): string {
    const { registry, full } = imagePartsOf(image);
    const isInStackFile =
      mirrorApisOf(registry, this.sources).length > 0 ||
      this.sources.registries.some(({ host }) => host === registry);
    return `${full} ${isInStackFile ? "own" : "any"}`;
  }

  /** Like containerd, this asks the mirrors in their order, and then the registry itself. */
  private async checkImage(image: string): Promise<ImageFinding | undefined> {
    if (!isValidImage(image)) return unchecked(`${image}, which is not the name of an image`);
    const { registry } = imagePartsOf(image);
    const findings: ImageFinding[] = [];
    for (const api of [...mirrorApisOf(registry, this.sources), `${originOf(registry)}/v2`]) {
      const finding = (await this.checkServerOnce(api)) ?? (await this.checkImageAt(api, image));
      // The first server that has the image decides, even if it has the image only for other processors.
      if (finding === undefined || finding.isForOthers) return finding;
      findings.push(finding);
    }
    // If any server could not be checked, it may have the image.
    return findings.find(({ kind }) => kind === "unchecked") ?? findings[0];
  }

  /** Checks that one server has the image for the node's architecture. @param api the server's URL up to /v2, and perhaps a project. */
  private async checkImageAt(api: string, image: string): Promise<ImageFinding | undefined> {
    const { path, reference } = imagePartsOf(image);
    const [server] = splitUrl(api);
    // A mirror's project is a part of the repository's name: https://mirror/v2/k8s and "pause" give "k8s/pause".
    const repository = `${api}/${path}`.replace(/^.+?\/v2\//, "");
    const get = (what: string): Promise<HttpAnswer> =>
      this.getWithLogin(`${api}/${path}/${what}`, `repository:${repository}:pull`);
    const answer = await get(`manifests/${reference}`);
    if (answer.status === 0 || answer.isDoubtful) return unusableServerFinding(server, answer);
    if (answer.status === 200) return this.checkArchitecture(image, server, answer, get);
    const problem = `the image ${image} is missing at ${server} (${answer.reason})`;
    const needsLogin = isRefusal(answer) && !this.userAt(answer.url);
    const missing = {
      kind: "image",
      problem,
      needsLogin,
      isAbsent: answer.status === 404,
    } as const;
    return (
      this.uncheckedWithoutPassword(api) ?? this.uncheckedWithoutPassword(answer.url) ?? missing
    );
  }

  /**
   * Checks that an image is built for the node. An index lists one image for each architecture, and a single image has its architecture in
   * its configuration.
   *
   * @param firstAnswer the server's answer for the image's tag or digest: an index, or the manifest of a single image.
   * @param get fetches another document of the same repository.
   */
  private async checkArchitecture(
    image: string,
    server: string,
    firstAnswer: HttpAnswer,
    get: (what: string) => Promise<HttpAnswer>,
  ): Promise<ImageFinding | undefined> {
    const { architecture } = this;
    const problem = `the image ${image} at ${server} lacks the architecture ${architecture}`;
    const { manifests, config } = documentIn(firstAnswer);
    let answer = firstAnswer;
    if (manifests) {
      const matching = manifests.find(({ platform }) => platform?.architecture === architecture);
      if (!matching) return { kind: "image", problem, isForOthers: true };
      answer = await get(`manifests/${matching.digest}`);
      if (answer.status === 200) return undefined;
      // A copy of an index may have left out the images that it lists.
      if (answer.status === 404) return { kind: "image", problem };
    } else if (config) {
      answer = await get(`blobs/${config.digest}`);
    }
    const actual = documentIn(answer).architecture;
    if (actual === undefined) return unchecked(`the architecture of ${image} (${answer.reason})`);
    return actual === architecture ? undefined : { kind: "image", problem, isForOthers: true };
  }

  /** Checks that a server answers and accepts the login. Checks that run at the same time share one request, too. */
  private checkServerOnce(api: string): Promise<ImageFinding | undefined> {
    // A mirror's project, which follows `/v2`, is cut off.
    const root = api.replace(/^(\w+:\/\/.+?\/v2)\/.*$/, "$1");
    const finding = this.findingByServer.get(root) ?? this.checkServer(root);
    this.findingByServer.set(root, finding);
    return finding;
  }

  private async checkServer(root: string): Promise<ImageFinding | undefined> {
    const answer = await this.getWithLogin(`${root}/`);
    // Only a fault of the server itself stops a run. A fault behind a redirect does not.
    const isDirect = answer.url === `${root}/`;
    if (answer.status === 0 || answer.isDoubtful)
      return {
        ...unusableServerFinding(splitUrl(root)[0], answer),
        stopsRun: isDirect && answer.isUntrusted,
      };
    if (!isRefusal(answer)) return undefined;
    const [server] = splitUrl(answer.url);
    const user = this.userAt(answer.url);
    if (user === undefined) {
      // Without a login, a refusal only proves something with Basic authentication. Some token services answer only for a repository.
      const wantsBasicLogin = /^basic/i.test(answer.header("www-authenticate") ?? "");
      if (!wantsBasicLogin) return undefined;
      return { kind: "source", problem: `${server} asks for a login`, needsLogin: true };
    }
    const problem = `${server} refuses the password of ${user}`;
    return (
      this.uncheckedWithoutPassword(answer.url) ?? { kind: "source", problem, stopsRun: isDirect }
    );
  }

  /** Sends the login, and then a token if the server wants one. After a redirect, only the login of the new server is used. */
  private async getWithLogin(url: string, defaultScope?: string): Promise<HttpAnswer> {
    const caFileAt = (at: string): string | undefined =>
      registryEntryFor(at, this.sources.registries)?.caFile;
    const credentialsAt = (at: string): RequestCredentials => {
      const caFile = caFileAt(at) ?? caFileAt(url);
      return { ca: caFile && readCaFile(caFile), authorization: this.loginAt(at) };
    };
    let answer = await this.host.get(url, credentialsAt(url));
    if (answer.status === 401 && answer.url !== url)
      answer = await this.host.get(answer.url, credentialsAt(answer.url));
    const credentials = credentialsAt(answer.url);
    const tokenService = tokenServiceIn(answer, defaultScope);
    if (tokenService === undefined) return answer;
    // The login never goes to a token service over plain HTTP.
    const tokenAnswer = await this.host.get(
      tokenService.href,
      tokenService.protocol === "https:" ? credentials : {},
    );
    const { access_token: accessToken, token = accessToken } = documentIn(tokenAnswer);
    if (token === undefined) {
      const hasServiceFailed = tokenAnswer.status === 0 || tokenAnswer.isDoubtful;
      return hasServiceFailed ? tokenAnswer : answer;
    }
    if (credentials.authorization !== undefined)
      this.serversWithTokens.add(splitUrl(answer.url)[0]);
    return this.host.get(answer.url, { ...credentials, authorization: `Bearer ${token}` });
  }

  /** Returns a finding if the server has a username in the stack file, but its password is not among those that we may send. */
  private uncheckedWithoutPassword(url: string): DownloadFinding | undefined {
    const lacksPassword = this.userAt(url) !== undefined && this.loginAt(url) === undefined;
    if (!lacksPassword) return undefined;
    return unchecked(
      `${splitUrl(url)[0]} and its images, because only the run can send its password`,
    );
  }

  private userAt(url: string): string | undefined {
    return registryEntryFor(url, this.sources.registries)?.username;
  }

  private loginAt(url: string): string | undefined {
    const { host = "", username } = registryEntryFor(url, this.sources.registries) ?? {};
    const password = this.passwords[host];
    if (username === undefined || password === undefined) return undefined;
    return `Basic ${Buffer.from(`${username}:${password}`).toString("base64")}`;
  }
}

/**
 * Returns the URL at which a server that has refused a request hands out tokens; `undefined` if it names none. The answer has a header such
 * as `WWW-Authenticate: Bearer realm="https://auth.example.org/token",service="registry",scope="repository:pause:pull"`.
 */
function tokenServiceIn(answer: HttpAnswer, defaultScope: string | undefined): URL | undefined {
  if (answer.status !== 401) return undefined;
  const challenge = answer.header("www-authenticate") ?? "";
  const realm = /^bearer .*realm="(https?:[^"@]+)"/i.exec(challenge)?.[1] ?? "";
  if (!URL.canParse(realm)) return undefined;
  const service = new URL(realm);
  service.searchParams.set("service", /service="([^"]*)"/.exec(challenge)?.[1] ?? "");
  // A request for a repository asks for the scope that the server names, or else for the default. The check of a server asks for no scope.
  const scope = defaultScope && (/scope="([^"]+)"/.exec(challenge)?.[1] ?? defaultScope);
  if (scope !== undefined) service.searchParams.set("scope", scope);
  return service;
}

function isValidImage(image: string): boolean {
  return isReference(image) && URL.canParse(originOf(imagePartsOf(image).registry));
}

function unusableServerFinding(
  server: string,
  { reason, isDoubtful }: HttpAnswer,
): DownloadFinding {
  if (isDoubtful) return unchecked(`${server} and its images: ${reason}`);
  return { kind: "source", problem: `${server} cannot be used: ${reason}` };
}

function isRefusal({ status }: HttpAnswer): boolean {
  return status === 401 || status === 403;
}

/** Parses the JSON in an answer. It cuts off what follows, because openssl may add a message when the server closes the connection. */
function documentIn({ body }: HttpAnswer): RegistryDocument {
  return jsonIn(/\{.*\}/.exec(body)?.[0] ?? "") ?? {};
}
