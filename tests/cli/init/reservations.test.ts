// What `init` proposes so that a machine dies less often, and costs less when it does.
import { join } from "node:path";

import { World } from "./world";

jest.mock("node:child_process", () => jest.requireActual("./processMocks").childProcess());
jest.mock("node:os", () => jest.requireActual("./processMocks").os());
jest.setTimeout(60_000);

const world = new World();
const virtualIp = ["--virtual-ip", "192.168.1.9"];
const host = (last: number, gib = 8, cpus = 4) => world.host(`192.168.1.${last}`, { gib, cpus });
const shutdown = { shutdownGracePeriod: "30s", shutdownGracePeriodCriticalPods: "10s" };
const request = (name: string, cpu: string, memory: string) => ({
  [name]: { spec: { containers: [{ name, resources: { requests: { cpu, memory } } }] } },
});

it.each<[string, string | undefined, () => string[]]>([
  ["three machines with a virtual IP", "fast", () => [...world.hosts(3), ...virtualIp]],
  [
    "two load balancers",
    "fast",
    () => [
      ...world.hosts(3),
      "--load-balancer-host",
      host(21),
      "--load-balancer-host",
      host(22),
      ...virtualIp,
    ],
  ],
  ["one load balancer", undefined, () => [...world.hosts(3), "--load-balancer-host", host(21)]],
  [
    "one load balancer with a virtual IP",
    undefined,
    () => [...world.hosts(3), "--load-balancer-host", host(21), ...virtualIp],
  ],
  ["one control plane node", undefined, () => [host(11), ...virtualIp]],
  [
    "a user who wants none",
    "default",
    () => [...world.hosts(3), ...virtualIp, "--set=failover=default"],
  ],
])("%s: failover is %s", async (_, failover, args) => {
  expect((await world.settings(...args())).failover).toBe(failover);
});

it.each([
  [2, 2, undefined, "250m", "512Mi", "128Mi"],
  [8, 4, "640Mi", "500m", "832Mi", "384Mi"],
  [256, 64, "2048Mi", "500m", "2048Mi", "1024Mi"],
])("a machine with %i GiB and %i cores reserves %s", async (gib, cpus, memory, cpu, api, etcd) => {
  const { kubernetes, controlPlanes } = await world.settings(host(11, gib, cpus));
  expect(kubernetes.kubelet).toEqual({ systemReserved: memory && { memory }, ...shutdown });
  expect(kubernetes.patches).toEqual({
    ...request("kube-apiserver", cpu, api),
    ...request("etcd", cpu, etcd),
  });
  expect(controlPlanes[0].kubelet).toBeUndefined();
});

it("a larger node gets its own reservation, and a control plane without pods no requests", async () => {
  const { kubernetes, controlPlanes, workers } = await world.settings(
    ...["--control-planes=1", host(11, 4), host(12, 32), host(13, 4)],
    ...["--load-balancer-host", host(21, 1)],
  );
  expect(kubernetes.kubelet.systemReserved).toEqual({ memory: "448Mi" });
  expect([...controlPlanes, ...workers].map(({ kubelet }) => kubelet)).toEqual([
    undefined,
    { systemReserved: { memory: "1920Mi" } },
    undefined,
  ]);
  expect(kubernetes.patches).toBeUndefined();
});

it("beside a node for which the default is enough, a larger one gets its own reservation", async () => {
  const { kubernetes, workers } = await world.settings(host(11, 2), host(12, 32));
  expect(kubernetes.kubelet).toEqual(shutdown);
  expect(workers[0].kubelet).toEqual({ systemReserved: { memory: "1920Mi" } });
});

it("an external etcd gets no request", async () => {
  const [node, members] = [host(11), [31, 32, 33].map((last) => host(last, 2)).join("\n")];
  world.write(
    "hosts.ini",
    `[kube_control_plane]\n${node}\n[kube_node]\n${node}\n[etcd]\n${members}\n`,
  );
  const { kubernetes, etcd } = await world.settings(
    "--from",
    `${world.root}/hosts.ini`,
    `--set=etcd.checksumsFile=${join(__dirname, "../../support/etcd-SHA256SUMS")}`,
    "--kubernetes-version=1.36.8",
  );
  expect([etcd.topology, kubernetes.kubelet.systemReserved.memory]).toEqual(["external", "640Mi"]);
  expect(kubernetes.patches).toEqual(request("kube-apiserver", "500m", "832Mi"));
});

it("the user's own settings replace ours whole, also on larger nodes", async () => {
  const { kubernetes, controlPlanes } = await world.settings(
    ...[host(11), host(12), host(13, 32), ...virtualIp],
    "--set=kubernetes.kubelet.systemReserved.cpu=200m",
    "--set=kubernetes.kubelet.shutdownGracePeriod=5s",
    "--set=kubernetes.patches.etcd.metadata.labels.team=db",
  );
  expect(kubernetes.kubelet).toEqual({
    systemReserved: { cpu: "200m" },
    shutdownGracePeriod: "5s",
  });
  expect(kubernetes.patches).toEqual({ etcd: { metadata: { labels: { team: "db" } } } });
  expect(controlPlanes[2].kubelet).toBeUndefined();
});
