import {
  clientUrlOf,
  clusterIds,
  etcdctl,
  etcdPki,
  etcdServersOf,
  leader,
  members,
} from "../support/cluster/etcd";
import { nodes } from "../support/cluster/nodes";
import { actions, fault } from "../support/faults/fault";
import { expectSurvival } from "../support/faults/trials";
import { expectNoDrift } from "../support/hosts/drift";
import { expectClean, leftovers } from "../support/hosts/leftovers";
import {
  allHosts,
  balancers,
  controlPlanes,
  etcdHosts,
  external,
  healthy,
  holder,
  holders,
  nodeNames,
  virtualIp,
} from "../support/suite/external";

const urlOf = (name: string): string => clientUrlOf(external, name);

afterAll(() => external.removeHosts());

describe("external etcd, two load balancers and a virtual IP", () => {
  it("pulumi up creates a verified cluster", async () => {
    external.writeStackFile();
    await external.freshHosts();
    const run = await external.pulumiUp();
    console.log(`creation of 3 etcd hosts, 2+1 nodes, 2 HAProxy: ${run.seconds.toFixed(1)} s`);
    const found = await nodes(external);
    expect([...found.keys()].sort()).toEqual(nodeNames);
    for (const node of found.values()) expect(node).toMatchObject({ ready: true });
    const health = await external.stackOutput("health");
    expect(health).toMatchObject({ nodes: 3, controlPlanes: 2, etcdMembers: 3, podNetwork: true });
    expect(await external.stackOutput("endpoint")).toBe(`https://${virtualIp}:6443`);
    await healthy();
  });

  it("a second pulumi up changes nothing and contacts no host", async () => {
    const before = await external.sshLoginsOf(allHosts);
    for (const host of allHosts) expect(before[host]).toBeGreaterThan(0);
    const run = await external.pulumiUp(["--expect-no-changes"]);
    expect(run.changed).toEqual([]);
    expect(await external.sshLoginsOf(allHosts)).toEqual(before);
  });
});

describe("etcd's members", () => {
  it("are three started voters of one cluster", async () => {
    const found = await members(external, "etcd1");
    expect(found.map(({ name }) => name)).toEqual(etcdHosts);
    for (const member of found) {
      expect(member).toMatchObject({ started: true, learner: false });
      expect(member.clientUrl).toBe(urlOf(member.name));
    }
    expect(await clusterIds(external, "etcd1")).toHaveLength(1);
  });

  it.each(etcdHosts)(
    "%s reports that every endpoint is healthy, as the requirements describe",
    async (name) => {
      const health = await etcdctl(external, name, "endpoint health --cluster 2>&1");
      expect(health.match(/is healthy/g)).toHaveLength(etcdHosts.length);
    },
  );

  it.each(etcdHosts)(
    "%s runs as the user etcd in a systemd service of type notify",
    async (name) => {
      const shown = await external.outputOf(
        name,
        "systemctl show etcd -p Type -p ActiveState -p User -p UnitFileState --value",
      );
      expect(shown.split(/\s+/).sort()).toEqual(["active", "enabled", "etcd", "notify"]);
      expect(await external.outputOf(name, "stat -c '%a %U %G' /var/lib/etcd")).toBe(
        "700 etcd etcd",
      );
      expect(await external.outputOf(name, "ps -o user= -C etcd")).toBe("etcd");
    },
  );

  it.each(etcdHosts)(
    "%s listens only on its own address and on the loopback address",
    async (name) => {
      const sockets = await external.outputOf(name, "ss -Htlnp | grep '\"etcd\"'");
      const found = sockets.split("\n").map((line) => line.trim().split(/\s+/)[3]);
      const own = external.addressOf(name);
      expect(found.sort()).toEqual(
        [`${own}:2379`, `${own}:2380`, "127.0.0.1:2379", "127.0.0.1:2381"].sort(),
      );
    },
  );

  it.each(etcdHosts)("%s serves metrics on the loopback address", async (name) => {
    const page = await httpGet(name, 2381, "/metrics");
    expect(page).toContain("etcd_server_has_leader 1");
  });

  it("reject clients without TLS or without a certificate", async () => {
    const address = external.addressOf("etcd1");
    const bare = await external.onHost("w1", `curl -sm 5 http://${address}:2379/version`);
    expect(bare.code).not.toBe(0);
    expect(bare.stdout).not.toContain("etcdserver");
    const unknown = await external.onHost("w1", `curl -ksm 5 https://${address}:2379/version`);
    expect(unknown.code).not.toBe(0);
    expect(unknown.stdout).not.toContain("etcdserver");
    // Positive control: the same request succeeds with the API server's certificate.
    const pki = "/etc/kubernetes/pki";
    const known = await external.outputOf(
      "cp1",
      `curl -sm 5 --cacert ${pki}/etcd/ca.crt --cert ${pki}/apiserver-etcd-client.crt --key ${pki}/apiserver-etcd-client.key https://${address}:2379/version`,
    );
    expect(known).toContain("etcdserver");
  });
});

describe("etcd's certificates", () => {
  it.each(
    etcdHosts.flatMap(
      (host) =>
        [
          [host, "server"],
          [host, "peer"],
        ] as const,
    ),
  )(
    "%s: the %s certificate is for servers and clients, and only for this member",
    async (host, kind) => {
      const text = await external.outputOf(
        host,
        `openssl x509 -in ${etcdPki}/${kind}.crt -noout -ext extendedKeyUsage,subjectAltName`,
      );
      expect(text).toContain("TLS Web Server Authentication, TLS Web Client Authentication");
      const names = /Subject Alternative Name:[^\n]*\n\s*(.*)/.exec(text)?.[1]?.split(", ");
      const expected = [
        `DNS:${host}`,
        "DNS:localhost",
        `IP Address:${external.addressOf(host)}`,
        "IP Address:127.0.0.1",
      ];
      expect(names?.sort()).toEqual(expected.sort());
    },
  );

  it.each([
    ["etcd1", `${etcdPki}/client.crt`],
    ["cp1", "/etc/kubernetes/pki/apiserver-etcd-client.crt"],
  ])("%s: %s is only for clients", async (host, file) => {
    const text = await external.outputOf(
      host,
      `openssl x509 -in ${file} -noout -ext extendedKeyUsage`,
    );
    expect(text).toContain("TLS Web Client Authentication");
    expect(text).not.toContain("Server");
  });

  it("keys are readable only by their owners, and the CA's key is on no host", async () => {
    const keys = `find ${etcdPki} -name '*.key' -printf '%m %u\\n' | sort -u`;
    for (const host of etcdHosts) {
      // etcd uses the members' keys, root the client's.
      expect(await external.outputOf(host, keys)).toBe("600 etcd\n600 root");
    }
    // Only control planes with stacked etcd have it, because kubeadm issues certificates there.
    const search = "find / -xdev -path '*etcd*' -name ca.key";
    for (const host of [...etcdHosts, ...controlPlanes]) {
      expect(`${host}: ${await external.outputOf(host, search)}`).toBe(`${host}: `);
    }
  });
});

describe("API servers", () => {
  it.each(controlPlanes)("%s uses all members and runs no etcd", async (name) => {
    expect(await etcdServersOf(external, name)).toEqual(etcdHosts.map(urlOf));
    expect(await external.outputOf(name, "ps -o pid= -C etcd || true")).toBe("");
  });

  it("kubeadm's configuration lists the members", async () => {
    const config = await external.kubectl(
      "-n kube-system get configmap kubeadm-config -o jsonpath='{.data.ClusterConfiguration}'",
    );
    for (const host of etcdHosts) expect(config).toContain(urlOf(host));
    expect(config).toContain(`controlPlaneEndpoint: ${virtualIp}:6443`);
  });
});

describe("the load balancers", () => {
  it("hold the virtual IP on exactly one host", async () => {
    expect(await holders()).toHaveLength(1);
  });

  it("lead to API servers whose certificate contains the virtual IP", async () => {
    const names = await external.outputOf(
      "w1",
      `openssl s_client -connect ${virtualIp}:6443 </dev/null 2>/dev/null | openssl x509 -noout -ext subjectAltName`,
    );
    expect(names).toContain(`IP Address:${virtualIp}`);
  });

  it.each(balancers)("%s serves metrics for Prometheus", async (name) => {
    const page = await httpGet(name, 8405, "/metrics");
    for (const server of controlPlanes) {
      expect(page).toMatch(new RegExp(`haproxy_server_status\\{.*server="${server}".*"UP"\\} 1`));
    }
  });
});

/** A page from a host's loopback address, without curl, which the host may not have. */
function httpGet(host: string, port: number, path: string): Promise<string> {
  const request = `GET ${path} HTTP/1.0\\r\\n\\r\\n`;
  return external.outputOf(
    host,
    `exec 3<>/dev/tcp/127.0.0.1/${port}; printf '${request}' >&3; timeout 10 cat <&3`,
  );
}

describe("no acknowledged write is lost, and the API recovers quickly when", () => {
  const { off, on } = actions(external);

  it.each([
    ["etcd's leader", () => leader(external, "etcd1")],
    ["the load balancer with the virtual IP", holder],
  ])("%s is powered off", (name, choose) =>
    expectSurvival(
      external,
      fault(`${name} powered off`, () => choose(), off, on),
      () => healthy(),
    ),
  );
});

it("kubeadm-ha drift finds nothing after these outages", () => expectNoDrift(external, allHosts));

describe("pulumi destroy", () => {
  it("cleans all hosts and deletes etcd's data", async () => {
    // Positive control: before, the search finds something.
    expect(await leftovers(external, "etcd1", virtualIp)).toContain("/var/lib/etcd/member");
    expect(await leftovers(external, "lb1", virtualIp)).toMatch(/haproxy[^]*keepalived/);
    const run = await external.pulumiDestroy();
    console.log(`destroy with external etcd: ${run.seconds.toFixed(1)} s`);
    await expectClean(external, allHosts, virtualIp);
  });
});
