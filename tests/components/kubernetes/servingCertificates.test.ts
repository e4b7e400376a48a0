import type { SpecInput } from "../../../config/schema/spec";
import { plan, standardInput, type Plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

type Kubernetes = Partial<SpecInput["kubernetes"]>;
const cluster = (kubernetes: Kubernetes, printed = {}): Promise<Plan> =>
  plan(
    stackFile(
      { controlPlanes: 3, workers: 1 },
      { ...agent, kubernetes: { version: "1.37.2", ...kubernetes } },
    ),
    { printed },
  );
const on = { kubeletServingCertificates: true };
const parameters = (product: Plan, step: string) => standardInput(product.command(step)).parameters;
const inputs = (product: Plan) =>
  Object.fromEntries([...product.commands].map(([name, one]) => [name, one.inputs["stdin"]]));

it.each(["1.30.14", "1.37.2"])(
  "in %s kubelets ask, and control planes approve and verify",
  async (version) => {
    const product = await cluster({ ...on, version });
    for (const step of ["init", "cp1-update"]) {
      const configuration = parameters(product, step)["KUBEADM_CONFIG"];
      expect(configuration).toContain("serverTLSBootstrap: true");
      expect(configuration).toMatch(/kubelet-certificate-authority(:|\s+value:) \S*pki\/ca\.crt/);
    }
    expect(parameters(product, "w1-update")["KUBELET_CONFIG"]).toContain(
      "serverTLSBootstrap: true",
    );
    expect(parameters(product, "cp3-prepare")["APPROVES_KUBELETS"]).toBe("yes");
    expect(parameters(product, "w1-prepare")).not.toHaveProperty("APPROVES_KUBELETS");
  },
);

it("API servers verify in turn after all nodes are updated, whenever an update has postponed that", async () => {
  const product = await cluster(on, { "cp2-update": "1798000000" });
  expect(parameters(product, "cp2-update")["VERIFY_KUBELETS"]).toBe("later");
  expect(parameters(product, "cp2-verify-kubelets")).toMatchObject({
    VERIFY_KUBELETS: "now",
    POSTPONED: "1798000000",
  });
  expect(product.edges("reconcile-members")).toContain("w1-update");
  expect(product.edges("cp1-verify-kubelets")).toContain("reconcile-members");
  expect(product.edges("cp3-verify-kubelets")).toContain("cp2-verify-kubelets");
  expect(product.edges("verify")).toContain("cp3-verify-kubelets");
});

it.each<Kubernetes>([
  { kubelet: { serverTLSBootstrap: false } },
  { kubelet: { tlsCertFile: "/etc/own.crt", tlsPrivateKeyFile: "/etc/own.key" } },
  { kubeletArguments: { "tls-cert-file": "/etc/own.crt" } },
  { kubeletArguments: { "rotate-server-certificates": false } },
])("the setting changes nothing beside the user's own %j", async (own) => {
  expect(inputs(await cluster({ ...on, ...own }))).toEqual(inputs(await cluster(own)));
});

it("the user's own CA for kubelets wins", async () => {
  const extraArgs = { "kubelet-certificate-authority": "/etc/kubernetes/pki/own.crt" };
  const product = await cluster({ ...on, cluster: { apiServer: { extraArgs } } });
  const configuration = parameters(product, "cp1-update")["KUBEADM_CONFIG"];
  expect(configuration?.match(/(?<=kubelet-certificate-authority\s+value: ).*/g)).toEqual([
    "/etc/kubernetes/pki/own.crt",
  ]);
});
