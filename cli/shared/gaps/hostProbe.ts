// Asks one host what it can download, through the script read-route.sh, for `kubeadm-ha plan --live` and `kubeadm-ha upgrade`. HTTP
// requests are sent from the host too, because this machine may not be able to reach the site's mirror.
import { proxyExceptions } from "../../../components/render/hosts/preparation";
import type { Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import type { Spec } from "../../../config/schema/spec";
import type { StackHosts } from "../hosts/stackHosts";

type ScriptParameters = Values<"read-route">;

/** What a server has answered. */
export interface HttpAnswer {
  /** Where the answer comes from, after redirects. */
  readonly url: string;
  /** Whether `pulumi up` may get another answer, as when the server is busy or the host still lacks a program for the request. */
  readonly isDoubtful: boolean;
  /** Whether the host does not trust the server's certificate. */
  readonly isUntrusted: boolean;
  /** The HTTP status; 0 if no server has answered. */
  readonly status: number;
  /** A text for messages: "status 404", or why no server has answered. */
  readonly reason: string;
  /** The body, without line breaks. */
  readonly body: string;
  header(name: string): string | undefined;
}

/** The CA and the login for a request. */
export interface RequestCredentials {
  /** Certificates that are trusted besides the host's own. */
  readonly ca?: string | undefined;
  /** The value of the header `Authorization`. It is dropped at a redirect to another server. */
  readonly authorization?: string | undefined;
}

/** The rest of each line that begins with this word. */
export function linesAfter(word: string, lines: readonly string[]): string[] {
  return lines.flatMap((line) => (line.startsWith(`${word} `) ? line.slice(word.length + 1) : []));
}

/** Runs read-route.sh on one host. All methods throw a Failure if the host does not answer. */
export class HostProbe {
  /** The HTTP requests that have not been sent to the host yet, and the output that will have their answers. */
  private batch: { readonly items: string[]; readonly lines: Promise<string[]> } | undefined;

  constructor(
    readonly name: string,
    private readonly spec: Spec,
    private readonly hosts: Pick<StackHosts, "run">,
  ) {}

  /**
   * Runs the script, and returns the lines that it has printed.
   *
   * @param QUESTION what the script checks, such as "packages" or "images".
   * @param items the things to check.
   * @param more further parameters of the script.
   */
  async ask(
    QUESTION: ScriptParameters["QUESTION"],
    items: readonly string[],
    more: Partial<ScriptParameters> = {},
  ): Promise<string[]> {
    const printed = await this.hosts.run(this.name, "read-route", {
      QUESTION,
      ITEMS: items.join("\n"),
      // The host reaches these destinations without its HTTP proxy.
      PROXY_EXCEPTIONS: proxyExceptions(this.spec).join(","),
      ...more,
    });
    return printed.split("\n").flatMap((line) => line.trim() || []);
  }

  /** Sends a GET request from the host, and follows redirects. Requests that are made at the same time share one SSH login. */
  async get(url: string, credentials: RequestCredentials = {}, redirects = 5): Promise<HttpAnswer> {
    const answer = await this.requestInBatch(url, credentials);
    const isRedirect = answer.status >= 300 && answer.status < 400;
    const location = isRedirect ? answer.header("location") : undefined;
    if (!location || redirects === 0 || !URL.canParse(location, url)) return answer;
    const next = new URL(location, url);
    // A redirect is only followed to an HTTP or HTTPS URL without a login. Another server does not get the authorization.
    if (!/^https?:$/.test(next.protocol) || next.username || next.password) return answer;
    const forwardedCredentials =
      next.origin === new URL(url).origin ? credentials : { ca: credentials.ca };
    return this.get(next.href, forwardedCredentials, redirects - 1);
  }

  private async requestInBatch(
    url: string,
    { ca, authorization }: RequestCredentials,
  ): Promise<HttpAnswer> {
    const encode = (text = ""): string => (text ? Buffer.from(text).toString("base64") : "-");
    this.batch ??= this.nextBatch();
    const { items, lines } = this.batch;
    // Each request is a line `URL CA AUTHORIZATION`, with the last two in base64, or `-` if unset. The host answers each request with a
    // line `INDEX RESPONSE`, where INDEX is the request's position in the batch, and RESPONSE is in base64.
    const index = String(items.length);
    items.push(`${new URL(url).href} ${encode(ca)} ${encode(authorization)}`);
    const line = (await lines).find((printed) => printed.split(" ")[0] === index);
    if (line === undefined) throw new Failure(`could not ask for ${url}`, { host: this.name });
    const [, response = ""] = line.split(" ");
    return answerIn(url, Buffer.from(response, "base64").toString());
  }

  /** Begins a batch, which is sent in the next round of the event loop. Until then, more requests can be added to `items`. */
  private nextBatch(): NonNullable<HostProbe["batch"]> {
    const items: string[] = [];
    const lines = new Promise((resolve) => setImmediate(resolve)).then(() => {
      this.batch = undefined;
      return this.ask("http", items);
    });
    return { items, lines };
  }
}

/** Parses a raw HTTP response. The text may also have the messages of openssl, curl or bash. */
function answerIn(url: string, text: string): HttpAnswer {
  // The head reaches from the status to the first empty line, and the body is the rest.
  const [, status = "0", head = "", body = ""] =
    /^HTTP\/1\.[01] (\d{3})(.*(?:\n.+)*)\n*([^]*)/m.exec(text) ?? [];
  const header = (name: string): string | undefined =>
    new RegExp(`^${name}: *(.*)`, "im").exec(head)?.[1];
  const isChunked = header("transfer-encoding") === "chunked";
  // The first form is openssl's message about a certificate that it does not trust, and the second is curl's.
  const untrusted = /(?:verify error:num=\d+:|^curl: \(60\) )(.*)/m.exec(text)?.[1];
  // Without a response, the text has an error. An error of openssl, `ID:error:CODE:LIBRARY:FUNCTION:REASON`, gives its REASON. Any other
  // error gives the end of its line, after the last colon.
  const [, opensslReason, otherReason] =
    /^[0-9A-F]+:error:(?:[^:]*:){3}([^:\n]*)|([^:\n]+)$/m.exec(text) ?? [];
  const whyNoAnswer = untrusted
    ? `its certificate is not trusted: ${untrusted}`
    : (opensslReason ?? otherReason?.trim() ?? "no answer in 15 s");
  return {
    url,
    // Doubtful are a redirect that was not followed, a proxy's login (407), a timeout (408), a rate limit (429) and a server's error.
    isDoubtful: /^(3..|407|408|429|5..)$/.test(status) || /^\w+ is not installed/.test(text),
    isUntrusted: status === "0" && untrusted !== undefined,
    status: Number(status),
    reason: status === "0" ? whyNoAnswer : `status ${status}`,
    // In a chunked body, each chunk follows a line with its length in hexadecimal. These lines are removed.
    body: (isChunked ? body.replaceAll(/^[0-9a-f]{1,6}$/gim, "") : body).replaceAll("\n", ""),
    header,
  };
}
