import { initConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { kubeadmCluster } from "../../support/kubeadmCluster";
import { RunningControlPlane } from "../../support/runningControlPlane";
import { addressOf } from "../../support/runningNode";
import { succeeded } from "../../support/sandbox";

let host: RunningControlPlane;
beforeEach(() => (host = new RunningControlPlane()));
afterEach(() => host.remove());

const certificate = "/etc/kubernetes/pki/apiserver.crt";
const certificateNames = ["new.example.com", "api.example.com"];
const certify = () =>
  host.step("certify-endpoint", {
    HOST_NAME: "cp1",
    CLUSTER_ID: "c1",
    ADDRESS: addressOf("cp1"),
    KUBEADM_CONFIG: initConfiguration(kubeadmCluster({ certificateNames }), {
      name: "cp1",
      address: addressOf("cp1"),
    }),
    CERTIFICATE_NAMES: certificateNames.join(" "),
  });

it.each([
  ["runs", ""],
  ["is down", "curl"],
])("an API server that %s gets both names once, without the API or a restart", (_, failing) => {
  host.stub("kubectl", "exit 1");
  if (failing !== "") host.stub(failing, "exit 7");
  expect(certify()).toEqual(succeeded);
  const issued = host.read(certificate);
  const { stdout } = host.run(["openssl", "x509", "-noout", "-text", "-in", certificate], "");
  for (const name of certificateNames) expect(stdout).toContain(`DNS:${name}`);
  expect([certify(), host.read(certificate), host.started()]).toEqual([succeeded, issued, []]);
});
