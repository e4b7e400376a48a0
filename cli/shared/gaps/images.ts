// Checks, before a run, whether a node could pull an image with the mirrors, CAs and logins that the stack file has now.
// `kubeadm-ha plan --live` and `upgrade` use it. Asking containerd would not be enough: a new host has none, and an existing node's
// containerd still has the settings of the last run. So this file speaks the registry protocol itself, and sends each request from the
// node (`HostProbe`).
//
// A "server" is a registry or a mirror. Its "API" is its URL with `/v2`, perhaps followed by a project: https://mirror/v2/k8s.
// A check returns `undefined` if all is well, a finding if it is not, and `unchecked(...)` if the check cannot tell.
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
  readonly isForOtherArchitectures?: true;
  /** A server asks for a login that the stack file does not have. Pods may bring their own. */
  readonly needsLogin?: boolean;
  /** Whether the fault would stop `pulumi up` even if no image needs the server, because the run checks all configured servers. */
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

/** Splits an image's name. `reference` is its digest or else its tag, and `full` is the whole name as containerd lists it. */
export function imagePartsOf(
  image: string,
): Record<"registry" | "path" | "reference" | "full", string> {
  const { registry, path, tag = "latest", digest } = parseReference(image);
  const full = `${registry}/${path}${digest === undefined ? `:${tag}` : `@${digest}`}`;
  return { registry, path, reference: digest ?? tag, full };
}

/** Whether containerd's list lacks an image. The names are normalized first, because a listed name may have both a tag and a digest. */
export function isImageAbsent(image: string, listed: readonly string[]): boolean {
  const { full } = imagePartsOf(image);
  return !listed.some((other) => imagePartsOf(other).full === full);
}

/** Asks registries from one node. It fetches manifests, and no layers. */
export class ImageCheck {
  /** The result of each server's check, by its API. */
  private readonly findingByServer = new Map<string, Promise<ImageFinding | undefined>>();
  /** The servers that have answered our login with a token, instead of accepting the login directly. */
  private readonly serversWithTokens = new Set<string>();

  /**
   * @param sources the settings `mirror` and `registries`.
   * @param passwords the passwords that may be sent. A registry whose password is missing here counts as not checked.
   */
  constructor(
    private readonly host: HostProbe,
    private readonly architecture: string,
    private readonly sources: ImageSources,
    private readonly passwords: RegistryPasswords,
  ) {}

  /**
   * Checks the servers themselves, regardless of any image: all mirrors, and the registries that have a CA or a login.
   *
   * @param containerdGetsTokens whether all nodes are known to have containerd 2.1 or later, which can get a token with a mirror's login.
   */
  async checkServers(containerdGetsTokens: boolean): Promise<DownloadFinding[]> {
    const { mirror, registries } = this.sources;
    // If the URL `mirror.images` has a path, the mirror's API may be at `/PATH/v2` or at `/v2/PATH`. Only the latter is checked here.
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
    // Before 2.1, containerd cannot get a token with the login of a mirror, or of a registry that has mirrors. It then pulls anonymously.
    const tokenServers = [...mirrors, ...mirroredRegistries.map(({ host }) => originOf(host))]
      .map(serverOf)
      .filter((server) => this.serversWithTokens.has(server));
    const pulledWithoutLogin = containerdGetsTokens ? [] : tokenServers;
    return [
      // A server's fault is only an error if it stops the run. Any other fault becomes a note, because perhaps no image needs that server.
      // `checkImages` reports the images that do, and those that need a missing login.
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
      .filter(
        ([image, { isForOtherArchitectures }]) => !isForOtherArchitectures && isValidImage(image),
      )
      .map(([image]) => this.questionForContainerd(image));
    // The node prints the names of the images that containerd finds.
    const pullable = questions.length === 0 ? [] : await this.host.ask("images", questions);
    return new Map(failed.filter(([image]) => !pullable.includes(imagePartsOf(image).full)));
  }

  /**
   * Builds one line of the question to the node: `IMAGE any` or `IMAGE own`. With `any`, containerd may find the image by any of its
   * present settings. With `own`, only a hosts.toml that the user has written counts. `own` is for a registry that the stack file
   * configures, because the run will replace the hosts.toml that kubeadm-ha has written for that registry.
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
      if (finding === undefined || finding.isForOtherArchitectures) return finding;
      findings.push(finding);
    }
    // If any server could not be checked, it may have the image.
    return findings.find(({ kind }) => kind === "unchecked") ?? findings[0];
  }

  /** Checks that one server has the image for the node's architecture. */
  private async checkImageAt(api: string, image: string): Promise<ImageFinding | undefined> {
    const { path, reference } = imagePartsOf(image);
    const server = serverOf(api);
    // A mirror's project is a part of the repository's name: https://mirror/v2/k8s and "pause" give "k8s/pause".
    const repository = `${api}/${path}`.replace(/^.+?\/v2\//, "");
    const get = (what: string): Promise<HttpAnswer> =>
      this.getWithLogin(`${api}/${path}/${what}`, `repository:${repository}:pull`);
    const answer = await get(`manifests/${reference}`);
    if (isUnusable(answer)) return unusableServerFinding(server, answer);
    if (answer.status === 200) return this.checkArchitecture(image, server, answer, get);
    const problem = `the image ${image} is missing at ${server} (${answer.reason})`;
    const needsLogin = isRefusal(answer) && !this.userAt(answer.url);
    const missing = {
      kind: "image",
      problem,
      needsLogin,
      isAbsent: answer.status === 404,
    } as const;
    // The image may only seem to be missing because we could not log in, either at this server or at the target of a redirect.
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
      if (!matching) return { kind: "image", problem, isForOtherArchitectures: true };
      answer = await get(`manifests/${matching.digest}`);
      if (answer.status === 200) return undefined;
      // A copy of an index may have left out the images that it lists.
      if (answer.status === 404) return { kind: "image", problem };
    } else if (config) {
      answer = await get(`blobs/${config.digest}`);
    }
    const actual = documentIn(answer).architecture;
    if (actual === undefined) return unchecked(`the architecture of ${image} (${answer.reason})`);
    return actual === architecture
      ? undefined
      : { kind: "image", problem, isForOtherArchitectures: true };
  }

  /** Checks that a server answers and accepts the login. The promise is cached, so that all images share one request to each server. */
  private checkServerOnce(api: string): Promise<ImageFinding | undefined> {
    // A mirror's project, which follows `/v2`, is cut off.
    const root = api.replace(/^(\w+:\/\/.+?\/v2)\/.*$/, "$1");
    return this.findingByServer.getOrInsertComputed(root, () => this.checkServer(root));
  }

  private async checkServer(root: string): Promise<ImageFinding | undefined> {
    const answer = await this.getWithLogin(`${root}/`);
    // Only an untrusted certificate or a refused password stops a run, and only if it is not behind a redirect.
    const isDirect = answer.url === `${root}/`;
    if (isUnusable(answer))
      return {
        ...unusableServerFinding(serverOf(root), answer),
        stopsRun: isDirect && answer.isUntrusted,
      };
    if (!isRefusal(answer)) return undefined;
    const server = serverOf(answer.url);
    const user = this.userAt(answer.url);
    if (user === undefined) {
      // The stack file has no login for this server. A demand for Basic authentication proves that one is needed. A demand for a token
      // proves nothing, because some token services only give anonymous tokens for a specific repository.
      const wantsBasicLogin = /^basic/i.test(answer.header("www-authenticate") ?? "");
      if (!wantsBasicLogin) return undefined;
      return { kind: "source", problem: `${server} asks for a login`, needsLogin: true };
    }
    const problem = `${server} refuses the password of ${user}`;
    return (
      this.uncheckedWithoutPassword(answer.url) ?? { kind: "source", problem, stopsRun: isDirect }
    );
  }

  /**
   * Fetches a URL with the server's login. If the server demands a token, this gets one and repeats the request. After a redirect, only
   * the login of the new server is used.
   *
   * @param defaultScope the access for which to ask the token service, such as `repository:pause:pull`. A check of a server has none.
   */
  private async getWithLogin(url: string, defaultScope?: string): Promise<HttpAnswer> {
    const caFileAt = (at: string): string | undefined =>
      registryEntryFor(at, this.sources.registries)?.caFile;
    const credentialsAt = (at: string): RequestCredentials => {
      const caFile = caFileAt(at) ?? caFileAt(url);
      return { ca: caFile && readCaFile(caFile), authorization: this.loginAt(at) };
    };
    let answer = await this.host.get(url, credentialsAt(url));
    // A redirect has led to a server that wants a login, so that server is asked again with its own credentials.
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
      // A token service that is down is the fault to report. If it has only refused us, the registry's own refusal is returned.
      return isUnusable(tokenAnswer) ? tokenAnswer : answer;
    }
    if (credentials.authorization !== undefined) this.serversWithTokens.add(serverOf(answer.url));
    return this.host.get(answer.url, { ...credentials, authorization: `Bearer ${token}` });
  }

  /** Returns a finding if the server has a username in the stack file, but its password is not among those that we may send. */
  private uncheckedWithoutPassword(url: string): DownloadFinding | undefined {
    const lacksPassword = this.userAt(url) !== undefined && this.loginAt(url) === undefined;
    if (!lacksPassword) return undefined;
    return unchecked(`${serverOf(url)} and its images, because only the run can send its password`);
  }

  private userAt(url: string): string | undefined {
    return registryEntryFor(url, this.sources.registries)?.username;
  }

  /** Returns the `Authorization` header for a server; `undefined` if its username or its password is not known. */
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

function serverOf(url: string): string {
  return splitUrl(url)[0];
}

/** Whether no server has answered, or the run may get another answer, as from a busy server. */
function isUnusable({ status, isDoubtful }: HttpAnswer): boolean {
  return status === 0 || isDoubtful;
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
