import { dualStack } from "../support/cluster/dualStack";
import { eventually } from "../support/eventually";
import { dualStackTests } from "../support/suite/dualStackTests";
import { suite } from "../support/suite/suites";

const pair = suite("pair");

const denyAll = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: dual}
spec: {podSelector: {matchLabels: {app: dual}}, policyTypes: [Ingress]}
`;

dualStackTests(pair, { edit: dualStack("cilium"), oneAtATime: true }, () => {
  it("a NetworkPolicy also blocks IPv6", async () => {
    const of = (node: string, path: string): Promise<string> =>
      pair.kubectl(
        `get pods -l app=dual --field-selector spec.nodeName=${node} -o 'jsonpath={.items[0].${path}}'`,
      );
    const [from, to] = [await of("cp1", "metadata.name"), await of("w1", "status.podIPs[1].ip")];
    const ask = (): Promise<string> =>
      pair.kubectl(`exec ${from} -- /web get 'http://[${to}]:8080/'`);
    expect(await ask()).toMatch(/^dual-/);
    await pair.kubectl("apply -f -", { input: denyAll });
    try {
      await eventually(30, () => expect(ask()).rejects.toThrow(/deadline exceeded|timeout/i));
    } finally {
      await pair.kubectl("delete networkpolicy dual");
    }
  });
});
