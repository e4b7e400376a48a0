// Faults after which a part of the API's path still half works, and the trial that plays them while a client writes.
import { readStack } from "../../../../lab/stack";
import { serverStates } from "../cluster/haproxy";
import { eventually } from "../eventually";
import { inNetworkOf } from "../hosts/hostSnapshot";
import { say } from "../life/stages";
import type { Suite } from "../suite/suite";
import { startWriter, type Writer } from "../writes/writer";
import { acknowledged, failuresAfter, gapIn } from "../writes/writes";

/** The hosts of a cluster with a virtual IP. A host may be in several lists. */
export interface Layout {
  readonly suite: Suite;
  readonly virtualIp: string;
  readonly controlPlanes: readonly string[];
  readonly etcdHosts: readonly string[];
  readonly balancers: readonly string[];
}

/** A part on the API's path. */
export interface Part {
  /** Chooses the host that has the part now. */
  host(): Promise<string>;
  /** The names of its processes, as a pattern. */
  readonly processes: string;
  /** What its peers send to it, and what it sends to them, as matches of nftables. */
  readonly incoming: string;
  readonly outgoing: string;
}

/** Begins a fault on a host, and returns what ends it. */
export type Injection = (host: string) => Promise<() => Promise<unknown>>;

/** Runs the trials of one cluster. */
export class HalfWorking {
  constructor(private readonly layout: Layout) {}

  readonly parts = {
    "etcd's leader": this.etcdMember(1),
    "an etcd follower": this.etcdMember(0),
    "an API server": {
      host: () => Promise.resolve(this.layout.controlPlanes[1]),
      processes: "kube-apiserver",
      incoming: "iif != lo tcp dport 6443",
      outgoing: "tcp dport 2379",
    },
    "the load balancer with the virtual IP": this.balancer(true),
    "the standby load balancer": this.balancer(false),
  } satisfies Record<string, Part>;

  private etcdMember(isLeader: 0 | 1): Part {
    const look = `curl -sm 5 127.0.0.1:2381/metrics | grep -x 'etcd_server_is_leader ${isLeader}'`;
    const host = async () => (await this.hostsWith(this.layout.etcdHosts, look))[0];
    return { host, processes: "etcd", incoming: "tcp dport 2380", outgoing: "tcp dport 2380" };
  }

  private balancer(isActive: boolean): Part {
    const host = async () => {
      const holders = await this.holders();
      return this.layout.balancers.find((name) => holders.includes(name) === isActive) ?? "";
    };
    const vrrp = "ip protocol 112";
    return { host, processes: "haproxy|nginx", incoming: vrrp, outgoing: vrrp };
  }

  /** The load balancers that have the virtual IP. */
  holders(): Promise<string[]> {
    const { balancers, virtualIp } = this.layout;
    return this.hostsWith(balancers, `ip -4 -oneline address show to ${virtualIp} | grep .`);
  }

  private async hostsWith(hosts: readonly string[], command: string): Promise<string[]> {
    const results = await Promise.all(hosts.map((host) => this.layout.suite.onHost(host, command)));
    return hosts.filter((_host, i) => results[i].code === 0);
  }

  /** The faults that every part gets. */
  faultsOf({ processes, incoming, outgoing }: Part) {
    return {
      freezes: this.shell(`pkill -STOP -x '${processes}'`, `pkill -CONT -x '${processes}'`),
      "is not reached by its peers": this.drop({ input: incoming }),
      "does not reach its peers": this.drop({ output: outgoing }),
      "loses its peers": this.drop({ input: incoming, output: outgoing }),
      "loses its address": this.addressLoss,
      "ends by SIGTERM": this.shell(`pkill -TERM -x '${processes}'`),
    } satisfies Record<string, Injection>;
  }

  shell(begin: string, end = "true"): Injection {
    return async (host) => {
      await this.layout.suite.outputOf(host, begin);
      return () => this.layout.suite.onHost(host, end);
    };
  }

  drop(matches: { input?: string; output?: string }): Injection {
    const chains = Object.entries(matches).map(
      ([hook, match]) => `chain ${hook} { type filter hook ${hook} priority 10; ${match} drop; };`,
    );
    return async (host) => {
      await inNetworkOf(this.layout.suite, host, `nft 'table ip fault { ${chains.join(" ")} }'`);
      return () => inNetworkOf(this.layout.suite, host, "nft delete table ip fault");
    };
  }

  /** The link stays up, as when a lease of DHCP ends. */
  readonly addressLoss: Injection = (host) => {
    const own = `ip -4 -oneline address show to ${this.layout.suite.addressOf(host)}`;
    return this.shell(
      `${own} | awk '{ print $4, "dev", $2 }' >/run/address; ip route save default >/run/routes; ip address delete $(</run/address)`,
      "ip address add $(</run/address); ip route restore </run/routes",
    )(host);
  };

  /**
   * The host's link loses this share of its packets in each direction. The receivers drop them, because a sender would notice its own
   * rule. The host's SSH is spared.
   */
  lossyLink(percent: number): Injection {
    return async (host) => {
      const { suite } = this.layout;
      const hosts = readStack(suite.lab).hosts.map(({ name }) => name);
      const mac = await suite.outputOf(host, "cat /sys/class/net/eth0/address");
      const table = `inet lossy-${host}`;
      for (const name of hosts) {
        const match = name === host ? 'iifname "eth0"' : `ether saddr ${mac.trim()}`;
        const rules = `tcp dport 22 accept; ${match} numgen random mod 100 < ${percent} drop;`;
        const chain = `chain loss { type filter hook prerouting priority -400; ${rules} };`;
        await inNetworkOf(suite, name, `nft 'table ${table} { ${chain} }'`);
      }
      return () =>
        Promise.all(hosts.map((name) => inNetworkOf(suite, name, `nft delete table ${table}`)));
    };
  }

  /** The host keeps its address, and reaches nobody. The filter of reverse paths, which most systems have on, then drops what it gets. */
  readonly routeLoss: Injection = this.shell(
    "sysctl -qw net.ipv4.conf.eth0.rp_filter=2; ip route save dev eth0 scope link >/run/link-routes; ip route save dev eth0 scope global >/run/routes; ip route flush dev eth0",
    "ip route restore </run/link-routes; ip route restore </run/routes",
  );

  /**
   * The interface with the host's address is deleted and created again, as ifdown and ifup do with a bridge. A lab host's eth0 is a veth,
   * so a bridge above it first takes its name and address. The bridge stays until the host restarts.
   */
  readonly interfaceRecreation: Injection = (host) =>
    this.shell(`set -e
      address=$(ip -4 -oneline address show to ${this.layout.suite.addressOf(host)} | awk '{ print $4 }')
      mac=$(</sys/class/net/eth0/address) mtu=$(</sys/class/net/eth0/mtu)
      routes=$(ip -4 route show dev eth0 | grep -w via || true)
      create() {
        ip link add eth0 address "$mac" mtu "$mtu" type bridge
        ip link set port master eth0 up; ip address add "$address" dev eth0; ip link set eth0 up
        while read -r route; do [[ -z $route ]] || ip route replace $route dev eth0; done <<<"$routes"
      }
      if [[ ! -d /sys/class/net/eth0/bridge ]]; then
        ip address flush eth0; ip link set eth0 down; ip link set eth0 name port; create
        systemctl restart keepalived; sleep 5
      fi
      ip link delete eth0; sleep 1; create`)(host);

  /** The lines `GUARD SERVER REASON` of all guards, by host. */
  async takenOut(): Promise<string[]> {
    const { suite, controlPlanes, balancers } = this.layout;
    const look = `LIBRARY=/usr/local/lib/kubeadm-ha; . $LIBRARY/scripts/shared/guards.sh; taken_out`;
    const hosts = [...new Set([...controlPlanes, ...balancers])];
    const printed = await Promise.all(hosts.map((host) => suite.outputOf(host, look)));
    return hosts.flatMap((host, i) => (printed[i] ? [`${host}: ${printed[i]}`] : []));
  }

  /** Waits until each API server is ready, is in use, and uses each of its etcd members. */
  healthy(): Promise<void> {
    const { suite, controlPlanes, etcdHosts, balancers } = this.layout;
    return eventually(240, async () => {
      const members = "curl -sfm 3 127.0.0.1:2381/health";
      expect(await this.hostsWith(etcdHosts, members)).toEqual(etcdHosts);
      const external = etcdHosts.filter((host) => !controlPlanes.includes(host));
      const checks = external.map(
        (host) => `(($(ss -Hnt state established dst ${suite.addressOf(host)}:2379 | wc -l) > 20))`,
      );
      checks.push("curl -sfkm 3 https://127.0.0.1:6443/readyz");
      expect(await this.hostsWith(controlPlanes, checks.join(" && "))).toEqual(controlPlanes);
      for (const balancer of await this.hostsWith(balancers, "systemctl is-active haproxy")) {
        const states = await serverStates(suite, balancer);
        expect(controlPlanes.filter((name) => states.get(name) !== "UP")).toEqual([]);
      }
      const serving = "/usr/local/lib/kubeadm-ha/check-load-balancer && pgrep -x keepalived";
      expect(await this.hostsWith(balancers, serving)).toEqual(balancers);
      const staysOut = "grep -qsv '^good' /run/kubeadm-ha-link/verdict";
      expect(await this.hostsWith(balancers, staysOut)).toEqual([]);
      expect(await this.holders()).toHaveLength(1);
      expect(await this.takenOut()).toEqual([]);
    });
  }

  /** Starts a client whose writes go to all API servers in turn. */
  startWriter(): Promise<Writer> {
    const { suite } = this.layout;
    const [worker] = readStack(suite.lab).hosts.filter(({ role }) => role === "worker");
    return startWriter(suite, { on: worker.name, hasNewConnections: true });
  }

  /** The process ids of the schedulers and the controller managers on all control plane nodes but one. */
  private async controllersBeside(host: string): Promise<string[]> {
    const { suite, controlPlanes } = this.layout;
    const others = controlPlanes.filter((name) => name !== host);
    const look = "pgrep -x 'kube-scheduler|kube-controller' || true";
    const printed = await Promise.all(others.map((name) => suite.outputOf(name, look)));
    return others.flatMap(
      (name, i) => printed[i].match(/\d+/g)?.map((id) => `${name} ${id}`) ?? [],
    );
  }

  /**
   * Plays a fault until five seconds of writes have succeeded, and prints its figures. No acknowledged write may be lost, and no
   * controller on another host may end.
   *
   * @param during runs while the fault lasts, when the writes work again.
   * @returns how many seconds after the fault the last write began that failed; 0 if none has failed.
   */
  async trial(
    name: string,
    part: Pick<Part, "host">,
    inject: Injection,
    during?: (host: string) => Promise<void>,
  ): Promise<number> {
    await this.healthy();
    const writer = await this.startWriter();
    const host = await part.host();
    const controllers = await this.controllersBeside(host);
    const began = Date.now();
    const end = await inject(host);
    let ended: number;
    try {
      // Some faults only show after the timers of etcd or keepalived.
      await writer.steady(Date.now() + 3000, 50);
      await during?.(host);
    } finally {
      ended = Date.now();
      await end();
    }
    await this.healthy();
    await writer.steady(Date.now(), 10);
    const { writes, lost } = await writer.stop();
    const failed = writes.filter((write) => !acknowledged(write) && write.start < ended);
    const seconds = Math.max(0, ...failed.map(({ start }) => (start - began) / 1000));
    const gap = gapIn(writes, { from: began, to: ended });
    const gapAtReturn = gapIn(writes, { from: ended });
    say(
      `${name} (${host}): all writes work again after ${seconds.toFixed(1)} s, ${failed.length} failed; gap ${gap.toFixed(1)} s, at the return ${gapAtReturn.toFixed(1)} s`,
    );
    if (seconds > 5) say(failuresAfter(began, writes));
    expect(lost).toEqual([]);
    expect(await this.controllersBeside(host)).toEqual(expect.arrayContaining(controllers));
    return seconds;
  }

  /** Registers a test for each fault of each of these parts. docs/reference/performance.md has the goal, and the figures. */
  eachFault(kind: string, names: readonly (keyof HalfWorking["parts"])[]): void {
    for (const name of names) {
      for (const [fault, inject] of Object.entries(this.faultsOf(this.parts[name]))) {
        const title = `with ${kind}, ${name} ${fault}`;
        it(title, async () => {
          expect(await this.trial(title, this.parts[name], inject)).toBeLessThan(15);
        });
      }
    }
  }
}
