// Downloads the Helm chart of an add-on, with the program `helm` on this machine.
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { registryEntryFor, comparableHostOf } from "../facts/registries";
import type { ChartSpec } from "../schema/chart";
import type { RegistrySpec } from "../schema/registries";
import { readCaFile } from "../sources/caFile";
import type { RegistryPasswords } from "../sources/registryPasswords";
import { ChartFault } from "./fault";
import type { Helm } from "./helm";

/** The stack file's `registries` and their passwords, which have the CA and the login for a chart's server. */
export interface RegistryLogins {
  readonly registries: readonly RegistrySpec[];
  readonly passwords: RegistryPasswords;
}

/** The name under which registry clients look for the login of Docker Hub. */
const dockerHub = "https://index.docker.io/v1/";

/**
 * Downloads a chart's archive from its repository or its registry.
 *
 * @throws ChartFault if the download fails.
 */
export function downloadChart(
  helm: Helm,
  chart: ChartSpec,
  { registries, passwords }: RegistryLogins,
): Buffer {
  const { name = "", version = "" } = chart;
  const repository = (chart.repository ?? "").replace(/\/+$/, "");
  // The CA and the login come from the repository's entry in `registries`. The lookup needs an HTTPS URL, also for an OCI registry.
  const url = repository.replace(/^oci:/, "https:");
  const entry =
    registryEntryFor(url, registries) ?? registries.find(({ host }) => namesHost(url, host));
  const { host = "", username, caFile } = entry ?? {};
  const password = Object.hasOwn(passwords, host) ? passwords[host] : undefined;
  const login =
    username !== undefined && password !== undefined ? { username, password } : undefined;
  const encodedLogin =
    login && Buffer.from(`${login.username}:${login.password}`).toString("base64");
  const caArguments =
    caFile === undefined ? [] : ["--ca-file", helm.write("ca", readCaFile(caFile) ?? "")];

  const runHelm = (args: readonly string[], input?: string): void => {
    const { error } = helm.run(args, input);
    if (error === undefined) return;
    // Helm's error may quote the server's answer, which may repeat the login. So the password is removed, both plain and in Base64.
    const redactedError = [encodedLogin, password].reduce<string>(
      (text, secret) => (secret === undefined ? text : text.replaceAll(secret, "[secret]")),
      error,
    );
    throw new ChartFault(
      `${name} ${version} is not in this machine's cache, and cannot be downloaded from ${repository}: ${redactedError}; check the chart's \`repository\`, \`name\` and \`version\`, and the CA and the login of ${comparableHostOf(url)} in \`registries\`; without a network, use \`file\``,
    );
  };
  const directory = mkdtempSync(helm.path("download-"));
  const pull = ["pull", "--version", version, "--destination", directory];
  // The password never appears in an argument, where `ps` would show it. For an OCI registry it is in a file like Docker's config.json. A
  // classic repository is first added to Helm under the name `source`, with the password on standard input.
  if (repository.startsWith("oci:")) {
    const server = host === "docker.io" ? dockerHub : (repository.split("/")[2] ?? "");
    const logins = JSON.stringify({
      auths: encodedLogin === undefined ? {} : { [server]: { auth: encodedLogin } },
    });
    runHelm([
      ...pull,
      ...caArguments,
      "--registry-config",
      helm.write("logins", logins),
      `${repository}/${name}`,
    ]);
  } else {
    const userArguments = login ? [`--username=${login.username}`, "--password-stdin"] : [];
    runHelm(
      ["repo", "add", "--force-update", ...caArguments, ...userArguments, "source", repository],
      login?.password,
    );
    runHelm([...pull, `source/${name}`]);
  }
  // The archive is the only file in this new directory.
  return readFileSync(join(directory, readdirSync(directory)[0] ?? ""));
}

/** Whether an HTTPS URL has this very host. That finds the entry `docker.io`, which `registryEntryFor` only knows by its real server. */
function namesHost(url: string, host: string): boolean {
  return url.startsWith("https:") && comparableHostOf(url) === host;
}
