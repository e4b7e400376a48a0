import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { issue } from "../../support/companyPki";
import { Sandbox, succeeded } from "../../support/sandbox";

const ca = issue("/CN=kubernetes");
const serverBy = (by = ca) =>
  issue("/CN=kube-apiserver", { by, extensions: "subjectAltName=DNS:kubernetes" });
const client = issue("/CN=system:node:w1", { by: ca, extensions: "extendedKeyUsage=clientAuth" });
const rotated = "/var/lib/kubelet/pki/kubelet-client-current.pem";
const named = `client-certificate: ${rotated}\n    client-key: ${rotated}`;
const embedded = `client-certificate-data: ${btoa(client.certificate)}\n    client-key-data: ${btoa(client.key)}`;

let host: Sandbox;
beforeEach(() => {
  host = new Sandbox();
});
afterEach(() => host.remove());

/** Checks an endpoint with the real curl. A server at port 6443 demands a client certificate of the cluster's CA. */
function check({ credential = named, server = serverBy(), port = 6443, missing = "kubectl" }) {
  host.write(rotated, client.certificate + client.key);
  host.write(
    "/etc/kubernetes/kubelet.conf",
    `    certificate-authority-data: ${btoa(ca.certificate)}\n    server: https://localhost:1\n    ${credential}\n`,
  );
  host.write("/ca.crt", ca.certificate);
  host.write("/server.pem", server.certificate + server.key);
  const parameters = { HOST_NAME: "w1", ROLE: "worker", ADDRESS: "10.0.0.4", STAGE: "check" };
  // The real machine may have these programs.
  const hiding = `command() { [[ $1 != -v || $2 != @(${missing}) ]] && builtin command "$@"; }\n`;
  const endpoint = assignments({ ...parameters, ENDPOINT: `127.0.0.1:${port}` });
  host.write("/program", endpoint + hiding + programOf("convert-endpoint"));
  return host.run(
    ["bash", "-s"],
    `openssl s_server -accept 127.0.0.1:6443 -cert /server.pem -CAfile /ca.crt -Verify 1 -verify_return_error -www </dev/null &>/served &
    until grep -qs ACCEPT /served || ! kill -0 $!; do command sleep 0.05; done
    bash /program; code=$?; kill $!; exit $code`,
  );
}

describe("a worker without kubectl", () => {
  it.each([
    ["names", named],
    ["embeds", embedded],
  ])("reaches the endpoint with the credential that kubelet.conf %s", (_, credential) => {
    expect(check({ credential })).toEqual(succeeded);
    expect(host.list("/var/lib")).toEqual(["kubelet"]);
  });

  it("refuses an endpoint that does not answer", () => {
    expect(check({ port: 6444 })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("does not answer this host at 127.0.0.1:6444: curl: (7)"),
    });
  });

  it("refuses the endpoint of another cluster", () => {
    expect(check({ server: serverBy(issue("/CN=other")) })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("curl: (60)"),
    });
  });

  it("does not blame the load balancer if curl is missing too", () => {
    const { code, stderr } = check({ missing: "kubectl|curl" });
    expect(code).toBe(1);
    expect(stderr).toMatch(/not checked: .*neither kubectl nor curl\n.*install the package curl/);
  });
});
