import { warningsIn } from "../../../components/programs/warnings";
import { PreflightHost } from "../../support/preflightHost";

let host: PreflightHost;
beforeEach(() => (host = new PreflightHost()));
afterEach(() => host.remove());

function printed(more) {
  const { code, stdout, stderr } = host.preflight(more);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  return stdout;
}

/** Gives the preflight's network a card with these addresses, and runs these further commands there. */
function withAddresses(addresses, commands = "") {
  const added = addresses.map((address) => `/usr/sbin/ip address add ${address} dev eth0`);
  host.stub(
    "ip",
    `if ! /usr/sbin/ip link show eth0 &>/dev/null; then
      /usr/sbin/ip link add eth0 up type veth peer name other
      /usr/sbin/ip link set other up
      ${added.join("\n")}
      ${commands}
    fi
    exec /usr/sbin/ip "$@"`,
  );
}

describe("the host's own firewall", () => {
  const reported = () => /^firewall (.*)$/m.exec(printed({}))?.[1];

  /** Lets `nft list ruleset` print a table whose chains have these lines. */
  function rules(chains, table = "ip filter") {
    const text = chains.map(
      (lines) => `\tchain x {\n${lines.map((line) => `\t\t${line}\n`).join("")}\t}\n`,
    );
    host.write("/ruleset", `table ${table} {\n${text.join("\n")}}\n`);
    host.stub("nft", "cat /ruleset");
  }
  const input = (policy) => `type filter hook input priority filter; policy ${policy};`;
  const forward = "type filter hook forward priority filter; policy drop;";

  it.each([
    ["ufw", "ufw", "echo 'Status: active'", "echo 'Status: inactive'"],
    ["firewalld", "firewall-cmd", "echo running", "echo 'not running' >&2; exit 252"],
  ])("is reported while %s is active", (kind, program, active, inactive) => {
    host.stub(program, active);
    expect(reported()).toBe(kind);
    host.stub(program, inactive);
    expect(reported()).toBeUndefined();
  });

  it.each([
    // As iptables writes it, in Oracle's images.
    [[input("accept"), "counter packets 0 bytes 0 reject with icmp type host-prohibited"]],
    [[input("accept"), "tcp dport 22 accept", "drop"]],
    [[input("drop"), "tcp dport 22 accept"]],
  ])("is reported on a new host if rules refuse all other packets: %j", (chain) => {
    rules([chain, [forward]]);
    expect(reported()).toBe("rules");
    host.mark("c1", "cp1", "control-plane");
    expect(reported()).toBeUndefined();
  });

  it("is not reported for rules about particular or forwarded packets", () => {
    rules([
      [input("accept"), "ip saddr 10.9.9.9 drop", "tcp dport 23 counter packets 0 bytes 0 reject"],
      [forward, "counter packets 0 bytes 0 reject"],
    ]);
    expect(reported()).toBeUndefined();
  });

  it("is reported for forwarded packets in a table where flannel adds no exceptions", () => {
    rules([[input("accept")], [forward]], "inet filter");
    expect(reported()).toBe("rules");
  });
});

describe("`ufw limit`", () => {
  const rule = (to, action, from = "Anywhere") =>
    `${to.padEnd(26)} ${action.padEnd(12)}${from.padEnd(26)}\n`;
  const limit = rule("22/tcp", "LIMIT IN");

  /** The preflight runs without the variable, as it does behind sudo. Only an ancestor has it. */
  function reported(rules) {
    host.write("/status", `Status: active\n\n${rule("To", "Action", "From")}${rules.join("")}`);
    host.stub("ufw", "cat /status");
    const run = host.run.bind(host);
    const login = [
      "env",
      "SSH_CONNECTION=10.1.1.5 40000 10.1.1.9 22",
      "bash",
      "-c",
      'env -u SSH_CONNECTION "$@"; exit',
      "-",
    ];
    jest
      .spyOn(host, "run")
      .mockImplementation((command, input) => run([...login, ...command], input));
    return /^ssh-limit (.*)$/m.exec(printed({}))?.[1];
  }

  it.each([
    [[limit]],
    [[rule("22/tcp (OpenSSH)", "LIMIT IN")]],
    [[rule("22", "LIMIT IN", "10.1.0.0/16")]],
    [[rule("22,2222/tcp on eth0", "LIMIT IN")]],
    [[rule("22/tcp", "ALLOW IN", "10.1.1.50"), rule("Anywhere on wg0", "ALLOW IN"), limit]],
    [[limit, rule("22/tcp", "ALLOW IN", "10.1.1.5")]],
  ])("is reported with the client and the port: %j", (rules) => {
    expect(reported(rules)).toBe("10.1.1.5 22");
  });

  it.each([
    [[rule("2222/tcp", "LIMIT IN"), rule("22/udp", "LIMIT IN"), rule("22/tcp", "LIMIT OUT")]],
    [[rule("22/tcp", "ALLOW IN", "10.1.1.5"), limit]],
    [[rule("Anywhere", "ALLOW IN", "10.1.1.5"), limit]],
  ])("is not reported if it spares this connection: %j", (rules) => {
    expect(reported(rules)).toBeUndefined();
  });
});

describe("a host with two networks", () => {
  const firewall = {
    ADDRESS: "10.0.0.1",
    FIREWALL_PEERS: "10.0.0.1 10.0.0.2 10.0.5.2",
  } as const;
  beforeEach(() =>
    withAddresses(["10.0.0.1/24", "10.9.0.1/24"], "/usr/sbin/ip route add default via 10.9.0.254"),
  );

  it("is refused if the other hosts' firewalls would drop its packets", () => {
    expect(host.findings(firewall)).toEqual([
      expect.stringMatching(/^sends to the host 10.0.5.2 from 10.9.0.1, .*trustedNetworks/),
    ]);
  });

  it.each(["10.9.0.0/16", "192.168.0.0/16 10.9.0.1"])(
    "passes with the trusted networks %s",
    (TRUSTED_NETWORKS) => {
      expect(warningsIn(printed({ ...firewall, TRUSTED_NETWORKS }))).toEqual([]);
    },
  );
});
