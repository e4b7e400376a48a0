// Publishes the roster to a real API server with the files of `profile: hardened`, and follows it with the real curl.
import { join } from "node:path";

import { profileFileContents, profileFiles } from "../../config/presets/files";
import type { Spec } from "../../config/schema/spec";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { ApiServer, freePort } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const { version } = releases[0]!;
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();
let servers: string;

beforeAll(async () => {
  const spec = { kubernetes: { version }, network: { cni: { plugin: "flannel" } } } as Spec;
  const fileOf = (name: string): string =>
    api.write(name, JSON.stringify(profileFileContents(spec)[name]));
  await api.start(programsOf(version), join(folderOf(etcd), "etcd"), undefined, {
    "authentication-config": fileOf(profileFiles.authentication),
    "audit-policy-file": fileOf(profileFiles.audit),
    "audit-log-path": api.write("audit.log", ""),
  });
  const url = await api.kubectl("config view -o 'jsonpath={.clusters[0].cluster.server}'");
  servers = `127.0.0.1:${await freePort()} ${new URL(url).host}`;
});
afterAll(() => api.stop());

async function publish(MEMBERS: string, RESTORE = "", ONCE_PER_RESTORE = ""): Promise<void> {
  const parameters = { CLUSTER_ID: "c1", MEMBERS, SERVERS: servers, RESTORE, ONCE_PER_RESTORE };
  expect(await api.bash("main", "publish-roster", parameters)).toMatchObject({ code: 0 });
}

/** Follows the roster as the host lb1. @returns the cause if it stands down, and else whether it is listed. */
async function follow(ca = "apiserver.crt"): Promise<string> {
  const { stdout, stderr } = await api.bash(`
    KNOWN_ROSTER=$STATE/roster STOOD_DOWN=$STATE/stood-down ROSTER_ANSWERS=$STATE/rosters ROSTER_CA=$STATE/${ca}
    member=$(roster_digest c1 lb1 m1)
    sleep 1
    follow_roster "$(roster_digest c1)" "$member" "${servers}"
    cat "$STOOD_DOWN" 2>/dev/null || { is_listed "$member" "$(<"$KNOWN_ROSTER")" && echo listed; }`);
  expect(stderr).toBe("");
  return stdout.trim();
}

it("a host without a credential learns of a restore, but only from a server of its CA", async () => {
  await publish("cp1 192.0.2.11 m2\nlb1 192.0.2.10 m1");
  expect(await follow()).toBe("listed");
  await publish("cp1 192.0.2.11 m2", "0123456789abcdef");
  expect(await follow("client-ca.crt")).toBe("listed");
  expect(await follow()).toBe("restored");
});

it("stays as it is when a step is repeated, also that of an earlier restore", async () => {
  const roster = () => api.kubectl("-n kube-system get configmap kubeadm-ha-roster -o yaml");
  const members = "cp1 192.0.2.11 m2\ncp4 192.0.2.14 m4";
  await publish(members, "0123456789abcdef");
  const before = await roster();
  await publish(members, "0123456789abcdef");
  await publish("cp1 192.0.2.11 m2", "0123456789abcdef", "yes");
  expect(await roster()).toBe(before);
  await publish("cp1 192.0.2.11 m2", "fedcba9876543210", "yes");
  expect(await roster()).toContain("restore fedcba9876543210");
});

it("shows no name, and stays out of the audit log", async () => {
  const roster = await api.kubectl("-n kube-system get configmap kubeadm-ha-roster -o yaml");
  expect(roster).not.toMatch(/\b(c1|cp1|m2)\b/);
  const { stdout } = await api.bash(
    `grep -c '"username":"system:anonymous"' $STATE/audit.log || true`,
  );
  expect(stdout).toBe("0\n");
});
