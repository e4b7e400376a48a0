// The hosts' side of the cluster's lock, with a real API server.
import { join } from "node:path";

import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(() => api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd")));
afterAll(() => api.stop());
beforeEach(() => api.kubectl("-n kube-system delete lease kubeadm-ha --ignore-not-found"));

/** @returns the fields of the line that the text prints. */
async function run(text: string): Promise<string[]> {
  const { code, stdout, stderr } = await api.bash(
    `LEASE_CREDENTIAL=$ADMIN_CONF; own_api_server() { :; }; ${text}`,
  );
  expect([code, stderr]).toEqual([0, ""]);
  return stdout.trim().split("\t");
}
const take = (holder: string) => run(`take_cluster_lock '${holder}' 600`);
const field = (name: string) =>
  api.kubectl(`-n kube-system get lease kubeadm-ha --ignore-not-found -o jsonpath={.spec.${name}}`);
const patch = (spec: object) =>
  api.kubectl(
    `-n kube-system patch lease kubeadm-ha --type merge -p '${JSON.stringify({ spec })}'`,
  );
const past = "2020-01-01T00:00:00.000000Z";

it.each(["free", "expired"])("of six callers at once, one gets a lock that is %s", async (kind) => {
  if (kind === "expired") await take("former").then(() => patch({ renewTime: past }));
  const callers = ["a", "b", "c", "d", "e", "f"].map((name) => `drill by ${name}@x (process 1)`);
  const answers = await Promise.all(callers.map(take));
  const winner = await field("holderIdentity");
  expect(answers.map(([state, holder = ""]) => [state, holder])).toEqual(
    callers.map((name) =>
      name === winner ? ["taken", kind === "free" ? "" : "former"] : ["held", winner],
    ),
  );
});

it("a renewal keeps the time since which the holder has the lock", async () => {
  await take("a");
  await patch({ acquireTime: past, renewTime: past });
  expect((await take("a"))[0]).toBe("taken");
  expect(await take("b")).toEqual(["held", "a", past, await field("renewTime")]);
});

it("a Lease from a clock that was years ahead locks nobody out", async () => {
  await take("a");
  await patch({ renewTime: "2099-01-01T00:00:00.000000Z" });
  expect((await take("b"))[0]).toBe("taken");
});

it("only its holder ends the lock, and one that has not finished is named to the next", async () => {
  await take("a");
  await run("end_cluster_lock b");
  expect((await take("b"))[0]).toBe("held");
  await run("end_cluster_lock a unfinished");
  expect((await take("b")).slice(0, 2)).toEqual(["taken", "a"]);
  await run("end_cluster_lock b");
  expect(await field("holderIdentity")).toBe("");
});

it.each(["", "unfinished"])(
  "a renewal does not keep its holder from ending the lock %s",
  async (how) => {
    await take("a");
    await patch({ renewTime: past });
    // The renewal comes between the first read and the write.
    await run(`eval "real_$(declare -f read_cluster_lock)"
    renewed=$(mktemp)
    read_cluster_lock() { local lease; lease=$(real_read_cluster_lock); echo "$lease"; [[ -s $renewed ]] || write_cluster_lock "$lease" a 600 >$renewed; }
    end_cluster_lock a ${how}`);
    expect((await take("b"))[0]).toBe("taken");
  },
);

it("is unavailable without the API, and says why", async () => {
  expect(
    await run("own_api_server() { echo https://127.0.0.1:1; }; take_cluster_lock a 45"),
  ).toEqual(["unavailable", expect.stringContaining("refused")]);
});
