// The test pods before the admission of a real API server, with the controller that creates a DaemonSet's pods.
import { join } from "node:path";

import { yamlDocuments } from "../../components/text/yaml";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { admissionPolicy, demandsLimits } from "../support/admissionPolicy";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(async () => {
  await api.start(programsOf(releases[0]!.version), join(folderOf(etcd), "etcd"));
  api.startControllers(["daemonset"]);
  await api.kubectl("-n kube-system create serviceaccount default");
  await api.kubectl("create -f -", '{"apiVersion":"v1","kind":"Node","metadata":{"name":"cp1"}}');
});
afterAll(() => api.stop());

const inSystem = (kind: string, spec: object): object => ({
  apiVersion: "v1",
  kind,
  metadata: { name: "mine", namespace: "kube-system" },
  spec,
});
const barePod = "-n kube-system run bare --image=pause:1 --dry-run=server";

/** Creates the test pods while the objects exist. @param inForce bash text that succeeds when they have their effect. */
async function proofWith(objects: readonly object[], inForce = `! kube ${barePod}`) {
  const INPUT = yamlDocuments(objects);
  const { code, stdout, stderr } = await api.bash(
    `[[ -z $INPUT ]] || kube apply -f - <<<"$INPUT" >>"$LOG"
    in_force() { local FINAL_ERRORS=$ADMISSION_REFUSES; ${inForce}; }
    wait_until 60 "the policy" in_force
    sandbox_image() { echo pause:1; }
    probes_are_placed() { :; }
    refusal=''
    check_pods_are_placed '' 127.1.0.10 || refusal=\${FAULT#admission refuses the test pods: }
    kube -n kube-system get pods -l "run=$PROBE_RUN" -o json | jq --arg refusal "$refusal" --arg former "$TARGET_REFUSAL" \
      '.items[0].spec.containers[0] | {$refusal, $former, tries: (.readinessProbe.tcpSocket.host // ""), requests: .resources.requests}'
    [[ -z $INPUT ]] || kube delete -f - <<<"$INPUT" >>"$LOG"
    [[ -z $INPUT ]] || wait_until 60 "the policy's end" kube ${barePod}`,
    "",
    { INPUT: objects.length > 0 ? INPUT : "" },
  );
  expect([code, stderr]).toEqual([0, ""]);
  return JSON.parse(stdout) as object;
}
const admitted = (cpu: string): object => ({ refusal: "", tries: "127.1.0.10", requests: { cpu } });

it("they have limits, labels and probes, and request nothing", async () => {
  const more = `["name", "instance", "version", "component", "part-of", "managed-by"].all(key, "app.kubernetes.io/" + key in object.metadata.labels)
    && variables.pod.containers.all(c, has(c.livenessProbe) && has(c.readinessProbe) && c.securityContext.readOnlyRootFilesystem)`;
  const policies = [...demandsLimits, ...admissionPolicy("more", more)];
  expect(await proofWith(policies)).toMatchObject(admitted("0"));
});

it("they take the defaults of a LimitRange with a minimum", async () => {
  const range = inSystem("LimitRange", { limits: [{ type: "Container", min: { cpu: "50m" } }] });
  const inForce = `[[ $(kube ${barePod} -o json) == *50m* ]]`;
  expect(await proofWith([range], inForce)).toMatchObject(admitted("50m"));
});

it("they request their limits if a policy demands that", async () => {
  const equal =
    "variables.pod.containers.all(c, c.resources.requests.cpu == c.resources.limits.cpu)";
  expect(await proofWith(admissionPolicy("equal", equal))).toMatchObject(admitted("200m"));
});

it.each([
  ["DaemonSet", "false"],
  ["pods", "object.kind != 'Pod'"],
])("a policy that refuses the %s is named", async (_, expression) => {
  expect(await proofWith(admissionPolicy("never", expression))).toMatchObject({
    refusal: expect.stringMatching(/^ValidatingAdmissionPolicy 'never' with binding/),
    requests: null,
  });
});

it("a quota admits them if it has room, and is named otherwise", async () => {
  // No controller writes the quota's status here.
  const withRoom = (memory: string) => {
    const hard = { "limits.memory": memory, "requests.cpu": "1" };
    const status = { hard, used: { "limits.memory": "0", "requests.cpu": "0" } };
    const patch = `kube -n kube-system patch quota mine --subresource=status --type=merge -p '${JSON.stringify({ status })}'`;
    return proofWith([inSystem("ResourceQuota", { hard })], `${patch} && ! kube ${barePod}`);
  };
  expect(await withRoom("1Gi")).toMatchObject(admitted("0"));
  expect(await withRoom("1Mi")).toMatchObject({
    refusal: expect.stringMatching(/^exceeded quota: mine/),
  });
});

it("they meet the restricted standard, without the probe of a Service", async () => {
  await api.kubectl("label namespace kube-system pod-security.kubernetes.io/enforce=restricted");
  expect(await proofWith([])).toMatchObject({
    refusal: "",
    former: expect.stringMatching(
      /^violates PodSecurity "restricted:latest": probe or lifecycle host/,
    ),
    tries: "",
    requests: { cpu: "0" },
  });
});
