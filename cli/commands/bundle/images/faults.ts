// Turns the errors of skopeo, which copies the images for `kubeadm-ha bundle`, into a cause and a fix for the user.
import { Failure } from "../../../../config/common/failure";

/** What skopeo says for each kind of fault. The first match counts. */
const faultPatterns = {
  certificate: /x509: /,
  plainHttp: /HTTP response to HTTPS client/,
  unreachable: /pinging container registry.*(dial tcp|proxyconnect|timeout|deadline exceeded)/i,
  limited: /toomanyrequests|too many requests/i,
  full: /no space left on device|quota exceeded|exceed the configured upper limit|insufficient storage/i,
  refused:
    /unauthorized|denied: |is denied|authentication required|invalid username|403 \(?Forbidden/i,
  missing: /manifest unknown|name unknown|not known to registry|(?<!file )not found/i,
  readOnly: /405 \(?Method not allowed|StatusCode: 405|operation is unsupported/i,
  broken: /500 \(?Internal Server Error|unknown error/i,
};

type Kind = keyof typeof faultPatterns;

/** A failure of skopeo. Its message is the same for all images with the same cause. `kind` is `undefined` if no pattern has matched. */
export class RegistryFault extends Failure {
  constructor(
    readonly kind: Kind | undefined,
    problem: string,
    fix?: string,
  ) {
    super(problem, fix);
  }
}

/**
 * Explains an error of skopeo.
 *
 * @param message skopeo's error, with secrets already removed.
 * @param isMirror whether `host` is the mirror that we push to, and not a registry that we download from.
 */
export function faultOf(message: string, host: string, isMirror: boolean): RegistryFault {
  const kind = (Object.keys(faultPatterns) as Kind[]).find((candidate) =>
    faultPatterns[candidate].test(message),
  );
  // skopeo joins its causes with colons, and the innermost cause, such as "connection refused", comes last.
  const lastClause = message.split(": ").at(-1);
  const again = "and run the command again";
  const problems: Record<Kind, string> = {
    certificate: `the certificate of ${host} is not trusted (${/x509: (.*)/.exec(message)?.[1]})`,
    plainHttp: `${host} does not use TLS`,
    unreachable: `${host} cannot be reached (${lastClause})`,
    limited: `${host} has had too many requests`,
    full: `no space left on device ${isMirror ? `or in the quota of ${host}` : "for the bundle"}`,
    refused: `${host} refuses the login, or wants one${isMirror ? " that may push" : ", or has no such image"}`,
    missing: `${host} has no such ${isMirror ? "project or repository" : "image"}`,
    readOnly: `${host} is read-only`,
    broken: `${host} has an internal error${isMirror ? ", as a registry does whose disk is full" : ""}`,
  };
  const fixes: Record<Kind, string> = {
    certificate: `give ${host} an entry in \`registries\` with its \`caFile\`; the certificate must be valid, and have this name`,
    plainHttp: isMirror
      ? "begin the mirror's URL with http://"
      : "give it `insecure = true` in ~/.config/containers/registries.conf",
    unreachable: `check the name, the network and HTTPS_PROXY, ${again}`,
    limited: `wait, or log in with \`skopeo login ${host}\`, ${again}`,
    full: `make room, ${again}`,
    refused: `check the image's path, and the \`username\` of ${host} in \`registries\` with its password in \`registryPasswords\`; without those, run \`skopeo login ${host}\``,
    missing: isMirror
      ? "create it there, or correct the mirror's URL"
      : "correct the name, the tag or the digest",
    readOnly:
      "allow pushes there; a mirror that serve.sh has set up gets its images from the serve.sh of the new bundle",
    broken: `check the registry's disk and its log, ${again}`,
  };
  if (kind === undefined) return new RegistryFault(kind, `skopeo says: ${message}`);
  return new RegistryFault(kind, problems[kind], fixes[kind]);
}
