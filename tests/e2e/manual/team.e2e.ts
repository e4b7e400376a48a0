// teams.md and certificates.md: one example pipeline creates a hardened cluster, and the other adds the login by OIDC to it.
import yaml from "js-yaml";

import { readStack } from "../../../lab/stack";
import { installKubelogin, type Claims, type OidcProvider } from "../../support/oidcProvider";
import { planIdIn, type JobResult } from "../../support/pipelineJobs";
import { anonymousStatus, auditLog, hardened } from "../support/cluster/hardening";
import { startIssuer } from "../support/cluster/issuer";
import { eventually } from "../support/eventually";
import { tasks } from "../support/manual/tasks";
import { Team } from "../support/pipelines/team";
import { kubernetes, read } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const hosts = ["lb", "cp1", "w1"];
const team = new Team();
let issuer: OidcProvider;

/** @throws with the job's output if it has failed. */
function passed(job: JobResult): JobResult {
  if (job.code !== 0) throw new Error(`the job ended with ${job.code}:\n${job.output}`);
  return job;
}

beforeAll(async () => {
  pair.writeStackFile(hardened);
  await pair.freshHosts();
  issuer = await startIssuer(pair, "lb");
  await team.setUp(read(pair.lab.stackFile), readStack(pair.lab));
});

afterAll(async () => {
  await team.remove();
  // The lab has no state of this cluster, so no other scenario could use it.
  await pair.removeHosts();
});

describe("teams.md", () => {
  it("GitHub's job creates the cluster without an approval", async () => {
    expect(passed(await team.job("github", "apply")).output).toContain("create a cluster");
    expect(await anonymousStatus(pair, "cp1", "/version")).toBe(401);
  });

  it("both post the same plan of a pull request, with the key that reads, and log in to no host", async () => {
    const { config } = yaml.load(issuer.trustedIn(tasks.trustProvider().settings)) as any;
    await team.propose("oidc", (stack) => {
      kubernetes(config.kubernetes)(stack);
      stack.config["kubeadm-ha:addons"] = config.addons;
    });
    const logins = await pair.sshLoginsOf(hosts);
    const { comments } = passed(await team.job("gitlab", "plan", { branch: "oidc" }));
    expect(comments).toEqual([expect.stringMatching(/^- restart the API server/m)]);
    expect(passed(await team.job("github", "plan", { branch: "oidc" })).comments).toEqual(comments);
    expect(await pair.sshLoginsOf(hosts)).toEqual(logins);
  });

  it("after the merge, GitLab's job changes the cluster only with an approval", async () => {
    await team.merge("oidc");
    const logins = await pair.sshLoginsOf(hosts);
    const asked = await team.job("gitlab", "apply");
    const approved = planIdIn(asked);
    expect(asked.output).toContain("This run interrupts, so it needs an approval");
    expect(await pair.sshLoginsOf(hosts)).toEqual(logins);
    const { output } = passed(await team.job("gitlab", "apply", { approved }));
    expect(output).not.toContain("weakens the hardened profile");
  });

  it("the other checkout then has nothing to do", async () => {
    const { output } = passed(await team.job("github", "apply"));
    expect(output).toMatch(/^ +\d\d+ unchanged$/m);
    expect(output).not.toMatch(/^ +\S+ +\d+ (created|updated|deleted|replaced)$/m);
  });

  it.each(["github", "gitlab"] as const)("the nightly job on %s finds nothing", async (where) => {
    const { output } = passed(await team.job(where, "check"));
    expect(output).toMatch(/^3 hosts without drift$/m);
    expect(output).toMatch(/^prod is healthy /m);
  });
});

describe("certificates.md", () => {
  const usual = { aud: "kubernetes", email: "ada@example.com", groups: ["developers"] };

  /** This machine has no kubectl, so the commands run on cp1. The page's own kubectl is the administrator's. */
  const inFolder = (...commands: string[]): string =>
    [
      "set -e; mkdir -p /root/oidc; cd /root/oidc",
      "export KUBECONFIG=/etc/kubernetes/admin.conf KUBECACHEDIR=/root/oidc/cache",
      installKubelogin,
      ...commands.map((command) => command.replaceAll("192.168.1.10", pair.addressOf("lb"))),
    ].join("\n");

  /** What a command prints, also if it fails, for a token that differs from the usual one. */
  async function withToken(claims: Claims, command: string): Promise<string> {
    const token = `export ID_TOKEN=${issuer.token({ ...usual, ...claims })}`;
    return (await pair.onHost("cp1", inFolder(token, `${command} 2>&1`))).stdout;
  }

  const rowsOf = (table: string): string[] =>
    [...new Set(table.trim().replace(/ +/g, " ").split("\n"))].sort();

  it("writes a kubeconfig without a secret, which logs in through the load balancer", async () => {
    const { ca, cluster, user, context, use, whoami } = tasks.oidcKubeconfig();
    await pair.outputOf("cp1", inFolder(ca, cluster, user, context, use));
    const { users } = yaml.load(await pair.outputOf("cp1", "cat /root/oidc/oidc.conf")) as any;
    expect(users).toEqual([{ name: "oidc", user: { exec: expect.anything() } }]);
    await eventually(60, async () =>
      expect(await withToken({}, whoami)).toMatch(
        /oidc:ada@example\.com\nGroups +\[oidc:developers system:authenticated\]/,
      ),
    );
  });

  it("gives a token exactly the rights of its group's role", async () => {
    // For comparison: somebody with the role `view` and nothing else, and somebody without a role.
    await pair.kubectl("create clusterrolebinding viewer --clusterrole view --user viewer");
    const rightsOf = async (user: string): Promise<string[]> =>
      rowsOf(await pair.kubectl(`auth can-i --list --as ${user}`));
    const { rights } = tasks.oidcKubeconfig();
    await eventually(30, async () =>
      expect(rowsOf(await withToken({}, rights))).toEqual(await rightsOf("viewer")),
    );
    for (const groups of [[], ["sales"], ["system:masters", "kubeadm:cluster-admins"]])
      expect(rowsOf(await withToken({ groups }, rights))).toEqual(await rightsOf("nobody"));
  });

  it("answers requests accordingly, and logs them with the person's name", async () => {
    const kubectl = (args: string, claims: Claims = {}): Promise<string> =>
      withToken(claims, `kubectl --kubeconfig oidc.conf ${args}`);
    const get = "get service kubernetes -o name";
    expect(await kubectl(get)).toBe("service/kubernetes\n");
    expect(await kubectl("get secrets")).toContain("Forbidden");
    expect(await kubectl("create configmap new")).toMatch(/forbidden/i);
    expect(await kubectl(get, { groups: ["sales"] })).toContain("Forbidden");
    expect(await kubectl(get, { aud: "other" })).toContain("You must be logged in");
    expect(await kubectl(get, { exp: 1 })).toContain("You must be logged in");
    const logged = await pair.outputOf("cp1", `grep -m 1 oidc:ada@example.com ${auditLog}`);
    expect(JSON.parse(logged).user.username).toBe("oidc:ada@example.com");
  });

  it("leaves anonymous requests limited to the health checks", async () => {
    expect(await anonymousStatus(pair, "cp1", "/readyz")).toBe(200);
    expect(await anonymousStatus(pair, "cp1", "/version")).toBe(401);
  });
});
