// The check before a rollback, with real API servers.
import { minor } from "semver";

import { scriptText } from "../../components/programs/scriptFiles";
import { redirectPolicy } from "../../config/addons/httpsRedirect";
import { servedKinds } from "../../config/facts/servedKinds";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, otherReleases } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";

const releases = [...otherReleases.filter(({ prebuilt }) => prebuilt), ...currentReleases];
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);

jest.setTimeout(300_000);

let api: ApiServer;
const start = (version: string) =>
  (api = new ApiServer()).start(programsOf(version), `${folderOf(etcd)}/etcd`);

/** Runs the step. The server has no control plane's port, so it is asked at its own. */
function check(version: string, more: Record<string, string> = {}) {
  const own = `${scriptText("revisions.jq")}${scriptText("check-rollback")}
    api_answers() { :; }
    wait_until() { "\${@:3}" >/dev/null; }
    kube() { [[ $1 != --server=* ]] || shift; kubectl --kubeconfig "$ADMIN_CONF" "$@"; }; main`;
  return api.bash(own, "", {
    ...{ KUBERNETES_VERSION: version, SERVED_KINDS: servedKinds(version).join(" ") },
    ...{ API_SERVERS: "127.0.0.1", OWN_NODES: "cp1 w1", ...more },
  });
}

describe.each(releases)("Kubernetes $version", ({ version }) => {
  beforeAll(() => start(version));
  afterAll(() => api.stop());

  it("serves the listed kinds, and creates nothing by itself that stops a rollback", async () => {
    const listed = await api.kubectl("api-resources --verbs=list --no-headers");
    const kinds = [...listed.matchAll(/ (\S+)\/\S+ +\w+ +(\w+)$/gm)].map(
      ([, group, kind]) => `${kind}.${group}`,
    );
    expect(kinds.sort()).toEqual(servedKinds(version));
    expect(await check(`1.${minor(version) - 1}.0`)).toEqual({ code: 0, stdout: "", stderr: "" });
  });
});

it("the policy that redirects Ingresses stops no rollback to 1.35, but a user's does", async () => {
  const [{ version }] = currentReleases;
  await start(version);
  try {
    const ours = redirectPolicy(version, ["traefik"]).map((object) => JSON.stringify(object));
    const theirs = ours[0]!.replace("kubeadm-ha-https-redirect", "theirs");
    await api.kubectl("create -f -", [...ours, theirs].join("\n"));
    expect((await check("1.35.0")).stderr).toContain('accept: ["MutatingAdmissionPolicy/theirs"]');
  } finally {
    await api.stop();
  }
});

describe("before a rollback from 1.34", () => {
  const node = (name: string, version: string) =>
    `{ apiVersion: v1, kind: Node, metadata: { name: ${name} }, status: { nodeInfo: { kubeletVersion: v${version} } } }`;
  const objects = [
    "{ apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: { name: gpu } }",
    "{ apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: { name: a, namespace: default } }",
    ...[node("w1", "1.34.3"), node("foreign", "1.34.3"), node("old", "1.33.4")],
    // An extension that does not answer, and a custom resource in a group of Kubernetes' own.
    `{ apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: { name: v1beta1.metrics.k8s.io }, spec: { group: metrics.k8s.io,
       version: v1beta1, groupPriorityMinimum: 1, versionPriority: 1, service: { namespace: default, name: none } } }`,
    `{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
       metadata: { name: things.example.k8s.io, annotations: { api-approved.kubernetes.io: unapproved } },
       spec: { group: example.k8s.io, scope: Cluster, names: { kind: Thing, plural: things },
         versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }] } }`,
  ];
  beforeAll(async () => {
    await start("1.34.3");
    await api.kubectl("create -f -", `---\n${objects.join("\n---\n")}`);
    await api.kubectl("wait crd things.example.k8s.io --for condition=Established");
    await api.kubectl(
      "create -f -",
      "---\n{ apiVersion: example.k8s.io/v1, kind: Thing, metadata: { name: a } }",
    );
  });
  afterAll(() => api.stop());

  it("newer kinds and foreign kubelets stop the run, until they are accepted by name or by kind", async () => {
    const { code, stderr } = await check("1.33.4", { ACCEPTED: "DeviceClass/other" });
    expect(stderr).toContain(
      'accept: ["DeviceClass/gpu", "ResourceClaim/default/a", "Node/foreign"]',
    );
    expect(code).toBe(1);
    const ACCEPTED = "DeviceClass/gpu ResourceClaim Node/foreign";
    expect(await check("1.33.4", { ACCEPTED })).toEqual({ code: 0, stdout: "", stderr: "" });
  });

  it("the plan gets all findings", async () => {
    const { stdout } = await check("1.33.4", { ONLY_LIST: "yes", ACCEPTED: "Node" });
    expect(JSON.parse(stdout)).toMatchObject([
      { name: "DeviceClass/gpu", effect: "blocks" },
      { name: "ResourceClaim/default/a", effect: "blocks" },
      { name: "Node/foreign", effect: "accepted" },
    ]);
  });

  it("says that objects are not checked if no API server is newer", async () => {
    expect((await check("1.34.3")).stdout).toContain(
      "not checked: the objects that only the newer",
    );
  });

  it("a cluster without a scheduler is sent to the other procedure", async () => {
    const lease = `---\n{ apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: { name: kube-scheduler },
      spec: { renewTime: "2020-01-01T00:00:00.000000Z" } }`;
    await api.kubectl("-n kube-system create -f -", lease);
    expect((await check("1.33.4")).stderr).toMatch(
      /no kube-scheduler works.*\n.*#when-the-control/,
    );
  });
});
