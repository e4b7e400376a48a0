import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";

import { ensureSystemPackages } from "../../lab/build/systemPackages";
import type { Progress } from "../../lab/output";
import { attempt } from "../../lab/process";

/** Debian packages that the tests use on this machine, besides those of the lab. */
const packages = [
  // For scripts, certificates and keys.
  ...["shellcheck", "shfmt", "openssl", "openssh-client"],
  // The first login is tested against a real server.
  "openssh-server",
  // These validate the configuration of load balancers.
  ...["haproxy", "nginx", "libnginx-mod-stream", "keepalived", "socat", "iputils-ping"],
  // promtool validates and tests alerts; a scenario runs Prometheus.
  "prometheus",
  // The sandbox for scripts (tests/support/sandbox.ts), and what scripts expect on a host.
  ...["util-linux", "iproute2", "perl-base", "procps", "jq", "iptables", "nftables"],
  // The terminal whose screen the layer `engine` reads.
  "tmux",
  // Creates the IP sets that a teardown must remove.
  "ipset",
  // Copy a bundle's images, and stand in for their origins and mirrors.
  ...["skopeo", "docker-registry"],
];

/** Those that contain a service, with its program. */
const services = {
  ssh: "/usr/sbin/sshd",
  "ssh.socket": "/usr/sbin/sshd",
  haproxy: "/usr/sbin/haproxy",
  nginx: "/usr/sbin/nginx",
  keepalived: "/usr/sbin/keepalived",
  prometheus: "/usr/bin/prometheus",
  "docker-registry": "/usr/bin/docker-registry",
};

/** Debian's policy for services: while this file exits with 101, no package starts one. */
const policy = "/usr/sbin/policy-rc.d";
const noServices = "#!/bin/sh\n# By kubeadm-ha's tests, while they install packages.\nexit 101\n";

/**
 * Installs the missing Debian packages that the tests use. Their programs only validate configurations, or are started by a test: their
 * services start neither now nor at the next boot.
 *
 * @throws Failure if a package cannot be installed.
 */
export async function ensureTestPackages(report: Progress): Promise<void> {
  const root = process.getuid?.() === 0;
  // An interrupted installation has left it.
  if (existsSync(policy) && readFileSync(policy, "utf8") === noServices) rmSync(policy);
  const brought = Object.entries(services).flatMap(([name, program]) =>
    root && !existsSync(program) ? name : [],
  );
  const forbid = brought.length > 0 && !existsSync(policy);
  if (forbid) writeFileSync(policy, noServices, { mode: 0o755 });
  try {
    await ensureSystemPackages(report, packages);
  } finally {
    if (forbid) rmSync(policy);
  }
  if (brought.length > 0 && existsSync("/run/systemd/system")) {
    await attempt("systemctl", ["disable", ...brought]);
  }
}
