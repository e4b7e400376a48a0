// Checks, before a run, whether a node could pull an image with the mirrors, CAs and logins that the stack file has now. It speaks the
// registry protocol from that node, for `kubeadm-ha plan --live` and `upgrade`. Asking containerd would not be enough: a new host has
// none, and an existing node's containerd still has the settings of the last run.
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
export function partsOf(image: string): Record<"registry" | "path" | "reference" | "full", string> {
  const { registry, path, tag = "latest", digest } = parseReference(image);
  const full = `${registry}/${path}${digest === undefined ? `:${tag}` : `@${digest}`}`;
  return { registry, path, reference: digest ?? tag, full };
}

/** Whether an image is not among those that containerd lists, which may have both a tag and a digest. */
export function isAbsent(image: string, listed: readonly string[]): boolean {
  const { full } = partsOf(image);
  return !listed.some((other) => partsOf(other).full === full);
}

/** Asks registries from one node. It fetches manifests, and no layers. */
export class ImageCheck {
  private readonly servers = new Map<string, Promise<ImageFinding | undefined>>();
  /** The servers that have exchanged a login for a token. */
  private readonly withTokens = new Set<string>();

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
   * @param getsTokens whether all nodes are known to have containerd 2.1 or later, which can exchange a mirror's login for a token.
   */
  async ofServers(getsTokens: boolean): Promise<DownloadFinding[]> {
    const { mirror, registries } = this.sources;
    const mirrors = [
      ...defaultMirrorApis(mirror.images).slice(-1),
      ...registries.flatMap((entry) => entry.mirrors?.map(registryApiOf) ?? []),
    ];
    const withCaOrLogin = registries.filter(
      ({ caFile, username }) => (caFile ?? username) !== undefined,
    );
    const all = [...mirrors, ...withCaOrLogin.map(({ host }) => `${originOf(host)}/v2`)];
    const found = await Promise.all(all.map((api) => this.ofServer(api)));
    const mirrored = withCaOrLogin.filter(
      ({ host }) => mirrorApisOf(host, this.sources).length > 0,
    );
    const withoutLogin = [...mirrors, ...mirrored.map(({ host }) => originOf(host))]
      .map((api) => splitUrl(api)[0])
      .filter((server) => !getsTokens && this.withTokens.has(server));
    return [
      ...found.flatMap((finding) => {
        if (finding === undefined || finding.needsLogin) return [];
        return finding.stopsRun ? finding : unchecked(finding.problem);
      }),
      ...withoutLogin.map((server) =>
        unchecked(`${server} only takes tokens, so containerd before 2.1 pulls without the login`),
      ),
    ];
  }

  /** Returns a finding for each of these images that cannot be pulled. */
  async ofImages(images: readonly string[]): Promise<Map<string, ImageFinding>> {
    const all = await Promise.all(images.map((image) => this.ofImage(image)));
    const failed = images.flatMap((image, i) => (all[i] ? [[image, all[i]] as const] : []));
    // The node gets the last word on each failure: the user may have given containerd a mirror or a login that the stack file lacks.
    const items = failed.flatMap(([image, { isForOthers }]) => {
      const { registry, full } = partsOf(image);
      const isOurs =
        mirrorApisOf(registry, this.sources).length > 0 ||
        this.sources.registries.some(({ host }) => host === registry);
      return isForOthers || !isValid(image) ? [] : `${full} ${isOurs ? "own" : "any"}`;
    });
    const found = items.length === 0 ? [] : await this.host.ask("images", items);
    return new Map(failed.filter(([image]) => !found.includes(partsOf(image).full)));
  }

  /** Like containerd, this asks the mirrors in their order, and then the registry itself. */
  private async ofImage(image: string): Promise<ImageFinding | undefined> {
    if (!isValid(image)) return unchecked(`${image}, which is not the name of an image`);
    const { registry } = partsOf(image);
    const findings: ImageFinding[] = [];
    for (const api of [...mirrorApisOf(registry, this.sources), `${originOf(registry)}/v2`]) {
      const finding = (await this.ofServer(api)) ?? (await this.ofImageAt(api, image));
      if (finding === undefined || finding.isForOthers) return finding;
      findings.push(finding);
    }
    return findings.find(({ kind }) => kind === "unchecked") ?? findings[0];
  }

  /** Checks that one server has the image for the node's architecture. @param api the server's URL up to /v2, and perhaps a project. */
  private async ofImageAt(api: string, image: string): Promise<ImageFinding | undefined> {
    const { path, reference } = partsOf(image);
    const { architecture } = this;
    const [server] = splitUrl(api);
    const scope = `repository:${`${api}/${path}`.replace(/^.+?\/v2\//, "")}:pull`;
    const get = (what: string): Promise<HttpAnswer> => this.get(`${api}/${path}/${what}`, scope);
    const top = await get(`manifests/${reference}`);
    if (top.status === 0 || top.isDoubtful) return unusable(server, top);
    const { manifests, config } = documentIn(top);
    if (top.status !== 200) {
      const problem = `the image ${image} is missing at ${server} (${top.reason})`;
      const needsLogin = isRefusal(top) && !this.userAt(top.url);
      const missing = { kind: "image", problem, needsLogin, isAbsent: top.status === 404 } as const;
      return this.withheld(api) ?? this.withheld(top.url) ?? missing;
    }
    const problem = `the image ${image} at ${server} lacks the architecture ${architecture}`;
    const matching = manifests?.find(({ platform }) => platform?.architecture === architecture);
    if (manifests && !matching) return { kind: "image", problem, isForOthers: true };
    const part = matching ? `manifests/${matching.digest}` : config && `blobs/${config.digest}`;
    const answer = part === undefined ? top : await get(part);
    // A copy of an index may have left out the images that it lists.
    if (matching && answer.status === 404) return { kind: "image", problem };
    if (matching && answer.status === 200) return undefined;
    const actualArchitecture = documentIn(answer).architecture;
    if (actualArchitecture === undefined)
      return unchecked(`the architecture of ${image} (${answer.reason})`);
    return actualArchitecture === architecture
      ? undefined
      : { kind: "image", problem, isForOthers: true };
  }

  /** Checks that a server answers and accepts the login. Each server is asked only once. */
  private ofServer(api: string): Promise<ImageFinding | undefined> {
    const root = api.replace(/^(\w+:\/\/.+?\/v2)\/.*$/, "$1");
    const finding = this.servers.get(root) ?? this.tryServer(root);
    this.servers.set(root, finding);
    return finding;
  }

  private async tryServer(root: string): Promise<ImageFinding | undefined> {
    const answer = await this.get(`${root}/`);
    const isDirect = answer.url === `${root}/`;
    if (answer.status === 0 || answer.isDoubtful)
      return { ...unusable(splitUrl(root)[0], answer), stopsRun: isDirect && answer.isUntrusted };
    if (!isRefusal(answer)) return undefined;
    const [server] = splitUrl(answer.url);
    const user = this.userAt(answer.url);
    // Some token services answer only for a repository.
    if (user === undefined && !/^basic/i.test(answer.header("www-authenticate") ?? "")) return;
    if (user === undefined)
      return { kind: "source", problem: `${server} asks for a login`, needsLogin: true };
    const problem = `${server} refuses the password of ${user}`;
    return this.withheld(answer.url) ?? { kind: "source", problem, stopsRun: isDirect };
  }

  /** Sends the login, and then a token if the server wants one. After a redirect, only the login of the new server is used. */
  private async get(url: string, defaultScope?: string): Promise<HttpAnswer> {
    const caFileAt = (at: string): string | undefined =>
      registryEntryFor(at, this.sources.registries)?.caFile;
    const accessAt = (at: string): RequestCredentials => {
      const caFile = caFileAt(at) ?? caFileAt(url);
      return { ca: caFile && readCaFile(caFile), authorization: this.loginAt(at) };
    };
    let answer = await this.host.get(url, accessAt(url));
    if (answer.status === 401 && answer.url !== url)
      answer = await this.host.get(answer.url, accessAt(answer.url));
    const access = accessAt(answer.url);
    const challenge = (answer.status === 401 && answer.header("www-authenticate")) || "";
    const realm = /^bearer .*realm="(https?:[^"@]+)"/i.exec(challenge)?.[1] ?? "";
    if (!URL.canParse(realm)) return answer;
    const service = new URL(realm);
    service.searchParams.set("service", /service="([^"]*)"/.exec(challenge)?.[1] ?? "");
    const scope = defaultScope && (/scope="([^"]+)"/.exec(challenge)?.[1] ?? defaultScope);
    if (scope !== undefined) service.searchParams.set("scope", scope);
    const granted = await this.host.get(service.href, service.protocol === "https:" ? access : {});
    const { access_token: accessToken, token = accessToken } = documentIn(granted);
    if (token === undefined) return granted.status === 0 || granted.isDoubtful ? granted : answer;
    if (access.authorization !== undefined) this.withTokens.add(splitUrl(answer.url)[0]);
    return this.host.get(answer.url, { ...access, authorization: `Bearer ${token}` });
  }

  /** The finding for a server that has a username in the stack file, but whose password we may not send. */
  private withheld(url: string): DownloadFinding | undefined {
    if (this.userAt(url) === undefined || this.loginAt(url) !== undefined) return undefined;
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

function isValid(image: string): boolean {
  return isReference(image) && URL.canParse(originOf(partsOf(image).registry));
}

function unusable(server: string, { reason, isDoubtful }: HttpAnswer): DownloadFinding {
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
