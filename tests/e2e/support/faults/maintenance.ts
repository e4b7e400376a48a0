import { listHosts } from "../../../../lab/hosts/containers";
import type { Result, RunOptions } from "../../../../lab/process";
import { maintenance } from "../../../../lab/pulumi";
import type { Suite } from "../suite/suite";
import { powerOn } from "./machines";

/**
 * While something runs, starts hosts that have shut down: a machine does this by itself when it reboots, but the container of a lab's host
 * only ends.
 */
export async function whileHostsReboot<T>(suite: Suite, run: () => Promise<T>): Promise<T> {
  const state = { ended: false };
  const watch = async (): Promise<void> => {
    while (!state.ended) {
      const hosts = (await listHosts()).filter(({ stack }) => stack === suite.lab.stack);
      for (const { host } of hosts.filter((one) => one.state === "stopped")) {
        // If it fails, it is tried again.
        await powerOn(suite, host).catch(() => undefined);
      }
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  };
  const [result] = await Promise.all([run().finally(() => (state.ended = true)), watch()]);
  return result;
}

/** Runs `kubeadm-ha maintenance` for a suite, and prints its lines. @returns them. @throws if it fails. */
export async function maintain(
  suite: Suite,
  args: readonly string[],
  options: Pick<RunOptions, "onLine" | "signal"> = {},
): Promise<readonly string[]> {
  const { code, stdout, stderr }: Result = await maintenance(suite.lab, args, options);
  if (code !== 0) throw new Error(`kubeadm-ha maintenance ended with ${code}:\n${stdout}${stderr}`);
  console.log(stdout);
  return stdout.trim().split("\n");
}

/** Installs the package `kha-update` on a host, and offers it a newer version, after which the host has to be rebooted. */
export async function offerUpdate(suite: Suite, host: string): Promise<void> {
  const folder = "/srv/kha-updates";
  await suite.outputOf(
    host,
    `mkdir -p ${folder}/package/DEBIAN && cd ${folder}
    build() {
      printf '%s\\n' 'Package: kha-update' "Version: $1" 'Architecture: all' 'Maintainer: lab <lab@example.com>' \
        'Description: test' >package/DEBIAN/control
      dpkg-deb --build package "$1.deb" >/dev/null
    }
    build 1 && dpkg -i 1.deb >/dev/null
    printf '#!/bin/sh\\ntouch /run/reboot-required\\n' >package/DEBIAN/postinst
    chmod 755 package/DEBIAN/postinst
    build 2
    { cat package/DEBIAN/control
      printf '%s\\n' 'Filename: ./2.deb' "Size: $(stat -c %s 2.deb)" "SHA256: $(sha256sum 2.deb | cut -d ' ' -f 1)"
    } >Packages
    echo 'deb [trusted=yes] file:${folder} ./' >/etc/apt/sources.list.d/kha-updates.list`,
  );
}
