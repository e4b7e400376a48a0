import type { Sandbox } from "./sandbox";

const maps = (end: string): string =>
  [
    "5600-5601 r-xp 00000000 fe:01 11 /usr/sbin/service",
    "7f00-7f01 rw-s 00000000 00:01 12 /dev/zero (deleted)",
    "7f01-7f02 r--p 00000000 fe:01 13 /usr/lib/locale/locale-archive (deleted)",
    "7f02-7f03 r-xp 00000000 00:01 14 /memfd:code (deleted)",
    `7f03-7f04 r-xp 00026000 fe:01 15 /usr/lib/x86_64-linux-gnu/libc.so.6${end}\n`,
  ].join("\n");

/** Makes the machine one whose system leaves these services to the maintenance. They run, and nothing is waiting. */
export function holdBack(machine: Sandbox, services: readonly string[]): void {
  // Only the files of existing processes can be replaced in the sandbox.
  machine.proc(`${process.pid}/maps`, maps(" (deleted)"));
  machine.proc(`${process.ppid}/maps`, maps(""));
  machine.extendStub(
    "systemctl",
    `case $* in
      *MainPID*) cat "/tmp/pids/\${*: -1}" 2>/dev/null || echo ${process.ppid}; exit ;;
      restart\\ *) rm -f "/tmp/pids/$2" ;;
      stop\\ *) echo 0 >"/tmp/pids/$2" ;;
    esac`,
  );
  machine.write("/tmp/pids/.folder", "");
  machine.stub(
    "apt-get",
    `case $* in
      *--simulate*) sed 's/.*/Inst & [1] (2 Debian:12 [amd64])/' /var/lib/apt/lists/updates; echo 'Inst nginx-new (1)' ;;
      *--only-upgrade*) for name; do sed -i "\\|^$name\\$|d" /var/lib/apt/lists/updates; done ;;
    esac`,
  );
  offerUpdates(machine, []);
  machine.write("/var/lib/kubeadm-ha/services", services.map((name) => `${name}\n`).join(""));
  const { code, stderr } = machine.bash(`exempt_from_automatic_updates ${services.join(" ")}`);
  if (code !== 0) throw new Error(stderr);
}

/** Sets the packages that have an update in apt's lists. */
export function offerUpdates(machine: Sandbox, packages: readonly string[]): void {
  machine.write("/var/lib/apt/lists/updates", packages.map((name) => `${name}\n`).join(""));
}

/** Lets these services run with a library that an update has replaced, until they are restarted. */
export function runWithReplacedFiles(machine: Sandbox, services: readonly string[]): void {
  for (const name of services) machine.write(`/tmp/pids/${name}`, `${process.pid}\n`);
}
