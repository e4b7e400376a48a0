import { VerifiedCluster } from "../../support/verifiedCluster";

let host: VerifiedCluster;

/** Lets the test pods have this IPv6 address beside that of IPv4. */
const podsHave = (address: string): void => host.write("/pod-ipv6", address);

function nodeHas(name: string, ...addresses: string[]): void {
  const items = addresses.map((address) => JSON.stringify({ type: "InternalIP", address }));
  host.write(`/cluster/nodes/${name}/addresses`, items.join(","));
}

beforeEach(() => {
  host = new VerifiedCluster();
  for (const [i, name] of ["cp1", "cp2", "cp3"].entries()) nodeHas(name, `fd::${i + 1}`);
  nodeHas("w1", "192.168.1.101", "fd::4");
  podsHave("fd00::5");
  host.extendStub(
    "kubectl",
    `case $* in
      *clusterIPs*) cat >/cluster/probe-service; cp /cluster/probe-service /service; exec echo new.kube-system 127.0.0.11 fd00:96::9 ;;
      *' get pods -l run='*' -o json')
        if [[ -z \${INNER:-} ]]; then
          INNER=yes "$0" "$@" | sed 's/"podIP":/"podIPs":[{"ip":"'"$(</pod-ipv6)"'"}],&/'
          exit
        fi ;;
    esac`,
  );
  host.extendStub("host", '[[ $2 != AAAA ]] || exec echo "$5 has IPv6 address fd00:96::9"');
});
afterEach(() => host.remove());

it("asks each pod with a full-size packet, and a Service of both families", () => {
  expect(host.verify({ DUAL_STACK: "yes" })).toMatchObject({ code: 0, stderr: "" });
  expect(host.calls("ping").filter((call) => call.endsWith("-s 1402 fd00::5"))).toHaveLength(4);
  expect(host.calls("host")).toContain(
    "host -t AAAA -W 2 new.kube-system.svc.cluster.local. fd00:96::9",
  );
  expect(host.read("/service")).toContain("RequireDualStack");
});

it.each<[string, () => void]>([
  ["these Nodes have no IPv6 address: w1", () => nodeHas("w1", "192.168.1.101")],
  ["a new pod gets no IPv6 address on cp1 cp2 cp3 w1", () => podsHave("127.0.0.1")],
  ["the pod fd00::5 on cp1 cannot be reached", () => host.stub("ping", "[[ $* != *fd00* ]]")],
  [
    "a new Service does not answer a pod on cp1 at its IPv6 address, fd00:96::9",
    () => host.extendStub("host", "[[ $2 != AAAA ]] || exit 1"),
  ],
])("reports: %s", (message, fail) => {
  fail();
  const { code, stderr } = host.verify({ DUAL_STACK: "yes" });
  expect([code, stderr]).toEqual([1, expect.stringContaining(message)]);
});
