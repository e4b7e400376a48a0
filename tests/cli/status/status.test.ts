import { inHours, ObservedCluster } from "../../support/observedCluster";
import { hosts, stackFile } from "../../support/stackFile";

/** One HAProxy, three control planes with stacked etcd, two workers. */
const stacked = (more = {}): ObservedCluster => new ObservedCluster(stackFile({}, more));
const external = (): ObservedCluster =>
  new ObservedCluster(
    stackFile({ balancers: 2, virtualIp: true, controlPlanes: 2, etcd: 3, workers: 12 }),
  );

describe("the picture", () => {
  it("of a healthy cluster has a line for each layer", () => {
    const cluster = external();
    expect(cluster.status().state).toBe("healthy");
    expect(cluster.picture("1.37.4")).toBe(`\
prod is healthy  https://192.168.1.9:6443

  load balancers  lb1 (virtual IP), lb2: up
  control planes  cp1, cp2: ready, 1.37.2
  etcd            etcd1 (leader), etcd2, etcd3: 84 MiB of 2.0 GiB, 3.7.3
  workers         12 of 12 Ready, 1.37.2
  backup          6 h ago
  certificates    valid for 301 d
  upgrade         Kubernetes 1.37.4 is available
`);
  });

  it("of a degraded cluster shows what is wrong, and where to read about it", () => {
    const cluster = stacked().change("cp3", { apiServerReady: false, etcd: undefined });
    expect(cluster.notReady("w2").picture()).toBe(`\
prod is degraded  https://192.168.1.11:6443

  load balancers  lb1: up
  control planes  cp1, cp2: ready, 1.37.2
                  cp3: not ready
  etcd            cp1 (leader), cp2: 84 MiB of 2.0 GiB, 3.7.3
                  cp3: down
  workers         1 of 2 Ready, 1.37.2
                  w2: not Ready
  no spare        the API fails without lb1
  backup          6 h ago
  certificates    valid for 301 d

  EtcdMemberDown  the etcd member on cp3 does not answer; if one more etcd member fails, all writes stop
    fix: correct the member's way to the others, for the ports 2379 and 2380, or else repair its host
    docs/runbooks.md#etcdmemberdown
  NodeNotReady  not Ready: w2
    fix: start the machine if it is off, and otherwise run \`kubeadm-ha repair HOST\` for that host
    docs/runbooks.md#nodenotready
`);
  });

  it("without a majority of etcd shows that the API is unavailable, and why", () => {
    const cluster = stacked().withoutApi().silence("cp3");
    cluster.change("cp1", { apiServerReady: false }).changeEtcd("cp1", { role: "leaderless" });
    cluster.change("cp2", { apiServerReady: false, etcd: undefined });
    expect(cluster.status().state).toBe("unavailable");
    expect(cluster.picture()).toBe(`\
prod is unavailable  https://192.168.1.11:6443

  load balancers  lb1: up
  control planes  cp1, cp2: not ready
                  cp3: unknown
  etcd            cp1: running without a leader
                  cp2: down
                  cp3: unknown
  workers         w1, w2: unknown
  no spare        the API fails without lb1
  backup          6 h ago
  certificates    valid for 301 d

  ApiUnavailable  the Kubernetes API does not answer at https://192.168.1.11:6443
    fix: solve the other problems; if there are none, check the endpoint's DNS record and its load balancer
    docs/runbooks.md#apiunavailable
  HostUnreachable  cp3: cannot connect by SSH: no answer within 2 s
    fix: start the host, or correct its network; if it is lost, run \`kubeadm-ha replace HOST\`
    docs/runbooks.md#hostunreachable
  EtcdNoMajority  etcd has no leader: 1 of 3 members run
    fix: bring the members back; if too many of the stack's are lost, run \`kubeadm-ha restore\`
    docs/runbooks.md#etcdnomajority
`);
  });

  it("shows hosts in maintenance, which are no problem", () => {
    const [first, second, ...others] = hosts("cp", 3, 20);
    const [worker, ...workers] = hosts("w", 2, 100);
    const cluster = stacked({
      controlPlanes: [first, { ...second, maintenance: true }, ...others],
      workers: [{ ...worker, maintenance: true }, ...workers],
    });
    expect(cluster.notReady("cp2", "w1").problems()).toEqual([]);
    expect(cluster.picture()).toContain(`\
  control planes  cp1, cp3: ready, 1.37.2
                  cp2: in maintenance
  etcd            cp1 (leader), cp3: 84 MiB of 2.0 GiB, 3.7.3
                  cp2: in maintenance
  workers         1 of 2 Ready, 1.37.2
                  w1: in maintenance
`);
  });

  it("does not call an expired certificate valid", () => {
    const cluster = stacked().change("cp1", { certificatesExpire: inHours(-1) });
    expect(cluster.picture()).toMatch(/^ {2}certificates {4}expired$/m);
  });

  it("names ten hosts at most", () => {
    const names = hosts("w", 12, 100).map(({ name }) => name);
    expect(
      external()
        .notReady(...names)
        .problems(),
    ).toEqual(["NodeNotReady: not Ready: w1, w2, w3, w4, w5, w6, w7, w8, w9, w10 and 2 more"]);
  });
});

const last = "; if one more etcd member fails, all writes stop";

describe("a problem is reported once, by its cause", () => {
  it.each<[string, ObservedCluster, string[]]>([
    [
      "a control plane that is off",
      stacked()
        .silence("cp2")
        .changeLoadBalancer("lb1", { down: ["cp2"] })
        .notReady("cp2"),
      [`HostUnreachable: cp2: cannot connect by SSH: no answer within 2 s${last}`],
    ],
    [
      "all control planes that cannot be reached",
      stacked().silence("cp1", "cp2", "cp3"),
      [
        "ApiUnavailable: no control plane can be asked whether the Kubernetes API answers at https://192.168.1.11:6443",
        ...["cp1", "cp2", "cp3"].map(
          (name) => `HostUnreachable: ${name}: cannot connect by SSH: no answer within 2 s`,
        ),
      ],
    ],
    [
      "HAProxy",
      external().changeLoadBalancer("lb2", { answers: false }),
      ["LoadBalancerDown: haproxy does not answer on lb2"],
    ],
    [
      "keepalived",
      external().changeLoadBalancer("lb2", { keepalived: false }),
      ["LoadBalancerDown: keepalived does not run on lb2, which cannot take over the virtual IP"],
    ],
    [
      "a virtual IP that nobody has",
      external().withoutApi().changeLoadBalancer("lb1", { virtualIp: false }),
      [
        "ApiUnavailable: the Kubernetes API does not answer at https://192.168.1.9:6443",
        "VirtualIpMissing: no load balancer has the virtual IP 192.168.1.9",
      ],
    ],
    [
      "a holder that cannot be asked, while the API does not answer",
      external().withoutApi().silence("lb1"),
      [
        "ApiUnavailable: the Kubernetes API does not answer at https://192.168.1.9:6443",
        "HostUnreachable: lb1: cannot connect by SSH: no answer within 2 s",
      ],
    ],
    [
      "a virtual IP that answers, although no load balancer has it",
      external().changeLoadBalancer("lb1", { virtualIp: false }),
      [
        "VirtualIpMissing: the API answers at the virtual IP 192.168.1.9, but no load balancer of the stack file has that address\n" +
          "  fix: unless the address keeps moving, another machine has it: find that with `arping 192.168.1.9` on a host, and switch it off",
      ],
    ],
    [
      "a standby whose keepalived has no socket",
      external().changeLoadBalancer("lb2", { noSocket: true }),
      [
        "LoadBalancerDown: keepalived has no socket for VRRP on lb2, which cannot take over the virtual IP\n" +
          "  fix: run `kubeadm-ha ssh lb2 sudo systemctl reload keepalived`",
      ],
    ],
    [
      "a load balancer that may have the virtual IP, but cannot be asked",
      external().silence("lb1"),
      ["HostUnreachable: lb1: cannot connect by SSH: no answer within 2 s"],
    ],
    [
      "a virtual IP that two have",
      external().changeLoadBalancer("lb2", { virtualIp: true }),
      ["VirtualIpDuplicate: several load balancers have the virtual IP: lb1, lb2"],
    ],
    [
      "a firewall between a load balancer and an API server",
      external().changeLoadBalancer("lb2", { down: ["cp1"] }),
      ["LoadBalancerServerDown: lb2 does not reach the API server of cp1, which is ready"],
    ],
    [
      "an API server",
      external()
        .change("cp1", { apiServerReady: false })
        .changeLoadBalancer("lb1", { down: ["cp1"] })
        .notReady("cp1"),
      ["ApiServerDown: the API server on cp1 is not ready"],
    ],
    [
      "an etcd member that is cut off",
      external().changeEtcd("etcd3", { role: "leaderless" }),
      [`EtcdMemberDown: the etcd member on etcd3 does not reach the other members${last}`],
    ],
    [
      "an etcd member whose join was interrupted",
      external().changeEtcd("etcd3", { role: "learner" }),
      [`EtcdMemberDown: the etcd member on etcd3 is a learner, which has no vote${last}`],
    ],
    [
      "etcd that is almost full",
      stacked().changeEtcd("cp2", { bytes: 1.8 * 2 ** 30 }),
      ["EtcdSpaceLow: etcd uses 90 % of its quota, at which it refuses all writes"],
    ],
    [
      "etcd that is full",
      stacked().changeEtcd("cp2", { errors: ["memberID:1 alarm:NOSPACE "] }),
      ["EtcdSpaceLow: etcd refuses all writes, because it has reached its quota (alarm NOSPACE)"],
    ],
    [
      "certificates",
      stacked()
        .change("cp1", { certificatesExpire: inHours(20 * 24) })
        .change("cp2", { certificatesExpire: inHours(12 * 24) }),
      ["CertificateExpiresSoon: certificates on cp1, cp2 expire in 12 d"],
    ],
    [
      "a CA in its last year",
      stacked()
        .change("cp1", { authority: { noticeBegins: inHours(1), expires: inHours(365 * 24 + 1) } })
        .change("cp2", { authority: { noticeBegins: inHours(-24), expires: inHours(364 * 24) } }),
      [expect.stringMatching(/^CertificateExpiresSoon: a CA on cp2 expires in 364 d/) as string],
    ],
    [
      "an expired certificate",
      stacked().change("cp1", { certificatesExpire: inHours(-1) }),
      ["CertificateExpiresSoon: certificates on cp1 have expired"],
    ],
  ])("%s", (_, cluster, problems) => {
    expect(cluster.problems()).toEqual(problems);
  });

  it("certificates that are only valid for a short time", () => {
    const certificates = { validityHours: 240, earlyRenewalHours: 120 };
    const cluster = stacked({ kubernetes: { version: "1.37.2", certificates } });
    expect(cluster.change("cp1", { certificatesExpire: inHours(90) }).problems()).toEqual([]);
    expect(cluster.change("cp1", { certificatesExpire: inHours(72) }).problems()).toEqual([
      "CertificateExpiresSoon: certificates on cp1 expire in 3 d",
    ]);
  });

  it("backups, unless they are disabled: one on any host is enough", () => {
    const newest = (cluster: ObservedCluster, ...times: (number | null)[]): string[] => {
      times.forEach((newestBackup, i) => cluster.change(`cp${i + 1}`, { newestBackup }));
      return cluster.problems();
    };
    const tooOld = "BackupTooOld: the newest backup of etcd is 19 h old";
    expect(newest(stacked(), inHours(-30), inHours(-17), null)).toEqual([]);
    expect(newest(stacked(), inHours(-30), inHours(-19), null)).toEqual([tooOld]);
    expect(newest(stacked(), null, null, null)).toEqual(["BackupTooOld: etcd has no backup"]);
    expect(newest(stacked({ backup: { enabled: false } }), null, null, null)).toEqual([]);
  });
});
