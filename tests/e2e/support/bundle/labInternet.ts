// Lets a program on this machine see the lab's server as the internet, as the lab's hosts do.
import path from "node:path";

import { ensure, type Recipe } from "../../../../lab/build/recipe";
import { authority, debianKey } from "../../../../lab/build/recipes/keys";
import { mirror } from "../../../../lab/mirror/mirror";
import { lines } from "../../../../lab/output";

const trusted = "/etc/ssl/certs/ca-certificates.crt";

/** Runs in a mount namespace of its own. Its arguments are the authority's certificate, and the command. */
const script = `set -eu
replace() {
  local file
  file=$(mktemp)
  cat >"$file" && chmod 0644 "$file" && mount --bind "$file" "$1" && rm "$file"
}
replace /etc/resolv.conf <<<"nameserver ${mirror.address}"
replace /etc/hosts <<<"127.0.0.1 localhost $HOSTNAME"
replace ${trusted} <"$1"
unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY SSL_CERT_DIR
export {SSL_CERT_FILE,CURL_CA_BUNDLE,NODE_EXTRA_CA_CERTS}=${trusted}
exec "\${@:2}"`;

async function fileOf(recipe: Recipe, name: string): Promise<string> {
  const folders = await ensure([recipe], lines());
  return path.join(folders.get(recipe.name) ?? "", name);
}

/** The command that runs a program for which only the names of the lab's server exist, and which trusts only the lab's authority. */
export async function inLabInternet(
  program: string,
  args: readonly string[],
): Promise<[program: string, args: string[]]> {
  const alone = ["--mount", "--propagation", "private"];
  const certificate = await fileOf(authority, "ca.crt");
  return ["unshare", [...alone, "bash", "-c", script, "bash", certificate, program, ...args]];
}

/** The path of the key that signs the lab's archives of Debian and Ubuntu, for `bundle create --keyring`. */
export function labArchiveKey(): Promise<string> {
  return fileOf(debianKey, "public.asc");
}
