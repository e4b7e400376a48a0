// tests/validation/renewedKey.test.ts has the real apt's verdict on these keyrings.
import { HostToPrepare, upstream } from "../../support/hostToPrepare";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: HostToPrepare;
beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

const keyring = "/etc/apt/keyrings/kubeadm-ha.asc";
const missing = "(22) The requested URL returned error: 403";

/** Lets pkgs.k8s.io have these keys, by minor version. For any other repository, curl prints this error. */
function serve(keys: Readonly<Record<number, string>>, error = missing): void {
  for (const [minor, key] of Object.entries(keys)) host.write(`/keys/v1.${minor}`, `${key}\n`);
  host.stub(
    "curl",
    `url=\${*: -1} && key=/keys/v1.\${url#*/v1.} && key=\${key%/deb/Release.key}
    [[ -f $key ]] || { echo "curl: ${error}" >&2; exit 22; }
    while [[ $1 != -o ]]; do shift; done; cp "$key" "$2"`,
  );
}

const run = (text: string): Outcome =>
  host.bash(`HOST_NAME=cp1 STEP=plan-maintenance LOG=/tmp/log APT_SOURCE=; : >$LOG; ${text}`);

const release = (): Outcome =>
  run(`KUBERNETES_REPOSITORY=${upstream.KUBERNETES_REPOSITORY}; publish_repositories`);

describe("the keyring for 1.37", () => {
  const old = { 33: "old", 34: "old", 35: "old", 36: "old", 37: "old" };

  it.each([
    ["before a renewal", { ...old, 38: "old" }, "old\n"],
    ["if only 1.38 has the renewed key", { ...old, 38: "new" }, "new\nold\n"],
    ["if only 1.40 has it", { ...old, 38: "old", 39: "old", 40: "new" }, "new\nold\n"],
    ["if 1.37 gets it before 1.38", { ...old, 37: "new", 38: "old" }, "new\nold\n"],
    ["if 1.36 gets it first", { ...old, 36: "new", 38: "old" }, "new\nold\n"],
    ["after two renewals", { ...old, 38: "new", 39: "newer" }, "newer\nnew\nold\n"],
    ["if older repositories were deleted", { 37: "old", 38: "new" }, "new\nold\n"],
  ])("has each copy of the key, the newest first: %s", (_, keys, wanted) => {
    serve(keys);
    expect(
      run(`KUBERNETES_REPOSITORY=${upstream.KUBERNETES_REPOSITORY}; add_repositories`),
    ).toEqual(succeeded);
    expect(host.read(keyring)).toBe(wanted);
  });

  it("is refreshed for a released host, also if an earlier release has written its sources", () => {
    host.write(keyring, "last key\n");
    host.write("/etc/apt/sources.list.d/kubeadm-ha.list", "");
    serve({ ...old, 38: "new" });
    expect(release()).toEqual(succeeded);
    expect(host.read(keyring)).toBe("new\nold\n");
  });

  it("stays if the server fails before the newest repository", () => {
    host.write(keyring, "last key\n");
    serve(old, "(28) Operation timed out after 40312 milliseconds");
    expect(release()).toEqual(succeeded);
    expect(host.read(keyring)).toBe("last key\n");
    expect(host.list("/etc/apt/keyrings")).toEqual(["kubeadm-ha.asc"]);
  });

  it("needs the key of 1.37 itself", () => {
    serve({ 35: "old", 36: "old" });
    expect(host.prepare(upstream).stderr).toContain(
      `key cannot be fetched from ${upstream.KUBERNETES_REPOSITORY}Release.key: curl: ${missing}`,
    );
  });
});

describe("a key that apt refuses", () => {
  const source =
    "https://prod-cdn.packages.k8s.io/repositories/isv:/kubernetes:/core:/stable:/v1.37/deb  InRelease";
  const ofGpgv = `W: GPG error: ${source}: The following signatures were invalid: EXPKEYSIG 234654DA9A296436 isv:kubernetes OBS Project`;
  const ofSqv = (where: string, why: string): string =>
    `W: OpenPGP signature verification failed: ${where}: Sub-process /usr/bin/sqv returned an error code (1), error message is: Signing key on DE15B14486CD377B9E876E1A234654DA9A296436 is ${why}`;
  const expired = "bad:  The primary key is not live  because: Expired on 2026-12-29T10:00:00Z";
  const renewed = "not bound:  No binding signature at time 2026-12-08T10:00:00Z";

  /** Lets apt complain, and install nothing of Kubernetes. */
  const refuse = (complaint: string): void =>
    host.extendStub(
      "apt-get",
      `[[ $* != *" update"* ]] || { echo '${complaint}'; exit 100; }
      [[ $* != *kubeadm=* ]] || { echo "E: Unable to locate package kubeadm"; exit 100; }`,
    );

  it.each([ofGpgv, ofSqv(source, expired)])(
    "is reported if no newer key exists (%#)",
    (complaint) => {
      serve({ 37: "old" });
      refuse(complaint);
      const { code, stderr } = host.prepare(upstream);
      expect(code).toBe(1);
      expect(stderr).toContain(
        "fix: the signing key of Kubernetes has expired or was renewed, and no valid key could be fetched",
      );
    },
  );

  it("of a mirror is updated in the stack file", () => {
    refuse("W: GPG error: http://10.0.0.9/apt ./ InRelease: EXPKEYSIG 0123 Mirror");
    expect(host.prepare().stderr).toMatch(
      /fix: the signing key of http:\/\/10\.0\.0\.9\/apt has expired .*mirror\.apt\.keyFile/,
    );
  });

  it("of a mirror with Kubernetes' signature needs both copies of the key", () => {
    refuse(ofSqv("http://10.0.0.9/apt ./ InRelease", renewed));
    expect(host.prepare().stderr).toContain(
      "mirror.apt.keyFile must have the Release.key of the newest minor version, followed by that of the version in use",
    );
  });

  it("in the host's own sources is named by a maintenance, with the entry to delete", () => {
    refuse(ofGpgv);
    expect(run("refresh_package_lists").stderr).toContain(
      "or was renewed: delete its entry in this host's own sources",
    );
  });
});
