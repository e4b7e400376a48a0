import type { Outcome, Sandbox } from "./sandbox";

/** The programs whose start takes a host much longer than that of a small tool such as awk. */
const programs = "kubectl kubeadm jq openssl curl ctr systemctl apt-get apt-mark".split(" ");

/** A wrapper takes its folder out of PATH, so what a stub starts for its own answer does not count. */
const wrapper = `#!/usr/bin/bash
echo "\${0##*/}" >>/counted/starts
PATH=\${PATH#/counted:} exec "\${0##*/}" "$@"\n`;

const beforeBash = `[[ -n \${COUNTING:-} ]] || export COUNTING=yes PATH=/counted:$PATH
sleep() { echo sleep >>/counted/starts; SECONDS=$((SECONDS + 10)); }\n`;

/**
 * Runs a step, which must succeed, and counts how often it starts the slow programs and `sleep`.
 *
 * @returns a line for each program that has started, such as `kubectl 12`.
 */
export function programStarts(machine: Sandbox, step: () => Outcome): string {
  for (const name of programs) machine.write(`/counted/${name}`, wrapper, 0o755);
  machine.write("/counted/starts", "");
  machine.write("/.clock", `${machine.read("/.clock") ?? ""}${beforeBash}`);
  machine.forget();
  expect(step()).toMatchObject({ code: 0, stderr: "" });
  // Steps call etcdctl by its path, so its stub counts.
  const etcdctl = machine.calls("etcdctl").map(() => "etcdctl");
  const starts = [...(machine.read("/counted/starts") ?? "").split("\n"), ...etcdctl];
  return [...programs, "etcdctl", "sleep"]
    .map((name) => [name, starts.filter((one) => one === name).length] as const)
    .flatMap(([name, count]) => (count === 0 ? [] : `${name} ${count}\n`))
    .join("");
}
