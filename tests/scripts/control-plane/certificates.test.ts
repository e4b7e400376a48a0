import type { StepParameters } from "../../../components/steps/steps";
import { controlPlaneKeys } from "../../support/controlPlaneKeys";
import { caCertificate } from "../../support/files";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

const pki = "/var/lib/kubeadm-ha/pki";

describe("certificates-worker", () => {
  const install = (certificate: string): Outcome =>
    machine.step("certificates-worker", {
      HOST_NAME: "w1",
      CA_CERTIFICATE: certificate,
    });

  it("installs the CA's certificate for root only, and no join credential", () => {
    expect(install(caCertificate())).toEqual({ code: 0, stdout: "", stderr: "" });
    expect(machine.list(pki)).toEqual(["ca.crt"]);
    expect(machine.has("/var/lib/kubeadm-ha/join.conf")).toBe(false);
    expect(machine.mode(pki)).toBe("700");
  });

  it("writes no key to the log", () => {
    install(caCertificate());
    expect(machine.read("/var/log/kubeadm-ha/certificates-worker.log")).not.toMatch(
      /CERTIFICATE|credential/,
    );
  });

  it("waits until the certificates are valid by the host's clock, and fails if it is far behind", () => {
    const certificate = caCertificate();
    /** Sets the host's clock back. It advances by ten seconds at each retry. */
    const setClockBack = (seconds: number): void => {
      machine.stub(
        "date",
        `if [[ $* == +%s ]]; then
          echo x >>/tmp/tries; echo $(($(/usr/bin/date +%s) - ${seconds} + 10 * $(wc -l </tmp/tries)))
        else exec /usr/bin/date "$@"; fi`,
      );
    };
    setClockBack(25);
    expect(install(certificate).code).toBe(0);
    machine.run(["rm", "/tmp/tries"], "");
    setClockBack(600);
    const { code, stderr } = install(certificate);
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^w1: certificates-worker: the clock is \d+ s behind the start of the cluster's certificates\n/,
    );
  });
});

describe("certificates-control-plane", () => {
  type Parameters = StepParameters["certificates-control-plane"];
  const install = (more: Partial<Parameters> = {}): Outcome =>
    machine.step("certificates-control-plane", {
      ...controlPlaneKeys(),
      ...more,
    });

  it("keeps the files of the stack file with their exact text, for root only", () => {
    const folder = "/var/lib/kubeadm-ha/files";
    const files = { "a.yaml": "text with 'quotes', $variables and ü\n\n", "b.crt": "no newline" };
    expect(install({ FILES: JSON.stringify(files) })).toEqual(succeeded);
    for (const [name, text] of Object.entries(files)) {
      expect(machine.read(`${folder}/${name}`)).toBe(text);
      expect(machine.mode(`${folder}/${name}`)).toBe("600");
    }
    expect(install({ FILES: '{"a.yaml":"new"}' })).toEqual(succeeded);
    expect(machine.list(folder)).toEqual(["a.yaml"]);
  });

  it("installs all keys and certificates, for root only", () => {
    expect(install()).toEqual(succeeded);
    expect(machine.list(pki)).toEqual([
      "ca.crt",
      "ca.key",
      "etcd",
      "front-proxy-ca.crt",
      "front-proxy-ca.key",
      "sa.key",
      "sa.pub",
    ]);
    expect(machine.list(`${pki}/etcd`)).toEqual(["ca.crt", "ca.key", "client.crt", "client.key"]);
    expect(machine.read(`${pki}/etcd/ca.key`)).toBe("etcd key\n");
    const keys = ["ca.key", "etcd/ca.key", "etcd/client.key", "sa.key"].map((key) => `pki/${key}`);
    for (const file of [...keys, "admin.conf"]) {
      expect([file, machine.mode(`/var/lib/kubeadm-ha/${file}`)]).toEqual([file, "600"]);
    }
    const { stdout } = machine.run(["readlink", "/var/lib/kubeadm-ha/join.conf"], "");
    expect(stdout).toBe("/var/lib/kubeadm-ha/admin.conf\n");
  });

  describe("with an external etcd", () => {
    const external = { ETCD_CA_KEY: "" };
    const installed = "/etc/kubernetes/pki/apiserver-etcd-client";

    it("installs the API server's client certificate for etcd, and no key of etcd's CA", () => {
      machine.write(`${pki}/etcd/ca.key`, "of a stacked etcd");
      expect(install(external)).toEqual(succeeded);
      expect(machine.list(`${pki}/etcd`)).toEqual(["ca.crt", "client.crt", "client.key"]);
      // kubeadm has not run yet: there is nothing to renew.
      expect(machine.has(`${installed}.crt`)).toBe(false);
    });

    it("gives a renewed certificate to the running API server", () => {
      machine.write(`${installed}.crt`, "old certificate\n");
      machine.write(`${installed}.key`, "old key\n");
      const renewed = { ...external, ETCD_CLIENT_CERTIFICATE: caCertificate() };
      expect(install(renewed)).toEqual(succeeded);
      expect(machine.read(`${installed}.crt`)).toBe(renewed.ETCD_CLIENT_CERTIFICATE);
      expect(machine.read(`${installed}.key`)).toBe("client key\n");
      expect(machine.mode(`${installed}.key`)).toBe("600");
    });
  });
});

describe("certificates-etcd", () => {
  const files = {
    ETCD_CA_CERTIFICATE: "ca.crt",
    SERVER_CERTIFICATE: "server.crt",
    SERVER_KEY: "server.key",
    PEER_CERTIFICATE: "peer.crt",
    PEER_KEY: "peer.key",
    CLIENT_CERTIFICATE: "client.crt",
    CLIENT_KEY: "client.key",
  } as const;
  const texts = Object.fromEntries(
    Object.entries(files).map(([name, file]) => [name, `our ${file}\n`]),
  ) as Record<keyof typeof files, string>;
  const install = (): Outcome =>
    machine.step("certificates-etcd", {
      ...{ HOST_NAME: "etcd1", BACKUP_SETTINGS: "" },
      ...texts,
    });
  const validFrom = (date: Date): void =>
    machine.stub("openssl", `echo "notBefore=${date.toUTCString()}"`);

  it("installs a member's keys and certificates, for root only, and does not change etcd's own", () => {
    validFrom(new Date(Date.now() - 60_000));
    expect(install()).toEqual(succeeded);
    for (const file of Object.values(files)) {
      expect(machine.read(`${pki}/etcd/${file}`)).toBe(`our ${file}\n`);
      expect(machine.mode(`${pki}/etcd/${file}`)).toBe("600");
    }
    expect(machine.mode(`${pki}/etcd`)).toBe("700");
    expect(machine.has("/etc/etcd")).toBe(false);
  });

  it("starts a stopped member, which the others may need for their majority, but none without data", () => {
    validFrom(new Date(Date.now() - 60_000));
    machine.stub("systemctl", "[[ $1 != is-active ]]");
    machine.write("/etc/systemd/system/etcd.service", "");
    machine.write("/var/lib/kubeadm-ha/etcd-member", "c1 id\n");
    expect(install()).toEqual(succeeded);
    expect(machine.calls("systemctl")).toEqual([]);
    machine.write("/var/lib/etcd/member/wal/0.wal", "");
    expect(install()).toEqual(succeeded);
    expect(machine.calls("systemctl")).toContain("systemctl start --no-block etcd");
  });

  it("replaces expired ones in etcd at once, because no member reaches the others with them", () => {
    machine.write(
      "/etc/passwd",
      "root:x:0:0::/root:/bin/bash\netcd:x:0:0::/var/lib/etcd:/bin/false\n",
    );
    machine.write("/etc/group", "root:x:0:\netcd:x:0:\n");
    machine.write("/etc/etcd/pki/peer.crt", "old\n");
    validFrom(new Date(Date.now() - 60_000));
    expect(install()).toEqual(succeeded);
    expect(machine.read("/etc/etcd/pki/peer.crt")).toBe("old\n");
    machine.extendStub("openssl", "[[ $* != *-checkend* ]] || exit 1");
    expect(install()).toEqual(succeeded);
    expect(machine.read("/etc/etcd/pki/peer.crt")).toBe("our peer.crt\n");
  });

  it("fails if the host's clock is far behind", () => {
    validFrom(new Date(Date.now() + 3600_000));
    const { code, stderr } = install();
    expect(code).toBe(1);
    expect(stderr).toMatch(/^etcd1: certificates-etcd: the clock is 3\d\d\d s behind the start/);
  });
});
