// Kubernetes' key after a renewal, with the real apt of Debian 12 (gpgv, as on Ubuntu) and of Debian 13 (sqv).
import fs from "node:fs";
import os from "node:os";
import path from "node:path";

import { gatherPackages } from "../../cli/commands/bundle/packages/gather";
import { run } from "../../cli/commands/bundle/programs";
import { kubernetesRepository } from "../../components/render/hosts/apt";
import { installedScripts, scriptsPath } from "../../components/programs/bundle";
import { architecture } from "../../lab/build/architecture";
import { authority, debianKey } from "../../lab/build/recipes/keys";
import { kubernetesKey } from "../../lab/build/recipes/kubernetesProject";
import { debian13, systems, type System } from "../../lab/build/systems";
import { agedInternet, AgedProxy, aptSystem, debianArchive } from "../support/agedInternet";
import { buildFirst } from "../support/builtPrograms";

jest.setTimeout(300_000);

const images = new Map(systems.map((system) => [system, aptSystem(system)]));
const folderOf = buildFirst([agedInternet, ...images.values()]);
const keyOf = (name: string): Buffer =>
  fs.readFileSync(path.join(folderOf(kubernetesKey), `${name}.asc`));

const proxy = new AgedProxy();
const keyring = "/etc/apt/keyrings/kubeadm-ha.asc";
let proxyUrl: string;
/** The test's own files. The system sees this folder under the same path. */
let folder: string;

beforeAll(async () => (proxyUrl = await proxy.start(folderOf(agedInternet))));
afterAll(() => proxy.stop());
beforeEach(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), "renewed-key-"));
  jest.spyOn(process.stderr, "write").mockReturnValue(true);
});
afterEach(() => {
  jest.restoreAllMocks();
  proxy.replaced.clear();
  fs.rmSync(folder, { recursive: true });
});

function write(file: string, text: string | Buffer): void {
  fs.mkdirSync(path.dirname(path.join(folder, file)), { recursive: true });
  fs.writeFileSync(path.join(folder, file), text, { mode: 0o755 });
}

/** Makes a disposable copy of a system. `bin/` gets `inside`, which runs a command in the copy, and the copy's apt. */
async function boot(system: System): Promise<void> {
  const image = path.join(folderOf(images.get(system) ?? agedInternet), "root");
  await run("cp", ["-a", image, path.join(folder, "root")]);
  const enter = `root=${folder}/root
mount --bind /dev/null $root/dev/null && mount --rbind /proc $root/proc && mkdir -p $root${folder} &&
  mount --bind ${folder} $root${folder} && exec chroot $root "$@"`;
  write(
    "bin/inside",
    `#!/bin/sh\nexec unshare --mount --propagation private sh -c '${enter}' - "$@"\n`,
  );
  for (const program of ["apt-get", "apt-cache"]) {
    write(`bin/${program}`, `#!/bin/sh\nexec ${folder}/bin/inside /usr/bin/${program} "$@"\n`);
  }
}

/** Gives the system a node's scripts, the proxy and the copy of Debian's archive. */
async function bootHost(system: System): Promise<void> {
  await boot(system);
  for (const [name, text] of installedScripts("worker")) write(`root${scriptsPath}/${name}`, text);
  write("root/etc/environment", `http_proxy=${proxyUrl}\nhttps_proxy=${proxyUrl}\n`);
  for (const own of ["sources.list.d", "apt.conf.d"]) {
    fs.rmSync(path.join(folder, "root/etc/apt", own), { recursive: true });
    fs.mkdirSync(path.join(folder, "root/etc/apt", own));
  }
  write("root/etc/apt/sources.list", `deb ${debianArchive} ${system.suite} main\n`);
  write("root/etc/apt/trusted.gpg.d/lab.asc", fs.readFileSync(archiveKey()));
  write("root/usr/local/bin/logger", "#!/bin/sh\n");
}

/** Runs bash text as a part of a worker's preparation. @returns its output. */
function onHost(version: string, text: string): Promise<string> {
  const program = `HOST_NAME=w1 CLUSTER_ID=c1 APT_SOURCE= PROXY_EXCEPTIONS=localhost
KUBERNETES_VERSION=${version} KUBERNETES_REPOSITORY=${kubernetesRepository(version)}
CONTAINERD_PACKAGE=containerd LOWEST_CONTAINERD= PACKAGES=kubernetes-cni
source ${scriptsPath}/load.sh ${scriptsPath}
main() { mkdir -p $STATE; use_proxy; ${text}; }
run_step prepare-node`;
  const clean = ["env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin"];
  return run(path.join(folder, "bin/inside"), [...clean, "bash", "-c", program]);
}

/** @returns the names and versions of Kubernetes' packages on the host after this bash text. */
async function packagesAfter(version: string, text: string): Promise<string[]> {
  const listed = await onHost(version, `${text}; dpkg-query -W 'kube*'`);
  return listed.replaceAll("\t", " ").trim().split("\n");
}

const archiveKey = (): string => path.join(folderOf(debianKey), "public.asc");

/** Gathers a bundle's packages with the system's apt. @returns their names and versions. */
async function bundle(system: System, version: string): Promise<string[]> {
  await boot(system);
  write("ca.crt", fs.readFileSync(path.join(folderOf(authority), "ca.crt")));
  write(
    "apt.conf",
    `Dir::Etc::parts "/dev/null";
Acquire::http::Proxy "${proxyUrl}";
Acquire::https { Proxy "${proxyUrl}"; CaInfo "${folder}/ca.crt"; };`,
  );
  jest.replaceProperty(process, "env", {
    PATH: `${folder}/bin:${process.env["PATH"]}`,
    APT_CONFIG: path.join(folder, "apt.conf"),
    XDG_CACHE_HOME: folder,
  });
  jest.spyOn(os, "tmpdir").mockReturnValue(folder);
  const wanted = {
    ...{ system: system === debian13 ? "debian-13" : "debian-12", architectures: [architecture()] },
    ...{ names: ["kubernetes-cni"], kubernetes: [version], kubelets: [] },
    ...{ archive: debianArchive, keyring: archiveKey() },
  };
  const { repository } = await gatherPackages(path.join(folder, "bundle"), wanted, undefined);
  return repository.packages.map(({ name, version }) => `${name} ${version}`);
}

const packagesOf = (version: string): string[] => [
  ...["kubeadm", "kubectl", "kubelet"].map((name) => `${name} ${version}-1.1`),
  "kubernetes-cni 1.9.1-1.1",
];

const [debian12] = systems;

// The last two columns: a single key, as version 1.0.0 has left it on a host, and what the host's apt says about it.
describe.each([
  ["Debian 12", "before", debian12, "1.37.4", "expired", "EXPKEYSIG"],
  ["Debian 12", "after", debian12, "1.40.0", "expired", "EXPKEYSIG"],
  ["Debian 13", "before", debian13, "1.37.4", "renewed", "No binding signature at time"],
  ["Debian 13", "after", debian13, "1.40.0", "expired", "Expired on"],
])(
  "on %s, for a repository that was signed %s the renewal",
  (_, __, system, version, single, complaint) => {
    it("a host installs Kubernetes, and its own updates pass after a release", async () => {
      await bootHost(system);
      expect(await packagesAfter(version, "install_kubernetes '' containerd '' ''")).toEqual(
        packagesOf(version),
      );

      const update = "rm -r /var/lib/apt/lists; apt-get update --error-on=any";
      const fresh = fs.readFileSync(path.join(folder, "root", keyring));
      write(`root${keyring}`, keyOf(single));
      expect(await onHost(version, `publish_repositories; ${update}`)).toContain("pkgs.k8s.io");
      expect(fs.readFileSync(path.join(folder, "root", keyring))).toEqual(fresh);

      write(`root${keyring}`, keyOf(single));
      const refusal = `said=$(${update} 2>&1) || { echo "$said"; package_advice <<<"$said"; }`;
      expect(await onHost(version, refusal)).toMatch(
        new RegExp(`${complaint}[^]*the signing key of Kubernetes has expired or was renewed`),
      );
    });

    it("a bundle gets its packages", async () => {
      expect(await bundle(system, version)).toEqual(packagesOf(version));
    });
  },
);

it("a member of version 1.0.0 upgrades across the renewal, and keeps the CNI plugins that its kubelet drops", async () => {
  await bootHost(debian12);
  await onHost(
    "1.37.4",
    "PACKAGES=curl install_kubernetes '' containerd '' ''; echo c1 >$JOINED_FILE",
  );
  write(`root${keyring}`, keyOf("expired"));
  const upgrade =
    "install_kubernetes '' containerd '' ''; install_downloads $KUBELET_PACKAGES; apt-get -y autoremove >&2";
  expect(await packagesAfter("1.40.0", upgrade)).toEqual(packagesOf("1.40.0"));
});

it("a bundle names the expired key if no repository has a renewed one", async () => {
  proxy.replaced.set("Release.key", keyOf("expired"));
  await expect(bundle(debian12, "1.37.4")).rejects.toThrow(
    /EXPKEYSIG[^]*\n {2}fix: the signing key of Kubernetes has expired, and none of its repositories has a renewed key yet/,
  );
});
