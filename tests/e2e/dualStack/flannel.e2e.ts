import { clusterStatus } from "../../../lab/pulumi";
import { ipv6Of } from "../../../lab/stack";
import { dualStack } from "../support/cluster/dualStack";
import { dualStackTests } from "../support/suite/dualStackTests";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");

const edit: Edit = (stack) => {
  dualStack("flannel")(stack);
  kubernetes({ kubeletServingCertificates: true })(stack);
};

dualStackTests(pair, { edit }, () => {
  it("a kubelet's serving certificate is valid for its IPv6 address", async () => {
    const address = ipv6Of(pair.addressOf("w1"));
    const verified = `-CAfile /etc/kubernetes/pki/ca.crt -verify_ip ${address} -verify_return_error`;
    const command = `openssl s_client -connect '[${address}]:10250' ${verified} </dev/null`;
    expect(await pair.outputOf("cp1", command)).toContain("Verification: OK");
  });

  it("status notices pods that only IPv4 reaches", async () => {
    const range = await pair.kubectl("get node w1 -o jsonpath={.spec.podCIDRs[1]}");
    // The restart in the next test restores the route.
    await pair.outputOf("cp1", `ip -6 route delete ${range}`);
    const { code, stdout } = await clusterStatus(pair.lab);
    expect(stdout).toContain("the pods on w1 cannot be reached from cp1 by IPv6");
    expect(code).not.toBe(0);
  });
});
