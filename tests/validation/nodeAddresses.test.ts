// The list of Nodes before the firewall first loads, from a real API server.
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { scriptText } from "../support/stepContracts";

const programsOf = buildReleasesFirst(currentReleases);
const folderOf = buildFirst([etcd]);

jest.setTimeout(300_000);

const api = new ApiServer();
beforeAll(() => api.start(programsOf(currentReleases[0].version), `${folderOf(etcd)}/etcd`));
afterAll(() => api.stop());

function create(name: string, addresses: readonly (readonly [string, string])[]): Promise<string> {
  const status = { addresses: addresses.map(([type, address]) => ({ type, address })) };
  const node = { apiVersion: "v1", kind: "Node", metadata: { name }, status };
  return api.kubectl("create -f -", JSON.stringify(node));
}

it("has a line for each Node, in which a kubelet's text stays one word", async () => {
  await create("bare", []);
  await create("odd", [["InternalIP", "x\nnode cp1 10.0.0.1"]]);
  await create("w1", [
    ["Hostname", "w1"],
    ["InternalIP", "192.168.1.101"],
    ["InternalIP", "2001:db8::101"],
    ["ExternalIP", "203.0.113.7"],
  ]);
  // The test's server has no control plane's port, so the step must fall back to the kubeconfig's address.
  const step = `${scriptText("list-node-addresses")}
    kube() { [[ $1 != --server ]] && kubectl --kubeconfig "$ADMIN_CONF" "$@"; }; main`;
  const { code, stdout } = await api.bash(step, "", { API_SERVER: "127.0.0.1:6443" });
  expect({ code, lines: stdout.trim().split("\n") }).toEqual({
    code: 0,
    lines: [
      "node bare",
      "node odd x%0Anode+cp1+10.0.0.1",
      "node w1 192.168.1.101 2001%3Adb8%3A%3A101",
    ],
  });
});
