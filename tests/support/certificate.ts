import { execFileSync } from "node:child_process";

const create = `key=$(openssl genpkey -algorithm ed25519)
  openssl req -new -subj /CN=a -key <(echo "$key") | openssl x509 -req -signkey <(echo "$key") -days "$0" 2>/dev/null`;

/** A certificate that is valid for some days; with -1 it has expired. */
export function certificate(days: number): string {
  return execFileSync("bash", ["-c", create, String(days)], { encoding: "utf8" });
}

const createDated = `cd "$(mktemp -d)" && trap 'rm -r "$PWD"' EXIT && : >index
  printf '%s\\n' '[ca]' default_ca=own '[own]' database=index new_certs_dir=. rand_serial=yes default_md=default policy=any '[any]' commonName=supplied >config
  openssl req -new -newkey ed25519 -nodes -keyout key -subj "/CN=$0" -out request 2>/dev/null
  openssl ca -batch -notext -config config -selfsign -keyfile key -in request -startdate "$1" -enddate "$2" 2>/dev/null`;

/** A certificate that begins and expires so many days from now. */
export function datedCertificate(begins: number, expires: number, name = "a"): string {
  const date = (days: number): string =>
    new Date(Date.now() + days * 86_400_000).toISOString().replaceAll(/[-:T]|\.\d+/g, "");
  const args = ["-c", createDated, name, date(begins), date(expires)];
  return execFileSync("bash", args, { encoding: "utf8" });
}

/** The line of a kubeconfig that has this certificate. */
export function kubeconfigWith(pem: string): string {
  return `    client-certificate-data: ${Buffer.from(pem).toString("base64")}\n`;
}
