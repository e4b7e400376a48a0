import { HostToPrepare, upstream } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

let host: HostToPrepare;
beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

const keyring = "/etc/apt/keyrings/kubeadm-ha.asc";
const known = Number(/v1\.(\d+)/.exec(upstream.KUBERNETES_KEY)?.[1]);
const source =
  "https://prod-cdn.packages.k8s.io/repositories/isv:/kubernetes:/core:/stable:/v1.37/deb  InRelease";
const ofGpgv = `W: GPG error: ${source}: The following signatures were invalid: EXPKEYSIG 234654DA9A296436 isv:kubernetes OBS Project`;
const ofSqv = `W: OpenPGP signature verification failed: ${source}: Sub-process /usr/bin/sqv returned an error code (1), error message is: Signing key on DE15 is bad:  The primary key is not live  because: Expired on 2026-12-29T10:00:00Z`;

/** Lets pkgs.k8s.io have repositories up to this minor version, and answer beyond them with this error. */
const serve = (newest: number, error = "(22) The requested URL returned error: 403"): void =>
  host.stub(
    "curl",
    `url=\${*: -1} && minor=\${url#*/v1.} && minor=\${minor%%/*}
    ((minor <= ${newest})) || { echo "curl: ${error}" >&2; exit 22; }
    while [[ $1 != -o ]]; do shift; done; echo "key of $minor" >"$2"`,
  );

/** Lets apt complain, and install nothing of Kubernetes, until it has the key of two minor versions later. */
const expire = (complaint: string): void =>
  host.extendStub(
    "apt-get",
    `if ! grep -qs 'key of ${known + 2}' ${keyring}; then
      [[ $* != *" update"* ]] || { echo '${complaint}'; exit 100; }
      [[ $* != *kubeadm=* ]] || { echo "E: Unable to locate package kubeadm"; exit 100; }
    fi`,
  );

it.each([ofGpgv, ofSqv])("is renewed from the newest repository (%#)", (complaint) => {
  serve(known + 2);
  expire(complaint);
  expect(host.prepare(upstream)).toEqual(succeeded);
  expect(host.read(keyring)).toBe(`key of ${known + 2}\n`);
});

it("is reported as such if there is no newer one", () => {
  serve(known);
  expire(ofGpgv);
  const { code, stderr } = host.prepare(upstream);
  expect(code).toBe(1);
  expect(stderr).toContain("fix: the signing key of pkgs.k8s.io has expired, and no renewed one");
});

it("of a mirror is renewed in the stack file", () => {
  expire("W: GPG error: http://10.0.0.9/apt ./ InRelease: EXPKEYSIG 0123 Mirror");
  expect(host.prepare().stderr).toMatch(
    /fix: the signing key of http:\/\/10\.0\.0\.9\/apt has expired: .*mirror\.apt\.keyFile/,
  );
});

const run = (text: string) =>
  host.bash(`HOST_NAME=cp1 STEP=plan-maintenance LOG=/tmp/log APT_SOURCE=; : >$LOG; ${text}`);

it("in the host's own sources is named by a maintenance, with the entry to delete", () => {
  expire(ofGpgv);
  expect(run("refresh_package_lists").stderr).toContain(
    "fix: the signing key of pkgs.k8s.io has expired in this host's own sources: delete that entry",
  );
});

it.each([
  ["is renewed for a released host", undefined, `key of ${known + 2}\n`],
  ["stays there if the server fails halfway", "(28) Operation timed out", "last key\n"],
])("%s", (_, error, key) => {
  host.write(keyring, "last key\n");
  serve(known + 2, error);
  const repository = `KUBERNETES_REPOSITORY=${upstream.KUBERNETES_REPOSITORY}`;
  expect(run(`${repository}; publish_repositories`)).toEqual(succeeded);
  expect(host.read(keyring)).toBe(key);
});
