import { createHash, X509Certificate } from "node:crypto";

import { load } from "js-yaml";
import { z } from "zod";

import type { BundledImage, Manifest } from "../../../cli/commands/bundle/manifest";
import { serveFiles } from "../../../cli/commands/bundle/serve/files";
import { mirror } from "../../../config/schema/mirror";
import { registries } from "../../../config/schema/registries";
import { Sandbox, type Outcome } from "../../support/sandbox";

const folder = "/home/admin/my bundle";
const root = "/srv/kubeadm-ha-mirror";
const etc = "/etc/kubeadm-ha-mirror";
const suite = "debian-12-1a2b3c4d5e6f";
const deb = "web/apt/pool/debian-12/nginx_1.22.1-9_amd64.deb";

const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");
const pause: BundledImage = {
  source: "registry.k8s.io/pause:3.10",
  digest: `sha256:${sha256("pause")}`,
  architectures: ["amd64"],
  folder: "images/pause",
};

let host: Sandbox;
beforeEach(() => {
  host = new Sandbox();
  host.write("/etc/group", "root:x:0:\ndocker-registry:x:0:\n");
  host.stub("dpkg", "echo amd64");
  host.stub("df", "echo; echo disk 0 0 9000");
  host.stub("apt-get");
  host.stub("ufw", "echo Status: inactive");
  host.stub("ip", "echo '  inet 192.168.1.5/24'");
  // Process 1 stands for each service that has been started.
  host.stub(
    "systemctl",
    'case $1 in is-active) [[ -f /run/$3 ]] ;; restart) touch "/run/$2" ;; show) echo 1 ;; esac',
  );
  host.stub(
    "ss",
    "case $2 in *:80) name=web ;; *) name=registry ;; esac\n[[ ! -f /run/kubeadm-ha-mirror-$name ]] || echo pid=1,",
  );
  // The script reads the services' programs, which this machine may lack.
  host.stub("cat", '[[ ${2:-} != /usr/* ]] || set -- "$1" "${@:3}"\nexec /usr/bin/cat "$@"');
  writeBundle();
});
afterEach(() => host.remove());

function writeBundle(images: BundledImage[] = [], added: Record<string, string> = {}): void {
  const manifest = { system: "debian-12", architectures: ["amd64"], apt: { suite }, images };
  const files = Object.entries({
    ...serveFiles(manifest as Manifest),
    ...Object.fromEntries(images.map((image) => [`${image.folder}/manifest.json`, "{}"])),
    [`web/apt/${suite}/InRelease`]: "index\n",
    [`web/apt/${suite}/key.asc`]: "key\n",
    [deb]: "package\n",
    ...added,
  });
  for (const [name, text] of files) host.write(`${folder}/${name}`, text);
  const sums = files.map(([name, text]) => `${sha256(text)}  ${name}\n`);
  host.write(`${folder}/SHA256SUMS`, sums.join(""));
}

const serve = (address = "192.168.1.5"): Outcome =>
  host.run(["bash", `${folder}/serve.sh`, address], "");

const restarts = (): string[] => host.calls("systemctl").filter((call) => call.includes("restart"));
const certificate = (file: string): X509Certificate => new X509Certificate(host.read(file) ?? "");

/** @returns the message, after checking that it has a fix and that nothing was installed or started. */
function refusalOf({ code, stderr }: Outcome): string {
  expect(code).toBe(1);
  expect(stderr).toMatch(/^error: [^]+\n {2}fix: .+\n$/);
  expect(host.calls().filter((call) => /^(apt-get|systemctl (?!is-active))/.test(call))).toEqual(
    [],
  );
  expect(host.has(etc)).toBe(false);
  expect(host.has(`${root}/web/apt/${suite}`)).toBe(false);
  return stderr;
}

describe("serve.sh changes nothing", () => {
  it("without root", () => {
    const outcome = host.run(["env", "EUID=1000", "bash", `${folder}/serve.sh`, "mirror"], "");
    expect(refusalOf(outcome)).toContain("must run as root");
  });

  it.each([
    ["", "one argument is expected"],
    ["fd00::5", "is an IPv6 address"],
    ["127.0.0.1", "the nodes cannot reach"],
    ["192.168.1.256", "is neither"],
    ["192.168.1.5:5000", "is neither"],
    ["http://mirror", "is neither"],
    ["Mirror.example.com", "in lowercase"],
  ])("for the address '%s'", (address, cause) => {
    expect(refusalOf(serve(address))).toContain(cause);
  });

  it("on another system", () => {
    host.write("/etc/os-release", 'ID=ubuntu\nVERSION_ID="24.04"\n');
    expect(refusalOf(serve())).toContain("is for debian-12, but this host runs ubuntu-24.04");
  });

  it("on another architecture", () => {
    host.stub("dpkg", "echo arm64");
    expect(refusalOf(serve())).toContain("is for amd64, but this host has the architecture arm64");
  });

  it("and names each damaged or missing file", () => {
    writeBundle([pause]);
    host.write(`${folder}/${deb}`, "pack");
    host.delete(`${folder}/images/pause`);
    expect(refusalOf(serve()).split("\n").slice(1, -2)).toEqual([
      "    images/pause/manifest.json is missing or unreadable",
      `    ${deb} is damaged`,
    ]);
  });

  it("without the list of digests", () => {
    host.delete(`${folder}/SHA256SUMS`);
    expect(refusalOf(serve())).toContain("SHA256SUMS: No such file");
  });

  it("if the disk has no room", () => {
    host.stub("df", "echo; [[ $2 == /usr ]] && echo disk 0 0 9000 || echo disk 0 0 7");
    expect(refusalOf(serve())).toMatch(/needs \d+ MB more in \S+, but only 7 MB are free/);
  });

  it.each([80, 5000])("if another service has port %i", (port) => {
    host.stub("ss", `[[ $2 != *:${port} ]] || echo 'users:(("apache2",pid=7,fd=3))'`);
    expect(refusalOf(serve())).toContain(`another service has port ${port}: users:(("apache2"`);
  });

  it("if the mirror has a file with other content", () => {
    host.write(`${root}/${deb}`, "another package\n");
    expect(refusalOf(serve())).toContain(`${root}/${deb} with other content`);
    expect(host.read(`${root}/${deb}`)).toBe("another package\n");
  });

  it("if a tag would lose an architecture", () => {
    writeBundle([pause]);
    host.write(`${root}/registry/added.txt`, `pause:3.10 sha256:${sha256("both")} amd64 arm64\n`);
    expect(refusalOf(serve())).toContain("the mirror has pause:3.10 for arm64");
  });
});

describe("serve.sh", () => {
  it("writes settings that a stack file accepts, and prints them", () => {
    const { code, stdout, stderr } = serve();
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    const text = host.read(`${root}/settings/mirror.yaml`) ?? "";
    expect(z.strictObject({ mirror, registries }).parse(load(text))).toMatchObject({
      mirror: {
        apt: { url: "http://192.168.1.5/apt", suite: `${suite}/`, keyFile: `mirror-${suite}.asc` },
        images: "https://192.168.1.5:5000",
        files: "http://192.168.1.5/files",
      },
      registries: [{ host: "192.168.1.5:5000", caFile: "mirror-ca.crt" }],
    });
    expect(stdout).toContain(text);
    expect(stdout).not.toMatch(/ufw|warning/);
    const names = ["mirror-ca.crt", `mirror-${suite}.asc`, "mirror.yaml"];
    expect(host.list(`${root}/settings`)).toEqual(names);
    expect(host.read(`${root}/settings/mirror-ca.crt`)).not.toContain("KEY");
    expect([host.mode(`${etc}/ca.pem`), host.mode(`${etc}/server.pem`)]).toEqual(["600", "640"]);
  });

  it("masks the packages' own services before it installs them", () => {
    serve();
    expect(
      host.calls().filter((call) => /^systemctl mask|^apt-get .* install /.test(call)),
    ).toEqual([
      "systemctl mask docker-registry",
      "systemctl mask nginx",
      expect.stringMatching(/ install .* docker-registry nginx openssl skopeo$/),
    ]);
  });

  it("publishes no index before its packages, and no part of a file", () => {
    host.stub(
      "install",
      '[[ $3 == *.deb ]] || exec /usr/bin/install "$@"\necho pack >"$4"; echo No space left on device; exit 1',
    );
    expect(serve().stderr).toContain(`${deb} cannot be copied, because a disk is full`);
    expect(host.has(`${root}/${deb}`)).toBe(false);
    expect(host.has(`${root}/web/apt/${suite}/InRelease`)).toBe(false);
  });

  it("adds a later bundle without a restart", () => {
    serve();
    expect(restarts()).toHaveLength(2);
    host.forget();
    writeBundle([], { "web/files/new.txt": "new\n" });
    expect(serve().code).toBe(0);
    expect(host.read(`${root}/web/files/new.txt`)).toBe("new\n");
    expect(restarts()).toEqual([]);
  });

  it("adds a new address to the certificate, with the same CA", () => {
    serve();
    const ca = certificate(`${root}/settings/mirror-ca.crt`);
    host.forget();
    expect(serve("mirror.example.com").code).toBe(0);
    const server = certificate(`${etc}/server.pem`);
    expect(server.subjectAltName).toBe("DNS:mirror.example.com, IP Address:192.168.1.5");
    expect(server.verify(ca.publicKey)).toBe(true);
    expect(restarts()).toEqual(["systemctl restart kubeadm-ha-mirror-registry"]);
  });

  it("renews a certificate that is near its end", () => {
    host.stub("openssl", 'exec /usr/bin/openssl "${@/%3650/30}"');
    serve();
    const before = Date.parse(certificate(`${etc}/server.pem`).validTo);
    host.delete("/stubs/openssl");
    expect(serve().code).toBe(0);
    expect(Date.parse(certificate(`${etc}/server.pem`).validTo)).toBeGreaterThan(before + 3e11);
  });

  it("says which ports ufw must open, and doubts an address that the host lacks", () => {
    host.stub("ufw", "echo Status: active");
    const { stdout } = serve("192.168.1.50");
    expect(stdout).toContain("sudo ufw allow 80,5000/tcp");
    expect(stdout).toContain("warning: 192.168.1.50 is not an address of this host");
  });
});
