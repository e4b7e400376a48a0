// The parts of `failover: fast` in kube-system, with kubeadm's real objects and a real API server, whose field managers take them back.
import { join } from "node:path";

import { initConfiguration } from "../../components/render/kubernetes/kubeadm";
import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases } from "../../lab/build/versions";
import { ApiServer } from "../support/apiServer";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { kubeadmCluster } from "../support/kubeadmCluster";

jest.setTimeout(600_000);
const releases = currentReleases.slice(0, 1);
const { version } = releases[0]!;
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);
const api = new ApiServer();

const ping = { name: "HTTP2_PING_TIMEOUT_SECONDS", value: "4" };
const timers = { CLIENT_ENVIRONMENT: `${ping.name}=${ping.value}` };
const withDns = { ...timers, NODE_DNS: "yes" };

/** Runs the step's functions around a text that stands for kubeadm's part. @returns the objects' specs by their names. */
async function run(parameters: object, kubeadm = ""): Promise<Record<string, any>> {
  const cluster = kubeadmCluster({ kubernetesVersion: version });
  const KUBEADM_CONFIG = initConfiguration(cluster, { name: "cp1", address: "192.0.2.11" })
    // The API server of the tests has this range.
    .replace(/serviceSubnet: .*/, "serviceSubnet: 127.1.0.0/24");
  const unused = {
    KUBE_PROXY_CONFIG: "-",
    DRAIN_RBAC: "-",
    POD_NETWORK_HELP: "-",
    CNI_MANIFEST: "",
  };
  const { code, stdout, stderr } = await api.bash(
    `set -euo pipefail
    remove_unwanted_failover "$CLIENT_ENVIRONMENT"
    ${kubeadm}
    apply_failover "$CLIENT_ENVIRONMENT"
    kube -n kube-system get daemonsets,deployments,services -o json`,
    "addons",
    {
      ...unused,
      DNS_ADDRESS: "127.1.0.10",
      DNS_DOMAIN: "cluster.local",
      KUBEADM_CONFIG,
      ...parameters,
    },
  );
  expect(code === 0 ? "" : `${stderr}${api.log().slice(-1000)}`).toBe("");
  return Object.fromEntries(
    JSON.parse(stdout).items.map(({ metadata, spec }: any) => [metadata.name, spec]),
  );
}
const containerOf = (spec: any) => spec.template.spec.containers[0];
const both = "install_addon coredns; install_addon kube-proxy";

let original: Record<string, any>;
beforeAll(async () => {
  await api.start(programsOf(version), join(folderOf(etcd), "etcd"));
  original = await run({}, both);
});
afterAll(() => api.stop());

it("each node gets a copy of CoreDNS's pod, which the Service prefers and the Deployment does not count", async () => {
  const objects = await run(withDns);
  const copy = objects["coredns-on-node"];
  expect(containerOf(copy)).toEqual({ ...containerOf(original["coredns"]), env: [ping] });
  expect(copy.template.spec.volumes).toEqual(original["coredns"].template.spec.volumes);
  expect(copy.template.metadata.labels).toMatchObject(objects["kube-dns"].selector);
  expect(original["coredns"].template.metadata.labels).not.toMatchObject(copy.selector.matchLabels);
  // A node that is down must hold up no other node's update.
  expect(copy.updateStrategy.rollingUpdate).toEqual({ maxSurge: "100%", maxUnavailable: 0 });
  expect(objects["coredns"]).toEqual(original["coredns"]);
  expect(objects["kube-dns"]).toEqual({
    ...original["kube-dns"],
    trafficDistribution: "PreferSameNode",
  });
  expect(containerOf(objects["kube-proxy"]).env).toEqual(
    expect.arrayContaining([ping, ...containerOf(original["kube-proxy"]).env]),
  );
  expect(await run(withDns)).toEqual(objects);
});

it("all of that holds when kubeadm has replaced its objects", async () => {
  const before = await run(withDns);
  expect(await run(withDns, both)).toEqual(before);
});

it("the copies follow the user's Deployment, whose own variable wins", async () => {
  const edit = (entry: string) =>
    `run_logged kube -n kube-system set env deployment/coredns ${entry}`;
  const objects = await run(withDns, edit(`${ping.name}=9`));
  expect(containerOf(objects["coredns-on-node"]).env).toEqual([{ ...ping, value: "9" }]);
  await run(withDns, edit(`${ping.name}-`));
});

it("without the DNS only kube-proxy keeps its part, and without the setting all is as kubeadm has made it", async () => {
  const { "kube-proxy": proxy } = await run(withDns);
  expect(await run(timers)).toEqual({ ...original, "kube-proxy": proxy });
  expect(await run({})).toEqual(original);
});
