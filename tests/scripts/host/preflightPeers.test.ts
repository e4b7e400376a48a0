import { PreflightHost } from "../../support/preflightHost";

let host: PreflightHost;
beforeEach(() => (host = new PreflightHost()));
afterEach(() => host.remove());

describe("the API's endpoint", () => {
  it("is reachable if something answers, or refuses the connection", () => {
    host.listen("127.0.0.2", 7443);
    expect(host.preflight({ REACH: "127.0.0.2 7443" }).code).toBe(0);
    expect(host.preflight({ REACH: "127.0.0.2 7444" }).code).toBe(0);
  });

  it("is unreachable without a route", () => {
    expect(host.findings({ REACH: "10.9.9.9 6443" })).toEqual([
      "does not reach the API's endpoint 10.9.9.9 port 6443: Network is unreachable; check the routes and firewalls between them",
    ]);
    expect(host.findings({ SUSPECTED: "peer 10.9.9.9 the API's endpoint\n" })).toEqual([
      "has no route to the API's endpoint, 10.9.9.9; add one",
    ]);
  });

  it("is unreachable if packets are dropped; the check has a time limit", () => {
    host.stub("timeout", '[[ $1 == 8 ]] && exit 124; exec /usr/bin/timeout "$@"');
    expect(host.findings({ REACH: "127.0.0.2 6443" })).toEqual([
      expect.stringContaining("no answer in 8 s"),
    ]);
  });

  it("is not checked on a prepared host", () => {
    host.mark("c1", "cp1", "control-plane");
    expect(host.preflight({ REACH: "10.9.9.9 6443" }).code).toBe(0);
  });
});

describe("the identities of a machine", () => {
  it("are printed, the confidential ones as digests", () => {
    const { stdout } = host.preflight();
    expect(stdout).toMatch(
      /^machine-id [0-9a-f]{32}\n(product_uuid [0-9a-f]{32}\n)?hostname vm1\n$/,
    );
    expect(stdout).not.toContain("0123456789abcdef");
    host.write("/etc/machine-id", "1123456789abcdef0123456789abcdef\n");
    expect(host.preflight().stdout).not.toBe(stdout);
  });

  it("are refused if another host has the same", () => {
    const same = host
      .preflight()
      .stdout.split("\n")
      .filter((line) => !line.startsWith("product_uuid"))
      .map((line) => `${line} cp9\n`)
      .join("");
    expect(host.findings({ SUSPECTED: same })).toEqual([
      "has the same machine-id as cp9, so one is a clone of the other; create a new one and reboot: rm /etc/machine-id /var/lib/dbus/machine-id; systemd-machine-id-setup",
      "has the same hostname as cp9; change it where it is wrong, for example here: hostnamectl set-hostname cp1",
    ]);
  });

  it("only get a warning on a member, which must keep them", () => {
    host.mark("c1", "cp1", "control-plane");
    const [id] = /^machine-id .*/m.exec(host.preflight().stdout) ?? [];
    const { code, stdout } = host.preflight({ SUSPECTED: `${id} w9\n` });
    expect(code).toBe(0);
    expect(stdout).toMatch(
      /^machine-id [^]*same machine-id as w9\tleave the cluster's members as they are/,
    );
  });

  it("are accepted if another host has different ones", () => {
    expect(host.preflight({ SUSPECTED: "hostname vm2 cp9\nmachine-id 00 cp9\n" }).code).toBe(0);
  });
});

describe("routes", () => {
  /** Lets `ip` list these routes; there is none to addresses that begin with 10.7. */
  const routes = (...listed: string[]): void =>
    host.stub(
      "ip",
      `case "$*" in
        "-4 route show table all") printf '%s\\n' ${listed.map((line) => `'${line}'`).join(" ")} ;;
        "-4 route get 10.7."*) exit 2 ;;
        "-4 route get "*) ;;
        *) exec /usr/sbin/ip "$@" ;;
      esac`,
    );
  const printed = (): string[] =>
    host
      .preflight()
      .stdout.split("\n")
      .filter((line) => line.includes("route"));

  it("are not printed if there is a default route", () => {
    routes("default via 10.0.0.1 dev lo", "10.0.0.0/24 dev lo proto kernel");
    expect(printed()).toEqual([]);
  });

  it("are printed without a default route, and always the unreachable networks", () => {
    routes(
      "unreachable default",
      "10.0.0.0/24 dev eth0",
      "10.1.2.3 via 10.0.0.1",
      "prohibit 10.9.9.9",
    );
    expect(printed()).toEqual([
      "no-route default",
      "no-route 10.9.9.9",
      "route 10.0.0.0/24",
      "route 10.1.2.3",
    ]);
    routes("blackhole 10.9.0.0/16", "default proto static", "\tnexthop via 10.0.0.1 dev eth0");
    expect(printed()).toEqual(["no-route 10.9.0.0/16"]);
  });

  it("are not printed on a member, which also has those to pods", () => {
    routes("10.0.0.0/24 dev eth0", "10.244.1.0/24 via 10.244.1.0 dev flannel.1");
    host.mark("c1", "cp1", "control-plane");
    expect(printed()).toEqual([]);
  });

  it("to suspected peers are checked", () => {
    routes("10.0.0.0/24 dev eth0");
    expect(host.preflight({ SUSPECTED: "peer 10.0.0.12 cp2\n" }).code).toBe(0);
    expect(host.findings({ SUSPECTED: "peer 10.0.0.12 cp2\npeer 10.7.0.1 w1\n" })).toEqual([
      "has no route to w1, 10.7.0.1; add one",
    ]);
  });
});
