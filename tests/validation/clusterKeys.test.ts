// The objects that say which credentials and CAs are valid, before a real API server.
import { join } from "node:path";

import { accessRbac } from "../../components/render/keys/accessRbac";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, currentVersion } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { issue } from "../support/companyPki";

jest.setTimeout(600_000);
const programsOf = buildReleasesFirst(currentReleases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

beforeAll(() => api.start(programsOf(currentVersion), join(folderOf(etcd), "etcd")));
afterAll(() => api.stop());

it("the next number takes the rights of a kubeconfig away, and a lower one is refused", async () => {
  const grant = (number: number) =>
    api.bash(`grant_access ${number} "$RBAC"`, "", { RBAC: accessRbac(number) });
  const may = async (number: number) => {
    const ask = `kube auth can-i delete secrets --as=admin --as-group=kubeadm-ha:admins:${number}`;
    return (await api.bash(ask)).stdout.trim();
  };
  await grant(1);
  expect(await may(1)).toBe("yes");
  await grant(2);
  expect((await grant(1)).stderr).toContain("set keys.credentials to 2");
  expect([await may(1), await may(2)]).toEqual(["no", "yes"]);
});

it("the CAs are published, and the step names the namespaces that lack one", async () => {
  const [old, next] = [issue("/CN=old").certificate, issue("/CN=next").certificate];
  const create = (namespace: string, name: string, key: string, text: string) =>
    api.kubectl(
      `-n ${namespace} create -f -`,
      JSON.stringify({
        ...{ apiVersion: "v1", kind: "ConfigMap" },
        ...{ metadata: { name }, data: { [key]: text } },
      }),
    );
  await create("kube-public", "cluster-info", "kubeconfig", "    certificate-authority-data: b2xk");
  await create("default", "kube-root-ca.crt", "ca.crt", old);
  for (const namespace of ["kube-system", "kube-public", "kube-node-lease"]) {
    await create(namespace, "kube-root-ca.crt", "ca.crt", old + next);
  }
  const { stdout, stderr } = await api.bash(
    `PKI=$STATE; printf %s "$CAS" | tee $PKI/front-proxy-ca.crt >$PKI/ca.crt
    publish_authorities; has_reached_namespaces || echo "$FAULT"`,
    "publish-keys",
    { CAS: next + old },
  );
  expect([stdout, stderr]).toEqual(["default\n", ""]);
  expect(
    await api.kubectl("-n kube-public get configmap cluster-info -o jsonpath={.data.kubeconfig}"),
  ).toBe(`certificate-authority-data: ${btoa(next + old)}`);
});

describe("the ConfigMap of the clients' CAs", () => {
  const object = "-n kube-system configmap extension-apiserver-authentication";
  const [former, proxy] = [issue("/CN=former").certificate, issue("/CN=proxy").certificate];
  const read = async () => JSON.parse(await api.kubectl(`get ${object} -o json`));
  const addFormer = async () => {
    const own = (await api.bash("cat $STATE/client-ca.crt")).stdout;
    const patch = JSON.stringify({ data: { "client-ca-file": former + own } });
    await api.kubectl(`patch ${object} --type merge -p "$INPUT"`, patch);
    return own;
  };
  /** The stack's CA is the one that the API server has, unless the prelude changes that. */
  const publish = (prelude = "", command = "publish_authorities") =>
    api.bash(
      `PKI=$STATE MANIFESTS=$STATE; cp $STATE/client-ca.crt $PKI/ca.crt; printf %s "$PROXY" >$PKI/front-proxy-ca.crt
      rm -f $MANIFESTS/kube-apiserver.yaml; ${prelude}
      ${command}`,
      "publish-keys",
      { PROXY: proxy, FORMER: former },
    );
  const succeeded = { code: 0, stdout: "", stderr: "" };

  /** Lets a policy refuse these operations on the ConfigMaps of kube-system and default, and nothing else. */
  let round = 0;
  async function refuse(...operations: string[]): Promise<void> {
    const message = `a ConfigMap needs the label team (${++round})`;
    const head = {
      apiVersion: "admissionregistration.k8s.io/v1",
      metadata: { name: "team-label" },
    };
    const rule = { apiGroups: [""], apiVersions: ["v1"], operations: ["*"] };
    const expression = `request.name != 'canary' && (request.namespace == 'kube-public' || !(request.operation in ${JSON.stringify(operations)}))`;
    const policy = {
      matchConstraints: { resourceRules: [{ ...rule, resources: ["configmaps"] }] },
      validations: [{ expression, message }],
    };
    const binding = { policyName: "team-label", validationActions: ["Deny"] };
    const items = [
      { ...head, kind: "ValidatingAdmissionPolicy", spec: policy },
      { ...head, kind: "ValidatingAdmissionPolicyBinding", spec: binding },
    ];
    await api.kubectl("apply -f -", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    const { code } = await api.bash(
      `holds() { [[ $(with_final_errors . kube create configmap canary --dry-run=server 2>&1) == *"${message}"* ]]; }
      wait_until 60 policy holds`,
    );
    expect(code).toBe(0);
  }
  afterAll(() => refuse());

  it("loses a former CA and stays the same object, where no new ConfigMap is admitted", async () => {
    await refuse("CREATE");
    const own = await addFormer();
    const { uid } = (await read()).metadata;
    expect(await publish()).toEqual(succeeded);
    expect(await read()).toMatchObject({ metadata: { uid }, data: { "client-ca-file": own } });
  });

  it("gets the CAs of the user's own client-ca-file, and not those of the stack", async () => {
    const own = await addFormer();
    const prelude = `printf %s "$FORMER" >$PKI/ca.crt
      echo "    - --client-ca-file=$STATE/client-ca.crt" >$MANIFESTS/kube-apiserver.yaml`;
    expect(await publish(prelude)).toEqual(succeeded);
    expect((await read()).data["client-ca-file"]).toBe(own);
  });

  it("is not written if it is right, and a refused update is quoted", async () => {
    await addFormer();
    await refuse("UPDATE");
    expect((await publish()).stderr).toMatch(
      /^cp1: .*refuses to update the ConfigMap extension-apiserver-authentication.*'team-label'.*needs the label team/,
    );
    await refuse();
    await publish();
    await refuse("CREATE", "UPDATE");
    expect(await publish()).toEqual(succeeded);
  });

  it("is created if it is missing, and the policy that prevents this is named", async () => {
    await refuse("CREATE");
    await api.kubectl(`delete ${object}`);
    expect((await publish()).stderr).toMatch(
      /is missing, and admission refuses to create it.*'team-label'.*needs the label team/,
    );
    await refuse();
    expect(await publish()).toEqual(succeeded);
    expect((await read()).data["client-ca-file"]).toContain("BEGIN CERTIFICATE");
  });

  it.each(["UPDATE", "CREATE"])(
    "a policy against the %s of the pods' CAs is named",
    async (verb) => {
      if (verb === "CREATE") await api.kubectl("-n default delete configmap kube-root-ca.crt");
      await refuse(verb);
      const { stderr } = await publish('wait_until() { "${@:3}" &>>"$LOG"; }', "main");
      expect(stderr).toMatch(/kube-root-ca.crt.* default.*'team-label'.*needs the label team/s);
    },
  );
});

it("the end of a phase restarts the cluster's own pods once, and is recorded", async () => {
  for (const name of ["coredns", "users"]) {
    await api.kubectl(`-n kube-system create deployment ${name} --image=pause:1`);
  }
  const phase = { KEYS_STAGE: "1", PHASE: "trust", REPLACED: "ca sa", PODS_DEPEND_ON: "ca" };
  for (let run = 0; run < 2; run++) {
    // No controller ends the rollout.
    const { code, stderr } = await api.bash("wait_until() { :; }; main", "end-key-change", phase);
    expect([code, stderr]).toEqual([0, ""]);
  }
  expect(await api.kubectl("-n kube-system get deployments -o jsonpath={..generation}")).toBe(
    "2 1",
  );
  expect(JSON.parse((await api.bash("cluster_record keys")).stdout)).toEqual({
    ...{ stage: "1", phase: "trust", keys: ["ca", "sa"] },
    podsBefore: expect.stringMatching(/^2.*Z$/),
  });
});
