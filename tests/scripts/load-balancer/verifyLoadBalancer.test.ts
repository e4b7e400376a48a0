import { warningsIn } from "../../../components/programs/warnings";
import { loadBalancerCheck } from "../../../components/render/loadBalancer/loadBalancerCheck";
import type { StepParameters } from "../../../components/steps/steps";
import { around } from "../../support/nodeNetworks";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

describe("verify-load-balancer", () => {
  const verify = (more: Partial<StepParameters["verify-load-balancer"]> = {}): Outcome =>
    machine.step("verify-load-balancer", {
      HOST_NAME: "lb1",
      KIND: "haproxy",
      PORT: "8443",
      BACKEND: "kubernetes-backend",
      SERVERS: "cp1 127.0.0.21\ncp10 127.0.0.22\n",
      VIRTUAL_IP: "",
      VRRP_HOSTS: "lb1 192.0.2.11\nlb2 192.0.2.12\n",
      TAKEOVER_SECONDS: "1",
      ...more,
    });
  /** Lets HAProxy report these states. Its first line has the order of the fields. */
  const statistics = (states: Record<string, string>): void => {
    const servers = Object.entries(states).map(
      ([name, state]) => `kubernetes-backend,${name},0,${state},1\n`,
    );
    const text = `# pxname,svname,qcur,status,weight\nkubernetes-frontend,FRONTEND,0,OPEN,\n${servers.join("")}kubernetes-backend,BACKEND,0,UP,2\n`;
    machine.stub("socat", `cat <<'EOF'\n${text}EOF`);
  };
  /** Lets API servers of this cluster be ready at these addresses only. */
  const ready = (...places: string[]): void => {
    const known = places.map(
      (place) => `*"--cacert /var/lib/kubeadm-ha/pki/ca.crt --connect-to ::${place} "*`,
    );
    machine.stub(
      "curl",
      `case "$*" in ${known.join(" | ") || "''"}) ;; *) echo "curl: (7) refused" >&2; exit 7 ;; esac`,
    );
  };

  it("succeeds if HAProxy sees every API server up and one answers through it", () => {
    statistics({ cp1: "UP", cp10: "UP" });
    ready("127.0.0.1:8443");
    expect(verify()).toEqual(succeeded);
  });

  it.each([
    ["is down", { cp1: "DOWN", cp10: "UP" }, "    cp1 DOWN\n    cp10 UP\n"],
    ["is still starting", { cp1: "UP", cp10: "UP 1/2" }, "    cp10 UP 1/2\n"],
    ["is missing", { cp10: "UP" }, "    cp10 UP\n"],
    [
      "is used without a check",
      { cp1: "DOWN", cp1_unchecked: "no check" },
      ":\n    cp1 DOWN\n  fix",
    ],
  ])("reports the states if one %s", (_, states, lines) => {
    statistics(states);
    const { code, stderr } = verify();
    expect(code).toBe(1);
    expect(stderr).toContain(
      "lb1: verify-load-balancer: HAProxy does not see every API server up:\n",
    );
    expect(stderr).toContain(lines);
  });

  it("checks the API servers itself for nginx, which does not report their state", () => {
    ready("127.0.0.21:6443", "127.0.0.22:6443", "127.0.0.1:8443");
    expect(verify({ KIND: "nginx" })).toEqual(succeeded);
    ready("127.0.0.22:6443", "127.0.0.1:8443");
    const { code, stderr } = verify({ KIND: "nginx" });
    expect(code).toBe(1);
    expect(stderr).toContain("    cp1 curl: (7) refused\n    cp10 ready\n");
  });

  it.each(["haproxy", "nginx"] as const)(
    "%s: warns of an API server that does not answer at all",
    (KIND) => {
      statistics({ cp1: "UP", cp10: "DOWN" });
      ready("127.0.0.21:6443", "127.0.0.1:8443");
      // There is no route to this address.
      const SERVERS = "cp1 127.0.0.21\ncp10 192.0.2.22\n";
      const { code, stdout, stderr } = verify({ KIND, SERVERS });
      expect([code, stderr]).toEqual([0, ""]);
      expect(warningsIn(stdout)).toEqual([
        expect.stringMatching(
          /^lb1: verify-load-balancer: cp10 \(192\.0\.2\.22\) does not answer this load balancer at all\n {2}fix: /,
        ),
      ]);
    },
  );

  it.each([
    ["the load balancer's port", [], "through haproxy: curl: (7) refused"],
    ["the virtual IP", ["127.0.0.1:8443"], "at the virtual IP 192.0.2.9: curl: (7) refused"],
  ])("fails if no API server of this cluster answers at %s", (_, places, text) => {
    statistics({ cp1: "UP", cp10: "UP" });
    ready(...places);
    machine.stub("systemctl");
    const { code, stderr } = verify({ VIRTUAL_IP: "192.0.2.9" });
    expect(code).toBe(1);
    expect(stderr).toContain(`lb1: verify-load-balancer: no API server answers ${text}\n`);
  });

  describe("with the virtual IP, on a real network and with the ip of Ubuntu 22.04", () => {
    /** Runs the step beside two other machines, `peer` and `former`. @param holders those that have the virtual IP, too. */
    const beside = (...holders: string[]): Outcome => {
      const others = Object.entries({ peer: 12, former: 13 }).map(
        ([name, number]) => `
          touch /run/${name}; unshare --net=/run/${name} true
          ip link add ${name} type veth peer name card netns /run/${name}
          ip link set ${name} master eth0 up
          nsenter --net=/run/${name} sh -ec 'ip link set card up; ip address add 192.0.2.${number}/24 dev card
            ${holders.includes(name) ? "ip address add 192.0.2.9/32 dev card" : ""}'`,
      );
      const own = `ip link add eth0 type bridge; ip link set eth0 up
        for own in 192.0.2.11/24 192.0.2.9/32; do ip address add $own dev eth0; done`;
      around(machine, own + others.join(""));
      const VRRP_HOSTS = "lb1 192.0.2.11\nlb3 192.0.2.14\nlb2 192.0.2.12\n";
      return verify({ VIRTUAL_IP: "192.0.2.9", VRRP_HOSTS });
    };
    beforeEach(() => {
      statistics({ cp1: "UP", cp10: "UP" });
      ready("127.0.0.1:8443", "192.0.2.9:8443");
      machine.stub("systemctl");
      // The sandbox's `sleep` does not wait for an answer.
      machine.stub(
        "ip",
        `[[ " $* " != *" use "* ]] || exit 255
        /usr/sbin/ip "$@" || exit
        [[ $* != *probe* ]] || /usr/bin/sleep 0.5`,
      );
    });

    it("succeeds alone, although one peer is down and a machine that has left the stack has it", () => {
      expect(beside("former")).toEqual(succeeded);
    });

    it("fails if a peer has it, too", () => {
      const { code, stderr } = beside("peer", "former");
      expect(code).toBe(1);
      expect(stderr).toMatch(/and 192\.0\.2\.12 have the virtual IP .*\n.*allow IP protocol 112/);
    });

    it.each(["address show", "neighbour flush", "neighbour replace", "neighbour show"])(
      "fails as not checked if `ip %s` fails",
      (call) => {
        machine.extendStub("ip", `[[ $* != *"${call}"* ]] || { echo "ip: refused" >&2; exit 1; }`);
        const { code, stderr } = beside();
        expect(code).toBe(1);
        expect(stderr).toContain(
          "not checked: whether another load balancer has the virtual IP 192.0.2.9, too: ip: refused\n",
        );
      },
    );
  });

  it("starts keepalived if it is stopped, and refuses to share the virtual IP", () => {
    statistics({ cp1: "UP", cp10: "UP" });
    ready("127.0.0.1:8443", "192.0.2.9:8443");
    machine.listen("192.0.2.9", 8443);
    machine.stub("systemctl", "[[ $1 != is-active ]]");
    machine.stub("ip");
    expect(verify({ VIRTUAL_IP: "192.0.2.9" })).toEqual(succeeded);
    expect(machine.calls("systemctl").at(-1)).toBe("systemctl restart keepalived");
    machine.stub("ip", "echo '2: eth0    inet 192.0.2.9/32 scope global eth0'");
    const { code, stderr } = verify({ VIRTUAL_IP: "192.0.2.9" });
    expect(code).toBe(1);
    expect(stderr).toContain(
      "lb1: verify-load-balancer: this load balancer also took the virtual IP 192.0.2.9: ",
    );
    expect(machine.calls("systemctl").at(-1)).toBe("systemctl stop keepalived");
  });
});

describe.each([
  ["haproxy", { kind: "haproxy", metrics: { port: 8405 } }, "HTTP/1.0 200 OK\\r\\n\\r\\nok\\n"],
  ["nginx", { kind: "nginx" }, "ok\\n"],
] as const)("the check of %s", (_, balancer, good) => {
  /** Its exit status if the load balancer sends this answer. Default: nothing listens. */
  const check = (answer?: string, command = "/check"): number => {
    machine.write("/check", loadBalancerCheck(balancer), 0o755);
    const server = `use IO::Socket::INET; alarm 10;
      my $s = IO::Socket::INET->new(Listen => 5, LocalAddr => "127.0.0.1:8405", ReuseAddr => 1) or die;
      print "\\n"; close STDOUT;
      while (my $c = $s->accept) { syswrite $c, "${answer ?? ""}"; push @open, $c if "${answer ?? ""}" eq "" }`;
    const listen = `read -r < <(exec perl -e '${server}' </dev/null 2>/dev/null)`;
    return machine.run(["bash", "-c", `${answer === undefined ? "" : listen}\n${command}`], "")
      .code;
  };

  it("succeeds with the right answer, and fails with another one, none, or no connection", () => {
    expect(check(good)).toBe(0);
    expect(check()).toBe(1);
    expect(check("")).toBe(1);
    expect(check("HTTP/1.0 503 Service Unavailable\\r\\n\\r\\n")).toBe(1);
  });

  it("succeeds on an overloaded host, where a script needs longer to start than the load balancer may be silent", () => {
    machine.write("/slow-start", "/usr/bin/sleep 2.5");
    expect(check(good, "PATH=/usr/bin BASH_ENV=/slow-start /check")).toBe(0);
  });

  it("waits for a worker that is not done within two seconds, but wants the CPU", () => {
    const worker = `use IO::Socket::INET; alarm 20;
      my $s = IO::Socket::INET->new(Listen => 5, LocalAddr => "127.0.0.1:8405", ReuseAddr => 1) or die;
      open my $file, ">", "/run/${balancer.kind}.pid"; print $file getppid, "\\n"; close $file;
      print "\\n"; close STDOUT;
      my $c = $s->accept; my $end = time + 4; 1 while time < $end; syswrite $c, "${good}"; sleep 1`;
    const start = `read -r < <(exec perl -e '${worker}' </dev/null 2>/dev/null)`;
    expect(check(undefined, `${start}\n/check`)).toBe(0);
  });

  it("does not try again after the load balancer was silent", () => {
    expect(check("")).toBe(1);
    expect(machine.calls("sleep")).toEqual([]);
  });

  it("leaves the time limit to the caller of a single attempt", () => {
    expect(check(good, "/check once")).toBe(0);
    expect(check("", "/usr/bin/timeout 3 /check once")).toBe(124);
  });
});
