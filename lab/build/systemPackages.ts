import { existsSync } from "node:fs";

import { Failure } from "../failure";
import type { Progress } from "../output";
import { attempt, capture, run } from "../process";
import { findPrograms } from "../searchPath";

/** Debian packages that the lab uses on this machine. */
export const labPackages = [
  // Hosts and mirror: containers, their network, and its rules.
  ...["podman", "runc", "netavark", "aardvark-dns", "iptables", "iproute2"],
  "openssh-client",
  // Systems and packages.
  ...["mmdebstrap", "debian-archive-keyring", "apt-utils", "dpkg-dev", "gnupg", "openssl"],
  // Images.
  ...["skopeo", "zstd"],
  // Programs in C.
  ...["gcc", "libc6-dev"],
  // Locks.
  "util-linux",
] as const;

/** How long apt may wait for its lock, and how long an installation may take, in seconds. */
const limits = { lock: 300, install: 1800 };

/**
 * Installs missing packages. If none is missing, neither apt nor root rights are needed.
 *
 * @param packages Default: {@link labPackages}.
 * @throws Failure if this machine does not run Debian, the user is not root, or apt fails.
 */
export async function ensureSystemPackages(
  report: Progress,
  packages: readonly string[] = labPackages,
): Promise<void> {
  const missing = await missingPackages(packages);
  if (missing.length === 0) return;
  if (process.getuid?.() !== 0) {
    throw new Failure(
      `the lab needs packages that are missing on this machine. Run as root: apt-get install ${missing.join(" ")}`,
    );
  }
  await report.step("packages", async (note) => {
    note(`installing ${missing.join(" ")}`);
    const options = ["-q", "-y", "-o", `DPkg::Lock::Timeout=${limits.lock}`];
    const apt = (...args: string[]): Promise<unknown> =>
      run("apt-get", [...options, ...args], {
        timeout: limits.install,
        env: { DEBIAN_FRONTEND: "noninteractive" },
      });
    // apt's lists are only updated if they are not sufficient.
    const install = ["install", "--no-install-recommends", ...missing];
    const first = await attempt("apt-get", [...options, "--simulate", ...install]);
    if (first.code !== 0) await apt("update");
    try {
      await apt(...install);
    } catch {
      await apt("update");
      await apt(...install);
    }
    return `${missing.length} installed`;
  });
}

async function missingPackages(packages: readonly string[]): Promise<string[]> {
  if (!existsSync("/usr/bin/dpkg-query")) {
    throw new Failure("the lab runs on Debian 12 and related systems: this machine has no dpkg");
  }
  // Fails for an unknown package, but still prints the others.
  const format = "${Package} ${db:Status-Abbrev}\n";
  const listed = await attempt("dpkg-query", ["--show", "--showformat", format, ...packages]);
  const installed = new Set([...listed.stdout.matchAll(/^(\S+) [ih]i/gm)].map((match) => match[1]));
  return packages.filter((name) => !installed.has(name));
}

/** The oldest Go that can build all of the lab's programs: the highest version in their go.mod files. */
export const oldestGo = [1, 27] as const;

/**
 * Checks that Go is installed and new enough. The lab cannot install it, because Debian 12 only has an older version.
 *
 * @throws Failure if Go is missing or too old.
 */
export async function requireGo(): Promise<void> {
  const wanted = `Go ${oldestGo.join(".")} or newer`;
  let version: string;
  try {
    version = await capture("go", ["env", "GOVERSION"], { env: { GOTOOLCHAIN: "local" } });
  } catch {
    throw new Failure(
      `the lab needs ${wanted} to build its programs: install it (Debian 12 only has an older version)`,
    );
  }
  const [, major = 0, minor = 0] = (/^go(\d+)\.(\d+)/.exec(version) ?? []).map(Number);
  if (major > oldestGo[0] || (major === oldestGo[0] && minor >= oldestGo[1])) return;
  throw new Failure(
    `the lab needs ${wanted} to build its programs, and this is ${version}: install a newer version`,
  );
}

/**
 * Checks that micromamba is installed. The lab cannot install it, because Debian 12 does not have it.
 *
 * @param version the release of the program that it is needed for.
 * @throws Failure if it is missing.
 */
export function requireMicromamba(version: string, program = "Kubernetes"): void {
  if (findPrograms("micromamba").length > 0) return;
  throw new Failure(
    `the lab needs micromamba to download ${program} ${version} from conda-forge: install it, and check that it is on $PATH`,
  );
}
