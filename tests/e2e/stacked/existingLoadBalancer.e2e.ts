import { nodes } from "../support/cluster/nodes";
import { suite, unmanaged } from "../support/suite/suites";

const cluster = suite("special");

afterAll(() => cluster.removeHosts());

/** The configuration of a load balancer that the stack does not manage: HAProxy without health checks. */
const haproxyConfig = `
defaults
  mode tcp
  timeout connect 2s
  timeout client 10m
  timeout server 10m
listen api
  bind *:7443
  server cp1 ${cluster.hostEntry("cp1", 11).address}:6443
`;

describe("an existing load balancer", () => {
  it("is installed manually, on a host that is not in the stack file", async () => {
    unmanaged.writeStackFile(({ config }) => {
      const [host] = config["kubeadm-ha:loadBalancer"].hosts ?? [];
      config["kubeadm-ha:loadBalancer"].hosts = host === undefined ? [] : [{ ...host, name: "lb" }];
      config["kubeadm-ha:etcd"] = { topology: "stacked" };
      config["kubeadm-ha:controlPlanes"] = [];
      config["kubeadm-ha:workers"] = [];
    });
    await unmanaged.freshHosts();
    await unmanaged.outputOf(
      "lb",
      "printf 'deb [trusted=yes] http://198.18.255.2/apt ./\\n' > /etc/apt/sources.list && apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends haproxy",
    );
    await unmanaged.outputOf("lb", "cat > /etc/haproxy/haproxy.cfg", haproxyConfig);
    await unmanaged.outputOf(
      "lb",
      "haproxy -c -q -f /etc/haproxy/haproxy.cfg && systemctl restart haproxy",
    );
  });

  it("is used by a new cluster, whose stack does not contact it", async () => {
    cluster.writeStackFile(({ config }) => {
      config["kubeadm-ha:workers"].splice(1);
      config["kubeadm-ha:loadBalancer"] = {
        kind: "existing",
        endpoint: unmanaged.addressOf("lb"),
        port: 7443,
      };
      config["kubeadm-ha:etcd"] = { topology: "stacked" };
      config["kubeadm-ha:controlPlanes"] = config["kubeadm-ha:controlPlanes"].slice(0, 1);
    });
    await cluster.freshHosts({ beside: [unmanaged] });
    const logins = await unmanaged.sshLoginsOf(["lb"]);
    const run = await cluster.pulumiUp();
    console.log(
      `creation of 1+1 nodes behind an existing load balancer: ${run.seconds.toFixed(1)} s`,
    );
    expect(await cluster.stackOutput("endpoint")).toBe(`https://${unmanaged.addressOf("lb")}:7443`);
    const found = await nodes(cluster);
    expect([...found.keys()].sort()).toEqual(["cp1", "w1"]);
    for (const node of found.values()) expect(node.ready).toBe(true);
    expect(await unmanaged.sshLoginsOf(["lb"])).toEqual(logins);
  });

  it("is no reason for changes in a second pulumi up", async () => {
    expect((await cluster.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });

  it("is the server in the kubeconfig", async () => {
    const kubeconfig = await cluster.stackOutput<string>("kubeconfig");
    expect(kubeconfig).toContain(`server: https://${unmanaged.addressOf("lb")}:7443`);
    const list = await cluster.outputOf(
      "w1",
      "umask 077; cat > /run/kubeconfig; kubectl --kubeconfig /run/kubeconfig get nodes --no-headers; code=$?; rm -f /run/kubeconfig; exit $code",
      kubeconfig,
    );
    expect(list.split("\n")).toHaveLength(2);
  });
});
