import { plan, standardInput, type Plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

let product: Plan;
beforeAll(async () => {
  product = await plan(
    stackFile({ controlPlanes: 2, workers: 1, balancers: 2, virtualIp: true, etcd: 3 }, agent),
  );
});

const members = ["etcd1", "etcd2", "etcd3"];
const joins = members.map((name) => `${name}-join`);

it("has these Commands for etcd, and no others", () => {
  const own = [...product.commands.keys()].filter((name) => name.startsWith("etcd"));
  expect(own.sort()).toEqual(
    [
      ...members.flatMap((name) =>
        [
          ...["preflight", "teardown", "claim", "prepare", "certificates", "join"],
          ...["firewall", "dismiss-hosts", "watch-roster", "schedule-backups"],
        ].map((step) => `${name}-${step}`),
      ),
      ...["etcd-init", "etcd-check-members", "etcd-reconcile-members"],
    ].sort(),
  );
});

describe("etcd", () => {
  it("is initialized on its first host, has its members checked, and they join one after the other", () => {
    expect(product.edges("etcd-init")).toEqual(["etcd1-certificates"]);
    const check = product
      .edges("etcd-check-members")
      .filter((name) => !name.endsWith("-preflight"));
    expect(check).toEqual(["etcd-init", "etcd1-certificates"]);
    expect(product.edges("etcd1-join")).toEqual(["etcd-check-members", "etcd1-certificates"]);
    expect(product.edges("etcd2-join")).toEqual(["etcd1-join", "etcd2-certificates"]);
    expect(product.edges("etcd3-join")).toEqual(["etcd2-join", "etcd3-certificates"]);
  });

  it("removes members after all API servers have been updated", () => {
    expect(product.edges("etcd-reconcile-members")).toEqual(
      [...joins, "cp2-encrypt", "etcd-check-members"].sort(),
    );
    expect(standardInput(product.command("etcd-reconcile-members")).parameters["CHECKED"]).toBe(
      "1 etcd9",
    );
  });

  it("is never initialized again, and its CA and all keys are never replaced", () => {
    const permanent = product.resources.filter(
      ({ name, type }) => ["etcd-init", "etcd-ca"].includes(name) || type.endsWith(":PrivateKey"),
    );
    expect(permanent.length).toBeGreaterThan(12);
    for (const { name, options } of permanent) {
      expect([name, options.ignoreChanges]).toEqual([name, ["*"]]);
    }
  });
});

describe("etcd's certificates", () => {
  const certificate = (name: string) =>
    product.get("tls:index/locallySignedCert:LocallySignedCert", `etcd-${name}`);
  const request = (name: string) =>
    product.get("tls:index/certRequest:CertRequest", `etcd-${name}`);

  it.each(members.flatMap((name) => [`${name}-server`, `${name}-peer`]))(
    "%s is valid for servers and clients, and has the member's names and addresses",
    (name) => {
      const member = name.replace(/-(server|peer)$/, "");
      const address = `192.168.1.3${member.slice(-1)}`;
      expect(certificate(name).inputs["allowedUses"]).toEqual([
        ...["digital_signature", "key_encipherment", "server_auth", "client_auth"],
      ]);
      expect(request(name).inputs).toMatchObject({
        subject: { commonName: member },
        dnsNames: [member, "localhost"],
        ipAddresses: [address, "127.0.0.1"],
      });
    },
  );

  it("are issued after all hosts have passed their preflights, so that a run that is refused renews none", () => {
    const ready = product.get("random:index/randomId:RandomId", "hosts-ready").urn;
    const names = members.flatMap((name) => [`${name}-server`, `${name}-peer`]);
    for (const name of [...names, "api-server-client", "client"]) {
      for (const { dependencies } of [request(name), certificate(name)]) {
        expect([name, dependencies]).toEqual([name, expect.arrayContaining([ready])]);
      }
    }
  });

  it.each(["api-server-client", "client"])("%s is not valid for servers", (name) => {
    expect(certificate(name).inputs["allowedUses"]).toEqual([
      ...["digital_signature", "key_encipherment", "client_auth"],
    ]);
  });

  it("last as long as their CA, and are replaced when their settings change", () => {
    for (const name of ["etcd1-server", "etcd1-peer", "api-server-client", "client"]) {
      expect(certificate(name).options.ignoreChanges).toEqual([]);
      expect(certificate(name).inputs["validityPeriodHours"]).toBe(87_600);
      expect(certificate(name).inputs).not.toHaveProperty("earlyRenewalHours");
    }
  });

  it("are an input of each member's join, so that members get renewed ones one after the other", () => {
    const { CERTIFICATES } = standardInput(product.command("etcd2-join")).parameters;
    expect(CERTIFICATES).toMatch(/^[0-9a-f]{64} [0-9a-f]{64}$/);
  });
});

describe("its Kubernetes cluster", () => {
  it("is initialized after all etcd members have joined and the load balancers are configured", () => {
    expect(product.edges("init")).toEqual(
      ["cp1-certificates", "lb1-configure", "lb2-configure", ...joins].sort(),
    );
    expect(product.edges("check-members")).toContain("etcd-check-members");
  });

  it("is joined by all control planes at the same time; before, members are updated one after the other", () => {
    expect(product.edges("cp1-join")).toEqual(["cp1-certificates", "cp2-encrypt"]);
    expect(product.edges("cp2-join")).toEqual(["cp2-certificates", "cp2-encrypt"]);
    const before = ["cp1-certificates", "cp2-certificates", "etcd-check-members", ...joins];
    expect(product.edges("cp1-update")).toEqual(["check-members", ...before].sort());
    expect(product.edges("cp2-update")).toEqual(["cp1-update", ...before].sort());
    // Also removes a member that joined in a failed run and then left the stack file: no other input would change.
    expect(standardInput(product.command("cp1-update")).parameters["REMOVED"]).toBe("1 etcd9");
  });

  it("has the API servers' client certificate for etcd on control planes, and no key of etcd's CA", () => {
    const { parameters } = standardInput(product.command("cp1-certificates"));
    expect(parameters["ETCD_CA_KEY"]).toBe("");
    expect(parameters["ETCD_CLIENT_KEY"]).toContain("PRIVATE KEY");
    expect(parameters["ETCD_CLIENT_CERTIFICATE"]).toContain("CERTIFICATE");
  });

  it("has etcd's endpoints in kubeadm's configuration", () => {
    const { KUBEADM_CONFIG } = standardInput(product.command("init")).parameters;
    for (const i of [1, 2, 3]) expect(KUBEADM_CONFIG).toContain(`- https://192.168.1.3${i}:2379\n`);
    expect(product.outputs.etcdEndpoints).toEqual([
      "https://192.168.1.31:2379",
      "https://192.168.1.32:2379",
      "https://192.168.1.33:2379",
    ]);
  });

  it("is reached at the virtual IP", () => {
    expect(product.outputs.endpoint).toBe("https://192.168.1.9:6443");
    const { KUBEADM_CONFIG } = standardInput(product.command("init")).parameters;
    expect(KUBEADM_CONFIG).toContain("controlPlaneEndpoint: 192.168.1.9:6443");
  });
});

describe.each([0, 3])("an existing load balancer, with %d hosts of external etcd", (etcd) => {
  it("is not configured, and the cluster is initialized with its endpoint", async () => {
    const loadBalancer = { kind: "existing", endpoint: "api.example.com", port: 443 } as const;
    const existing = await plan(
      stackFile({ controlPlanes: 1, workers: 0, etcd }, { ...agent, loadBalancer }),
    );
    expect([...existing.commands.keys()].filter((name) => name.startsWith("lb"))).toEqual([]);
    expect(existing.outputs.endpoint).toBe("https://api.example.com:443");
    const etcdJoins = etcd === 0 ? [] : joins;
    expect(existing.edges("init")).toEqual(["cp1-certificates", ...etcdJoins].sort());
    const { parameters } = standardInput(existing.command("init"));
    expect(parameters["BALANCER"]).toBe("existing");
    expect(parameters["ENDPOINT"]).toBe("api.example.com:443");
  });
});

it("takes no line that the login user's .bashrc prints for a result", async () => {
  const before = "Welcome to etcd1\nkubeadm-ha:begin\n";
  const printed = {
    "etcd-check-members": `${before}1`,
    "etcd-reconcile-members": `${before}id-of-etcd1`,
    "etcd1-join": `${before}id-of-etcd1`,
  };
  const external = await plan(stackFile({ controlPlanes: 1, etcd: 3 }, agent), { printed });
  const parameter = (name: string, key: string): unknown =>
    standardInput(external.command(name)).parameters[key];
  expect(parameter("cp1-update", "REMOVED")).toBe("");
  expect(parameter("etcd-reconcile-members", "MEMBERS")).toMatch(
    /^etcd1 192.168.1.31 id-of-etcd1 normal\n/,
  );
  expect(parameter("verify", "ETCD_MEMBERS")).toBe("id-of-etcd1");
});
