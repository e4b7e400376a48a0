import { plan, standardInput, type Plan } from "../support/product";
import { agent, stackFile } from "../support/stackFile";

let product: Plan;
beforeAll(async () => {
  product = await plan(stackFile({ controlPlanes: 3, workers: 2 }, agent));
});

const hosts = ["lb1", "cp1", "cp2", "cp3", "w1", "w2"];
const nodes = hosts.slice(1);
const joins = nodes.map((name) => `${name}-join`);

it("has these Commands and no others", () => {
  expect([...product.commands.keys()].sort()).toEqual(
    [
      ...hosts.flatMap((name) =>
        ["preflight", "teardown", "claim", "prepare", "firewall", "dismiss-hosts"].map(
          (step) => `${name}-${step}`,
        ),
      ),
      ...nodes.flatMap((name) => [`${name}-certificates`, `${name}-join`, `${name}-update`]),
      ...["lb1-configure", "lb1-verify", "join-credentials", "encrypt-secrets"],
      ...["cp1", "cp2", "cp3"].flatMap((name) =>
        ["encrypt", "verify-kubelets", "schedule-backups"].map((step) => `${name}-${step}`),
      ),
      ...["init", "check-members", "addons", "reconcile-members", "verify", "backups-check"],
      ...["lb1", "cp1", "cp2", "cp3"].map((name) => `${name}-watch-roster`),
      "publish-roster",
    ].sort(),
  );
});

describe("every host", () => {
  it.each(hosts)("%s: preflight, hosts-ready, teardown, claim, prepare, firewall", (name) => {
    expect(product.edges(`${name}-preflight`)).toEqual([]);
    expect(product.edges(`${name}-teardown`)).toEqual(["hosts-ready"]);
    // The claim is released before the teardown runs, and it is in the state before the preparation writes it on the host.
    expect(product.edges(`${name}-claim`)).toEqual([`${name}-teardown`]);
    expect(product.edges(`${name}-prepare`)).toEqual([`${name}-claim`]);
    const before = name.startsWith("w") ? "prepare" : "watch-roster";
    expect(product.edges(`${name}-firewall`)).toEqual([`${name}-${before}`]);
    expect(product.waitsFor(`${name}-firewall`)).toContain(`${name}-prepare`);
  });

  it.each(nodes)("%s gets its certificates after its firewall", (name) => {
    expect(product.edges(`${name}-certificates`)).toEqual([`${name}-firewall`]);
  });

  it("is checked before any host is changed: hosts-ready depends on all preflights, and on nothing else", () => {
    const ready = product.get("random:index/randomId:RandomId", "hosts-ready");
    expect([...ready.dependencies].sort()).toEqual(
      hosts.map((name) => product.command(`${name}-preflight`).urn).sort(),
    );
    expect(ready.options.ignoreChanges).toEqual(["*"]);
  });
});

describe("the cluster", () => {
  it("is initialized after its load balancer has been configured", () => {
    expect(product.edges("lb1-configure")).toEqual(["lb1-firewall"]);
    expect(product.edges("init")).toEqual(["cp1-certificates", "lb1-configure"]);
  });

  it("has its members checked after the initialization", () => {
    // The output of the preflights says which machines they are.
    const preflights = hosts.map((name) => `${name}-preflight`);
    expect(product.edges("check-members")).toEqual(
      [...preflights, "cp1-certificates", "lb1-configure", "init"].sort(),
    );
  });

  it("encrypts on one control plane after the other, when all are updated", () => {
    expect(product.edges("cp1-encrypt")).toEqual(["cp3-update"]);
    expect(product.edges("cp2-encrypt")).toEqual(["cp1-encrypt"]);
    expect(product.edges("cp3-encrypt")).toEqual(["cp2-encrypt"]);
  });

  it.each(["cp1", "w1", "w2"])("is joined by %s when all control planes encrypt", (name) => {
    const credentials = name === "cp1" ? [] : ["join-credentials"];
    expect(product.edges(`${name}-join`)).toEqual(
      [`${name}-certificates`, "cp3-encrypt", ...credentials].sort(),
    );
  });

  it("is joined by one control plane at a time, because etcd accepts one new member at a time", () => {
    expect(product.edges("cp2-join")).toEqual(["cp1-join", "cp2-certificates", "cp3-encrypt"]);
    expect(product.edges("cp3-join")).toEqual(["cp2-join", "cp3-certificates", "cp3-encrypt"]);
  });

  it("has its members reconciled after all joins and updates, and is then verified", () => {
    expect(product.edges("reconcile-members")).toEqual(
      [...joins, "w1-update", "w2-update", "addons", "check-members"].sort(),
    );
    expect(product.edges("verify")).toEqual(
      [
        ...joins,
        "check-members",
        "reconcile-members",
        "cp3-verify-kubelets",
        "publish-roster",
      ].sort(),
    );
    // Also removes a node that joined in a failed run and then left the stack file: no other input would change.
    for (const step of ["reconcile-members", "verify"]) {
      expect(standardInput(product.command(step)).parameters["CHECKED"]).toBe("w9");
    }
    expect(product.edges("lb1-verify")).toEqual([
      "cp1-join",
      "cp2-join",
      "cp3-join",
      "lb1-configure",
    ]);
  });
});

it("no resource depends on a component, and so on everything below it", () => {
  const components = new Set(product.resources.filter((r) => !r.custom).map(({ urn }) => urn));
  for (const { name, dependencies } of product.resources) {
    expect([name, dependencies.filter((urn) => components.has(urn))]).toEqual([name, []]);
  }
});

it("backups begin when a member has joined, one member after the other, and are checked at the end", () => {
  expect(product.edges("cp1-schedule-backups")).toEqual(["cp1-join"]);
  expect(product.edges("cp2-schedule-backups")).toEqual(["cp1-schedule-backups", "cp2-join"]);
  expect(product.edges("backups-check")).toEqual(
    ["cp1", "cp2", "cp3"].map((name) => `${name}-schedule-backups`).concat("verify"),
  );
});

describe("changes are ignored", () => {
  it("by the initialization, which runs once", () => {
    const init = product.command("init");
    expect(init.options.ignoreChanges).toEqual(["*"]);
    expect(init.inputs).not.toHaveProperty("delete");
  });

  it("by the cluster's id, keys and certificates", () => {
    // This certificate is replaced when it is due.
    const identity = product.resources.filter(
      ({ type, name }) =>
        /^(tls|random):/.test(type) &&
        !(name === "kubeadm-certificates" && type.endsWith(":SelfSignedCert")),
    );
    expect(identity.map(({ name }) => name).sort()).toEqual(
      [
        ...["hosts-ready", "protection", "id", "service-account", "kubeadm-certificates"],
        "encryption-key",
        // A key and a certificate.
        ...["ca", "front-proxy-ca", "etcd-ca"].flatMap((ca) => [ca, ca]),
        // A key, a request and a certificate.
        ...["administrator", "kubeconfig-1", "etcd-client"].flatMap((user) => [user, user, user]),
      ].sort(),
    );
    for (const { name, options } of identity) {
      expect([name, options.ignoreChanges]).toEqual([name, ["*"]]);
    }
  });

  it("by no other resource: all other changes reach the hosts", () => {
    const ignoring = [...product.commands.values()].filter(
      ({ options }) => options.ignoreChanges.length > 0,
    );
    expect(ignoring.map(({ name }) => name)).toEqual(["init"]);
  });
});

it("signs service account tokens with RSA, and never replaces the key that a stack has", () => {
  const { inputs, options } = product.get("tls:index/privateKey:PrivateKey", "service-account");
  expect([inputs, options.ignoreChanges]).toEqual([{ algorithm: "RSA", rsaBits: 2048 }, ["*"]]);
});

describe("certificates", () => {
  it("of the CAs can sign, and are valid for ten years", () => {
    for (const name of ["ca", "front-proxy-ca", "etcd-ca"]) {
      expect(product.get("tls:index/selfSignedCert:SelfSignedCert", name).inputs).toMatchObject({
        isCaCertificate: true,
        validityPeriodHours: 87_600,
        allowedUses: ["cert_signing", "crl_signing", "digital_signature", "key_encipherment"],
      });
    }
  });

  it("of clients are not valid for servers, and no user is in system:masters", () => {
    const subjects = ["administrator", "etcd-client"].map((name) => {
      const { allowedUses } = product.get(
        "tls:index/locallySignedCert:LocallySignedCert",
        name,
      ).inputs;
      expect(allowedUses).toEqual(["digital_signature", "key_encipherment", "client_auth"]);
      return product.get("tls:index/certRequest:CertRequest", name).inputs["subject"];
    });
    expect(subjects).toEqual([
      { commonName: "kubernetes-admin", organization: "kubeadm:cluster-admins" },
      { commonName: "kubeadm-ha-etcd-client" },
    ]);
  });
});

describe("names", () => {
  it("are unique, even where a host has the name of the cluster, of a component or of a step", async () => {
    const balancer = { name: "cluster", address: "192.168.1.11" };
    const workers = ["api", "pki", "etcd", "hosts-ready", "init", "verify"];
    const { resources } = await plan(
      stackFile(
        { etcd: 3 },
        {
          loadBalancer: { kind: "haproxy", hosts: [balancer] },
          workers: workers.map((name, i) => ({ name, address: `192.168.1.${101 + i}` })),
          ssh: { user: "admin", agent: true, checkHostKeys: false },
        },
      ),
    );
    const urns = resources.map(({ urn }) => urn);
    expect(urns.filter((urn, i) => urns.indexOf(urn) !== i)).toEqual([]);
  });

  it("of a host's own Commands stay the same when its role changes, so that its teardown stays, too", async () => {
    const asWorker = await plan(stackFile({ controlPlanes: 1, workers: 2 }, agent));
    const [first] = stackFile({ workers: 1 }).workers ?? [];
    if (first === undefined) throw new Error("there is a worker");
    const promoted = await plan(
      stackFile(
        {},
        {
          ...agent,
          controlPlanes: [...stackFile({ controlPlanes: 2 }).controlPlanes, first],
          workers: [],
        },
      ),
    );
    for (const step of ["preflight", "teardown", "claim", "prepare", "certificates"]) {
      expect(promoted.command(`w1-${step}`).urn).toBe(asWorker.command(`w1-${step}`).urn);
    }
    expect(promoted.command("w1-teardown").urn).toContain(
      "kubeadm-ha:index:Host$command:remote:Command",
    );
  });

  it("of components say what they are, below one root", () => {
    const components = product.resources.filter(({ custom }) => !custom);
    const [root, ...others] = components;
    expect(root).toMatchObject({
      type: "kubeadm-ha:index:HighlyAvailableCluster",
      name: "cluster",
      parent: "",
    });
    expect(new Set(others.map(({ parent }) => parent))).toEqual(new Set([root?.urn]));
    expect(others.map(({ type, name }) => `${type.split(":")[2]} ${name}`).sort()).toEqual(
      [
        ...["ClusterPki pki", "LoadBalancer load-balancer", "ClusterInitialization cluster"],
        ...["ClusterVerification cluster", "EtcdBackups backups", "Settings settings"],
        "Format format",
        ...["Run run-begun", "Run run-ended"],
        ...hosts.map((name) => `Host ${name}`),
        ...["cp1", "cp2", "cp3"].map((name) => `ControlPlaneNode ${name}`),
        ...["w1", "w2"].map((name) => `WorkerNode ${name}`),
      ].sort(),
    );
  });
});

it("a preview, in which no output is known, shows every resource", async () => {
  const preview = await plan(stackFile({ controlPlanes: 3, workers: 2 }, agent), { preview: true });
  const shown = (plan: Plan): string[] => plan.resources.map(({ urn }) => urn).sort();
  expect(shown(preview)).toEqual(shown(product));
  for (const name of product.commands.keys())
    expect(preview.edges(name)).toEqual(product.edges(name));
});
