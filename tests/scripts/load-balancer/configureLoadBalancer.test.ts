import {
  haproxyConfig,
  haproxyTrustedCaFile,
} from "../../../components/render/loadBalancer/haproxy";
import { nginxConfig } from "../../../components/render/loadBalancer/nginx";
import type { StepParameters } from "../../../components/steps/steps";
import { issue, openssl } from "../../support/companyPki";
import { controlPlaneKeys } from "../../support/controlPlaneKeys";
import { caCertificate } from "../../support/files";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
const haproxy = "/etc/haproxy/haproxy.cfg";
const nginx = "/etc/nginx/nginx.conf";
const keepalived = "/etc/keepalived/keepalived.conf";
const ours = (more = ""): string => `# Written by kubeadm-ha; …\n${more}`;
const vrrp = (...peers: string[]): string =>
  ours(`interface @INTERFACE@\nunicast_peer {\n  # lb2\n  ${peers.join("\n  ")}\n}\n`) +
  "virtual_ipaddress {\n  192.0.2.9/32 dev @INTERFACE@\n}\n";
const configure = (more: Partial<StepParameters["configure-load-balancer"]> = {}): Outcome =>
  machine.step("configure-load-balancer", {
    HOST_NAME: "lb1",
    ADDRESS: "192.0.2.11",
    KIND: "haproxy",
    PORT: "6443",
    CA_CERTIFICATE: "the CA\n",
    BALANCER_CONFIG: ours(),
    BALANCER_CHECK: "#!/bin/bash\n",
    VIRTUAL_IP: "",
    VRRP_HOSTS: "",
    TAKEOVER_SECONDS: "",
    KEEPALIVED_CONFIG: "",
    ...more,
  });
const configureWithIp = (...peers: string[]): Outcome =>
  configure({
    VIRTUAL_IP: "192.0.2.9",
    VRRP_HOSTS: ["192.0.2.11", ...peers].map((address, i) => `lb${i + 1} ${address}\n`).join(""),
    TAKEOVER_SECONDS: "1",
    KEEPALIVED_CONFIG: vrrp(...peers),
  });

/** The calls of systemctl that change a service. */
const services = (): string[] =>
  machine.calls("systemctl").filter((call) => !/ is-(active|enabled) |daemon-reload/.test(call));

beforeEach(() => {
  machine = new Sandbox();
  const check = "! grep -q wrong \"${@: -1}\" || { echo 'unknown keyword' >&2; exit 1; }";
  for (const program of ["haproxy", "nginx"]) machine.stub(program, check);
  machine.stub("keepalived", `{ ${check}; } && kill $$`);
  machine.stub("nft");
  machine.write("/etc/passwd", `${machine.read("/etc/passwd") ?? ""}nobody:x:0:0::/:/bin/false\n`);
  machine.stub(
    "systemctl",
    `case $1 in
      is-active | is-enabled) [[ -e /tmp/active-$3 ]] ;;
      restart) touch /tmp/active-$2 ;;
      reload) [[ ! -e /tmp/reload-fails ]] ;;
      stop) rm -f /tmp/active-$2 ;;
      disable) [[ $2 != --now ]] || rm -f /tmp/active-$3 ;;
    esac`,
  );
  machine.stub(
    "ip",
    `case "$*" in
      *address*" to 192.0.2.9") cat /tmp/taken ;;
      *address*) echo "2: eth0    inet 192.0.2.11/24 brd 192.0.2.255 scope global eth0" ;;
      *neighbour*" to $(</tmp/held) "*) echo "$4 lladdr 02:00:00:00:00:02 REACHABLE" ;;
      *neighbour*" to 192.0.2.12 "*) echo "$4 lladdr 02:00:00:00:00:02 STALE" ;;
    esac`,
  );
  machine.write("/tmp/held", "");
  machine.write("/tmp/taken", "");
  machine.listen("127.0.0.1", 6443);
  machine.listen("192.0.2.9", 6443);
});
afterEach(() => machine.remove());

it("starts the load balancer with its configuration, and keeps the package's", () => {
  machine.write(haproxy, "# the package's\n");
  expect(configure()).toEqual(succeeded);
  expect(machine.read(haproxy)).toBe(ours());
  expect(machine.read(`${haproxy}.before-kubeadm-ha`)).toBe("# the package's\n");
  expect(machine.read("/var/lib/kubeadm-ha/pki/ca.crt")).toBe("the CA\n");
  expect(machine.mode("/.usr-local/lib/kubeadm-ha/check-load-balancer")).toBe("755");
  expect(services()).toEqual(["systemctl enable haproxy", "systemctl restart haproxy"]);
  expect(machine.read("/etc/systemd/system/haproxy.service.d/kubeadm-ha.conf")).toMatch(
    /^Restart=always$[^]*^CPUWeight=500$/m,
  );
  expect(machine.calls().some((call) => call.includes("keepalived"))).toBe(false);
});

it("refuses a forwarded port that another program has, but not its own", () => {
  const configureBeside = (program: string): Outcome => {
    machine.stub(
      "ss",
      `[[ $* != *:443 ]] || echo 'LISTEN *:443 users:(("${program}",pid=7,fd=3))'`,
    );
    return configure({
      FORWARDED_PORTS: "http 80 w1\nhttps 443 w1",
      BALANCER_CONFIG: ours("new\n"),
    });
  };
  configure();
  for (const program of ["apache2", "nginx"])
    expect(configureBeside(program).stderr).toContain(`${program} already listens on port 443`);
  expect(machine.read(haproxy)).toBe(ours());
  expect(configureBeside("haproxy")).toEqual(succeeded);
});

it("marks a copy of an intermediate CA as trusted if the configuration names it", () => {
  const { certificate } = issue("/CN=cluster", { by: issue("/CN=root") });
  const BALANCER_CONFIG = ours(`ca-file ${haproxyTrustedCaFile}\n`);
  expect(configure({ CA_CERTIFICATE: certificate, BALANCER_CONFIG })).toEqual(succeeded);
  expect(openssl("x509 -noout -text", machine.read(haproxyTrustedCaFile))).toMatch(
    /Trusted Uses:\s+TLS Web Server Authentication/,
  );
  // A control plane on the same host gives this file to kubeadm.
  expect(machine.read("/var/lib/kubeadm-ha/pki/ca.crt")).toBe(certificate);
});

it("reloads a running load balancer, which keeps its connections", () => {
  configure();
  machine.forget();
  expect(configure({ BALANCER_CONFIG: ours("server cp2\n") })).toEqual(succeeded);
  expect(services()).toEqual(["systemctl reload haproxy"]);
  machine.forget();
  expect(configure({ BALANCER_CONFIG: ours("server cp2\n"), CA_CERTIFICATE: "new" })).toEqual(
    succeeded,
  );
  expect(services()).toEqual(["systemctl reload haproxy"]);
});

it("reloads HAProxy for a CA that the control plane on its host has got first", () => {
  configure();
  const certificate = caCertificate();
  expect(machine.step("certificates-control-plane", controlPlaneKeys(certificate))).toEqual(
    succeeded,
  );
  machine.forget();
  expect(configure({ CA_CERTIFICATE: certificate })).toEqual(succeeded);
  expect(services()).toEqual(["systemctl reload haproxy"]);
});

it.each(["haproxy", "nginx"] as const)("does not reload %s without a change", (KIND) => {
  configure({ KIND });
  machine.forget();
  machine.run(["touch", "-d", "2020-01-01", haproxy, nginx], "");
  expect(configure({ KIND })).toEqual(succeeded);
  expect(services()).toEqual([]);
  const file = KIND === "haproxy" ? haproxy : nginx;
  expect(machine.run(["stat", "-c", "%y", file], "").stdout).toMatch(/^2020-01-01/);
  expect(machine.has(`${file}.new`)).toBe(false);
});

it("reloads a configuration that an interrupted run has written", () => {
  configure();
  machine.forget();
  // The run ends before the reload.
  machine.write("/tmp/reload-fails", "");
  expect(configure({ BALANCER_CONFIG: ours("server cp2\n") }).code).toBe(1);
  expect(machine.read(haproxy)).toBe(ours("server cp2\n"));
  machine.forget();
  machine.run(["rm", "/tmp/reload-fails"], "");
  expect(configure({ BALANCER_CONFIG: ours("server cp2\n") })).toEqual(succeeded);
  expect(services()).toEqual(["systemctl reload haproxy"]);
});

it.each(["haproxy", "nginx"] as const)(
  "keeps the current configuration if %s rejects the new one",
  (KIND) => {
    const file = KIND === "haproxy" ? haproxy : nginx;
    configure({ KIND });
    machine.forget();
    const { code, stderr } = configure({ KIND, BALANCER_CONFIG: ours("wrong\n") });
    expect(code).toBe(1);
    expect(stderr).toContain("    unknown keyword\n");
    expect(machine.read(file)).toBe(ours());
    expect(services()).toEqual([]);
  },
);

it("stops the other kind right before this one starts", () => {
  configure();
  machine.forget();
  expect(configure({ KIND: "nginx" })).toEqual(succeeded);
  expect(services()).toEqual([
    "systemctl enable nginx",
    "systemctl disable haproxy",
    "systemctl kill --kill-who=main --signal=TERM haproxy",
    "systemctl stop haproxy",
    "systemctl restart nginx",
  ]);
});

it("logs the change of kind once", () => {
  const log = "/var/log/kubeadm-ha/configure-load-balancer.log";
  configure();
  configure({ KIND: "nginx" });
  expect(machine.read(log)).toContain("nginx replaces haproxy");
  configure({ KIND: "nginx" });
  expect(machine.read(log)).not.toContain("replaces");
});

it("does not stop a program of the other kind that kubeadm-ha did not configure", () => {
  machine.write(nginx, "# the user's own\n");
  expect(configure()).toEqual(succeeded);
  expect(machine.calls().some((call) => call.includes("nginx"))).toBe(false);
});

it.each([
  ["nothing listens afterwards", { PORT: "7443" }, "port 7443"],
  ["it does not answer", { BALANCER_CHECK: "#!/bin/bash\nexit 1\n" }, "port 6443"],
])("fails if %s", (_, more, text) => {
  const { code, stderr } = configure(more);
  expect(code).toBe(1);
  expect(stderr).toContain(`lb1: configure-load-balancer: haproxy does not answer on ${text}\n`);
});

describe.each(["haproxy", "nginx"] as const)("%s, when control planes leave,", (KIND) => {
  const file = KIND === "haproxy" ? haproxy : nginx;
  const settings = {
    port: 6443,
    check: { intervalMs: 1000, fall: 3, rise: 2 },
    metrics: { address: "127.0.0.1", port: 8405 },
  };
  const configOf = (numbers: number[], kind = KIND): string => {
    const backends = numbers.map((i) => ({ name: `cp${i}`, address: `192.0.2.2${i}` }));
    return kind === "haproxy"
      ? haproxyConfig(settings, backends, { etcdTopology: "external" })
      : nginxConfig(settings, backends);
  };
  const areReady = (pattern: string): void =>
    machine.stub("curl", `[[ $* == *::192.0.2.2${pattern}:6443* ]]`);
  beforeEach(() => {
    configure({ KIND, BALANCER_CONFIG: configOf([1, 2]) });
    machine.forget();
  });

  it.each(["haproxy", "nginx"] as const)("keeps its last working backend; new: %s", (next) => {
    areReady("2");
    const { code, stderr } = configure({ KIND: next, BALANCER_CONFIG: configOf([1, 3], next) });
    expect(code).toBe(1);
    expect(stderr).toContain("the only API servers that work are those of cp2, which this run");
    expect(machine.read(file)).toBe(configOf([1, 2]));
    expect(services()).toEqual([]);
  });

  it.each([
    ["one that stays works", "[12]"],
    ["none works, as before a restore", "9"],
  ])("drops a backend if %s", (_, ready) => {
    areReady(ready);
    expect(configure({ KIND, BALANCER_CONFIG: configOf([1, 3]) })).toEqual(succeeded);
    expect(machine.read(file)).toBe(configOf([1, 3]));
  });
});

describe("with a virtual IP", () => {
  it("starts keepalived on the interface of the host's address, after the load balancer", () => {
    expect(configureWithIp("192.0.2.12")).toEqual(succeeded);
    expect(machine.read(keepalived)).toBe(vrrp("192.0.2.12").replaceAll("@INTERFACE@", "eth0"));
    expect(services().slice(2)).toEqual([
      "systemctl enable keepalived",
      "systemctl restart keepalived",
    ]);
  });

  it("lets keepalived wait for the host's address, without which it would stay in FAULT", () => {
    configureWithIp("192.0.2.12");
    const unit = machine.read("/etc/systemd/system/keepalived.service.d/kubeadm-ha.conf") ?? "";
    const [, wait = ""] = /^ExecStartPre=(\/bin\/sh .*)$/m.exec(unit) ?? [];
    machine.delete("/stubs/ip");
    machine.stub("sleep", "ip link set lo up; ip address add 192.0.2.11/24 dev lo");
    expect(machine.run(["bash", "-c", wait], "")).toEqual(succeeded);
    expect(machine.calls("sleep")).toHaveLength(1);
  });

  it.each([
    ["its peers", ["192.0.2.12", "192.0.2.13"], "192.0.2.12,192.0.2.13"],
    ["nobody without peers", [], "127.0.0.1"],
  ])("accepts VRRP packets from %s", (_, peers, set) => {
    configureWithIp(...peers);
    const filter = machine.read("/etc/keepalived/kubeadm-ha.nft");
    expect(filter).toContain(`ip protocol 112 ip saddr != { ${set} } drop`);
    expect(machine.calls("nft")).toEqual(["nft -f /etc/keepalived/kubeadm-ha.nft"]);
  });

  it("reloads keepalived only after a change, such as another peer", () => {
    configureWithIp("192.0.2.12");
    machine.forget();
    configureWithIp("192.0.2.12");
    expect(services()).toEqual([]);
    machine.forget();
    configureWithIp("192.0.2.12", "192.0.2.13");
    expect(services()).toEqual(["systemctl reload keepalived"]);
  });

  it("reports why keepalived rejects its configuration", () => {
    const { code, stderr } = configureWithIp("wrong");
    expect(code).toBe(1);
    expect(stderr).toContain("keepalived rejects its configuration:\n    unknown keyword\n");
    expect(machine.has(keepalived)).toBe(false);
  });

  it("refuses an address that another machine has, unless that is a load balancer, or the address is not new", () => {
    machine.write("/tmp/held", "192.0.2.9");
    const { code, stderr } = configureWithIp("192.0.2.13");
    expect(code).toBe(1);
    expect(stderr).toContain(
      "loadBalancer.virtualIp 192.0.2.9 is in use: a machine with the MAC address 02:00:00:00:00:02",
    );
    expect(configureWithIp("192.0.2.12")).toEqual(succeeded);
    expect(configureWithIp("192.0.2.13")).toEqual(succeeded);
  });

  it("keeps a peer whose entry has another address while its previous machine runs", () => {
    expect(configureWithIp("192.0.2.12")).toEqual(succeeded);
    machine.stub("curl", '[[ $* == *"::192.0.2.12:6443 "* && ! -e /tmp/off ]]');
    expect(configureWithIp("192.0.2.13").stderr).toContain(
      "the previous machine of lb2 still runs at 192.0.2.12",
    );
    expect(machine.read(keepalived)).toContain("192.0.2.12");
    machine.write("/tmp/off", "");
    expect(configureWithIp("192.0.2.13")).toEqual(succeeded);
  });

  it("does not share it with a load balancer that does not know this one yet", () => {
    machine.write("/tmp/taken", "inet 192.0.2.9/32 scope global eth0\n");
    expect(configureWithIp("192.0.2.12")).toEqual(succeeded);
    expect(services().at(-1)).toBe("systemctl stop keepalived");
    machine.write("/tmp/taken", "");
    machine.forget();
    expect(configureWithIp("192.0.2.12")).toEqual(succeeded);
    expect(services().at(-1)).toBe("systemctl restart keepalived");
    // Later it may have it.
    machine.write("/tmp/taken", "inet 192.0.2.9/32 scope global eth0\n");
    machine.forget();
    expect(configureWithIp("192.0.2.12")).toEqual(succeeded);
    expect(services()).toEqual([]);
  });

  it("removes a virtual IP that the stack file no longer has", () => {
    configureWithIp("192.0.2.12");
    machine.forget();
    expect(configure()).toEqual(succeeded);
    expect(services()).toEqual(["systemctl disable --now keepalived"]);
    expect(machine.list("/etc/keepalived")).toEqual([]);
    // With it, keepalived would not start without our rules.
    expect(machine.list("/etc/systemd/system/keepalived.service.d")).toEqual([]);
  });
});

describe("on a control plane that has joined", () => {
  beforeEach(() => machine.write("/var/lib/kubeadm-ha/joined", "c1\n"));

  it.each(["haproxy", "keepalived"])("the user's %s is not replaced", (service) => {
    machine.write(`/tmp/active-${service}`, "");
    expect(configureWithIp("192.0.2.12").stderr).toContain(
      `runs a ${service} that is not kubeadm-ha's`,
    );
    expect([machine.has(haproxy), services()]).toEqual([false, []]);
  });

  it("a port that another program has is refused", () => {
    machine.listen("192.0.2.11", 6443);
    expect(configure().stderr).toContain("another program listens on port 6443");
  });
});

it("does not wait for a new virtual IP, which the host with the former one may get later", () => {
  expect(configureWithIp("192.0.2.12")).toEqual(succeeded);
  const KEEPALIVED_CONFIG = vrrp("192.0.2.12").replace("2.9/", "2.8/");
  const other = { VIRTUAL_IP: "192.0.2.8", VRRP_HOSTS: "lb1 192.0.2.11\n", KEEPALIVED_CONFIG };
  expect(configure(other)).toEqual(succeeded);
  expect(machine.read(keepalived)).toContain("192.0.2.8/32");
});

it("the guard of the nodes comes and goes without a reload of the load balancer", () => {
  const program = "/.usr-local/lib/kubeadm-ha/guard-nodes";
  expect(configure()).toEqual(succeeded);
  machine.forget();
  expect(configure({ NODE_GUARD_PROGRAM: "#!/bin/bash\n" })).toEqual(succeeded);
  expect(machine.mode(program)).toBe("755");
  expect(configure()).toEqual(succeeded);
  expect(machine.has(program)).toBe(false);
  expect(services().filter((call) => !call.includes("unmask"))).toEqual(
    ["enable", "restart", "disable --now"].map(
      (verb) => `systemctl ${verb} kubeadm-ha-guard-nodes`,
    ),
  );
});
