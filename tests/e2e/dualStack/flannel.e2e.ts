import { clusterStatus } from "../../../lab/pulumi";
import { ipv6Of } from "../../../lab/stack";
import { dualStack, explained } from "../support/cluster/dualStack";
import { nodes } from "../support/cluster/nodes";
import { createSnapshot, restoring } from "../support/restore/backup";
import { write, written } from "../support/restore/workload";
import { dualStackTests } from "../support/suite/dualStackTests";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { kubernetesVersion } from "../support/upgrade";

const pair = suite("pair");
const [former, next] = ["1.33.4", "1.34.3"];

const withVersion =
  (version: string, more?: Edit): Edit =>
  (stack) => {
    dualStack("flannel")(stack);
    kubernetesVersion(version)(stack);
    more?.(stack);
  };

dualStackTests(pair, { edit: withVersion(former) }, (expectDualStack) => {
  it("both families work after a minor upgrade", async () => {
    pair.writeStackFile(withVersion(next));
    await explained(pair, pair.pulumiUp());
    const versions = [...(await nodes(pair)).values()].map(({ version }) => version);
    expect(versions).toEqual([`v${next}`, `v${next}`]);
    await expectDualStack();
  });

  it("both families work after a restore", async () => {
    await write(pair, "before");
    const from = await createSnapshot(pair);
    await write(pair, "after");
    const restore = restoring({ from, reason: "a mistake", evenIfHealthy: true });
    pair.writeStackFile(withVersion(next, restore));
    await explained(pair, pair.pulumiUp());
    expect(await written(pair)).toEqual(["before"]);
    await expectDualStack();
    expect(await clusterStatus(pair.lab, ["--wait", "2m"])).toMatchObject({ code: 0 });
  });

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
