import { certificate, datedCertificate, kubeconfigWith } from "../../support/certificate";
import { RunningControlPlane } from "../../support/runningControlPlane";
import { succeeded, type Outcome } from "../../support/sandbox";

let host: RunningControlPlane;
beforeEach(() => (host = new RunningControlPlane()));
afterEach(() => host.remove());

const kubeconfig = "/home/admin/.kube/config";

describe("a new name of the API", () => {
  const withNames = (...certSANs: readonly string[]): Outcome =>
    host.update({ cluster: { apiServer: { certSANs } } });
  const certificate = "/etc/kubernetes/pki/apiserver.crt";
  const names = (): string =>
    host.run(["openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", certificate], "")
      .stdout;

  it("is added to the API server's certificate, which it reads without a restart", () => {
    expect(withNames("k8s.example.com")).toEqual(succeeded);
    expect(names()).toContain("DNS:k8s.example.com");
    expect(names()).toContain("DNS:api.example.com");
    expect(host.started()).toEqual([]);
  });

  it.each(["k8s.example.com", "10.0.0.1", "2001:db8::1", "*.example.com"])(
    "gives no other certificate if it is there already: %s",
    (name) => {
      expect(withNames(name)).toEqual(succeeded);
      const before = host.read(certificate);
      expect(withNames(name)).toEqual(succeeded);
      expect(host.read(certificate)).toBe(before);
    },
  );

  it("is added by the next run after an interruption; until then the API server keeps its certificate", () => {
    const before = host.read(certificate);
    host.killAfter("kubeadm", "certs apiserver");
    expect(withNames("k8s.example.com").code).toBe(137);
    expect(host.read(certificate)).toBe(before);
    expect(withNames("k8s.example.com")).toEqual(succeeded);
    expect(names()).toContain("DNS:k8s.example.com");
  });

  it("leaves the API server its certificate if kubeadm cannot issue the new one", () => {
    const before = host.read(certificate);
    host.extendStub("kubeadm", 'if [[ $* == *"certs apiserver"* ]]; then exit 1; fi');
    expect(withNames("k8s.example.com").code).toBe(1);
    expect(host.read(certificate)).toBe(before);
  });

  it("fails if the API server goes on with its old certificate", () => {
    host.write("/old.crt", host.read(certificate) ?? "");
    host.extendStub("openssl", "if [[ $1 == s_client ]]; then exec cat /old.crt; fi");
    const { code, stderr } = withNames("k8s.example.com");
    expect(code).toBe(1);
    expect(stderr).toContain("the API server does not use its new certificate");
  });
});

describe("certificates that kubeadm has issued", () => {
  const renewed = (): string[] =>
    host.calls("kubeadm").flatMap((call) => /^kubeadm certs renew (\S+)/.exec(call)?.[1] ?? []);
  const until = { CERTIFICATES_UNTIL: "2027-04-17T08:00:00.000Z" };

  it("are renewed if they expire before the stack's next renewal", () => {
    host.setCertificates({ apiserver: "2027-04-17", "etcd-server": "2027-04-18" });
    expect(host.update({}, until)).toEqual(succeeded);
    expect(renewed()).toEqual(["apiserver"]);
    // These components reload their certificates while they run.
    expect(host.started()).toEqual([]);
    host.forget();
    expect(host.update({}, until)).toEqual(succeeded);
    expect(renewed()).toEqual([]);
  });

  it("restart only the components that read theirs when they start, once", () => {
    host.setCertificates({
      "scheduler.conf": "2027-01-01",
      "controller-manager.conf": "2028-01-01",
    });
    expect(host.update({}, until)).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-scheduler"]);
    expect(host.calls("ctr").filter((call) => call.includes("SIGKILL"))).toEqual([]);
    expect(host.calls("systemctl")).not.toContain("systemctl stop kubelet");
  });

  it("restart them in the next run after an interruption", () => {
    host.setCertificates({ "scheduler.conf": "2027-01-01" });
    host.killAfter("kubeadm", "certs renew scheduler.conf");
    expect(host.update({}, until).code).toBe(137);
    expect(host.started()).toEqual([]);
    expect(host.update({}, until)).toEqual(succeeded);
    expect(host.update({}, until)).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-scheduler"]);
  });

  it("have the validity of the stack file, which the cluster's record may not have yet", () => {
    host.setCertificates({ apiserver: "2027-01-01" });
    host.update({}, until);
    expect(host.calls("kubeadm")).toContain(
      "kubeadm certs renew apiserver --config /var/lib/kubeadm-ha/kubeadm-settings.yaml",
    );
  });

  it("belong to Pulumi with an external etcd, or are missing on most control planes", () => {
    host.write(
      "/cluster/certificates",
      "apiserver-etcd-client 2027-01-01T00:00:00Z external\nsuper-admin.conf 0001-01-01T00:00:00Z missing\n",
    );
    expect(host.update({}, until)).toEqual(succeeded);
    expect(renewed()).toEqual([]);
  });

  it("reach the login user, too", () => {
    host.setCertificates({ "admin.conf": "2027-01-01" });
    expect(host.update({}, { ...until, KUBECONFIG_USER: "admin" })).toEqual(succeeded);
    expect(host.read(kubeconfig)).toContain("renewed\n");
  });
});

describe("an API server, whose certificate for itself ends some time after its start,", () => {
  const timer = (): Outcome => host.step("renew-certificates", { HOST_NAME: "cp1" });
  const running = (version: string): void => {
    const manifests = "/etc/kubernetes/manifests/*.yaml /host/pods/* /cluster/nodes/cp1/version";
    host.run(
      [
        "bash",
        "-c",
        `sed -i s/1.37.2/${version}/ ${manifests} /host/packages/* /cluster/kubeadm-config`,
      ],
      "",
    );
  };

  it("restarts with the renewal of its other certificate before 1.36, once", () => {
    running("1.35.4");
    host.setCertificates({ apiserver: "2027-01-01" });
    expect(host.update({ kubernetesVersion: "1.35.4" })).toEqual(succeeded);
    expect(host.update({ kubernetesVersion: "1.35.4" })).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-apiserver"]);
  });

  it.each([
    ["1.30.3", "apiserver", ["kube-apiserver"]],
    ["1.30.3", "apiserver-etcd-client", []],
    ["1.36.0", "apiserver", []],
  ])("of %s: when the timer renews %s, it restarts %j", (version, name, restarted) => {
    running(version);
    host.setCertificates({ [name]: "2020-01-01" });
    expect(timer()).toEqual(succeeded);
    expect(host.started()).toEqual(restarted);
  });

  it("restarts in that certificate's last 30 days, although kubeadm's are valid for longer", () => {
    running("1.32.3");
    const asked = "s_client -connect 192.168.1.21:6443 -servername apiserver-loopback-client";
    host.extendStub("openssl", `[[ $* != "${asked}" ]] || exec cat /loopback.crt`);
    // It does not answer.
    expect(timer()).toEqual(succeeded);
    host.write("/loopback.crt", certificate(32));
    expect(timer()).toEqual(succeeded);
    expect(host.started()).toEqual([]);
    host.write("/loopback.crt", certificate(29));
    expect(timer()).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-apiserver"]);
  });
});

describe("the timer on a control plane", () => {
  const run = (): Outcome => host.step("renew-certificates", { HOST_NAME: "cp1" });
  const inDays = (days: number): string =>
    new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);

  it("renews what expires within 30 days, also in the login user's kubeconfig", () => {
    host.update({}, { KUBECONFIG_USER: "admin" });
    host.setCertificates({ "admin.conf": inDays(29), "scheduler.conf": inDays(32) });
    expect(run()).toEqual(succeeded);
    expect(host.read(kubeconfig)).toContain("renewed\n");
    expect(host.started()).toEqual([]);
  });

  describe("and the cluster's lock", () => {
    /** Lets the API answer the lock's requests. @param holder who has the lock, if anybody. */
    const lockedBy = (holder?: string, renewTime = new Date().toISOString()): void => {
      const lease = { spec: { holderIdentity: holder, leaseDurationSeconds: 600, renewTime } };
      if (holder) host.write("/lease", JSON.stringify(lease));
      host.extendStub(
        "kubectl",
        `case $* in
          *" get --raw "*/leases/*) cat /lease 2>/dev/null || { echo "(NotFound)"; exit 1; }; exit ;;
          *" create --raw "*/leases* | *" replace --raw "*/leases/*) cat >/lease; exit ;;
          *" delete --raw "*/leases/*) rm /lease; exit ;;
        esac`,
      );
    };
    const order = (): string[] =>
      host.calls().flatMap((call) => /(create|delete) --raw|certs renew/.exec(call)?.[0] ?? []);

    it("has the lock while it renews", () => {
      lockedBy();
      host.setCertificates({ "scheduler.conf": inDays(29) });
      expect(run()).toEqual(succeeded);
      expect(order()).toEqual(["create --raw", "certs renew", "delete --raw"]);
    });

    it.each([
      [true, ["certs renew"]],
      [false, []],
    ])(
      "after an unfinished operation, renews if the other control planes serve: %s",
      (serve, calls) => {
        lockedBy("kubeadm-ha maintenance", "2020-01-01T00:00:00Z");
        host.setCertificates({ "scheduler.conf": inDays(29) });
        host.write("/cluster/record/members", "cp2 192.168.1.22 m/192.168.1.22/1 control-plane\n");
        host.write("/cluster/nodes/cp2/uid", "2");
        host.extendStub(
          "curl",
          `[[ $* != *192.168.1.22* ]] || { printf ${serve ? 200 : 500}; exit; }`,
        );
        expect(run()).toEqual(succeeded);
        expect(order()).toEqual(calls);
        expect(host.read("/lease")).toContain('"renewTime":"1970-');
      },
    );

    it("does not ask for the lock if nothing is due", () => {
      host.setCertificates({ "scheduler.conf": inDays(32) });
      expect(run()).toEqual(succeeded);
      expect(host.calls("kubectl")).toEqual([]);
    });

    it.each([
      [10, []],
      [7, ["certs renew"]],
    ])("beside another operation, %i days before the end, does this: %j", (days, calls) => {
      lockedBy("kubeadm-ha maintenance");
      host.setCertificates({ "scheduler.conf": inDays(days) });
      expect(run()).toEqual(succeeded);
      expect(order()).toEqual(calls);
    });
  });

  it("restarts a scheduler whose certificate was renewed by hand", () => {
    const file = "/etc/kubernetes/scheduler.conf";
    const container = "/run/containerd/io.containerd.runtime.v2.task/k8s.io/1f/config.json";
    host.write(container, JSON.stringify({ process: { args: [`--kubeconfig=${file}`] } }));
    host.write(file, kubeconfigWith(datedCertificate(0, 365)));
    host.run(["touch", "-d", "1 hour ago", container], "");
    expect(run()).toEqual(succeeded);
    expect(host.started()).toEqual(["kube-scheduler"]);
    expect(host.calls("kubeadm").join()).not.toContain("certs renew");
  });

  describe("with a certificate that is not valid yet", () => {
    const renewals = (): string[] => host.calls("kubeadm").filter((call) => call.includes("renew"));
    beforeEach(() => {
      host.write("/etc/kubernetes/pki/ca.key", "");
      host.write("/etc/kubernetes/pki/apiserver.crt", datedCertificate(400, 765));
      // The CA of an external etcd has no key here.
      host.write("/etc/kubernetes/pki/apiserver-etcd-client.crt", datedCertificate(400, 765));
      host.write("/etc/kubernetes/admin.conf", "    server: https://balancer:6443\n");
      host.stub("timedatectl", "echo NTPSynchronized=no");
    });
    /** Lets the API servers behind the endpoint answer in turn, with clocks that are so many days ahead. */
    const answerWithClocks = (...days: number[]): void =>
      host.extendStub(
        "curl",
        `if [[ $* == *balancer:6443/livez ]]; then
          days=(${days.join(" ")}); turn=$(grep -c livez /stubs/calls)
          printf 'HTTP/2 200\\r\\ndate: %s\\r\\n' "$(date -u -d "\${days[turn % 3]} days" '+%a, %d %b %Y %T GMT')"; exit
        fi`,
      );

    it("renews it, although one other API server has a wrong clock", () => {
      answerWithClocks(0, 500, 0);
      expect(run()).toEqual(succeeded);
      expect(renewals()).toEqual(["kubeadm certs renew apiserver"]);
    });

    it("renews nothing if this host's clock is behind the other API servers', unless it is synchronized", () => {
      answerWithClocks(0, 500, 500);
      expect(run().stderr).toContain("this host's clock differs by more than a day");
      expect(renewals()).toEqual([]);
      host.stub("timedatectl", "echo NTPSynchronized=yes");
      expect(run()).toEqual(succeeded);
      expect(renewals()).toHaveLength(1);
    });

    it("renews nothing if this host's clock is before the start of the CA", () => {
      host.write("/etc/kubernetes/pki/ca.crt", datedCertificate(300, 3950));
      expect(run().stderr).toContain("this host's clock is before the start of the cluster's CA");
      expect(renewals()).toEqual([]);
    });
  });

  it("writes no kubeconfig for a user who shall have none any more", () => {
    host.update({}, { KUBECONFIG_USER: "admin" });
    expect(host.has(kubeconfig)).toBe(true);
    host.update({}, { KUBECONFIG_USER: "" });
    expect(host.has(kubeconfig)).toBe(false);
    host.setCertificates({ "admin.conf": inDays(1) });
    expect(run()).toEqual(succeeded);
    expect(host.has(kubeconfig)).toBe(false);
  });

  it.each([
    ["has expired while the host was down", -366, -1],
    ["is not valid yet", 400, 765],
  ])("issues a certificate for the kubelet if its own %s", (_, begins, expires) => {
    const file = "/var/lib/kubelet/pki/kubelet-client-current.pem";
    const base64 = (text: string): string => Buffer.from(text).toString("base64");
    const user = {
      "client-certificate-data": base64("certificate"),
      "client-key-data": base64("key"),
    };
    const kubeconfig = JSON.stringify({ users: [{ user }] });
    host.extendStub("kubeadm", `if [[ $1 == kubeconfig ]]; then echo '${kubeconfig}'; exit; fi`);
    host.extendStub("kubectl", 'if [[ $3 == config ]]; then exec cat "$2"; fi');
    host.write(file, certificate(1));
    expect(run()).toEqual(succeeded);
    expect(host.calls("systemctl")).toEqual([]);
    host.write(file, datedCertificate(begins, expires));
    expect(run()).toEqual(succeeded);
    expect(host.read(file)).toBe("certificate\nkey\n");
    expect(host.calls("kubeadm")).toContain(
      "kubeadm kubeconfig user --client-name system:node:cp1 --org system:nodes",
    );
    expect(host.calls("systemctl")).toEqual(["systemctl restart kubelet"]);
  });

  it("renews all without a list, which kubeadm does not have for an external etcd when the API is down", () => {
    const all = [
      ...["apiserver", "apiserver-kubelet-client", "front-proxy-client"],
      ...["admin.conf", "super-admin.conf", "controller-manager.conf", "scheduler.conf"],
    ];
    host.setCertificates(Object.fromEntries(all.map((name) => [name, inDays(-1)])));
    host.extendStub("kubeadm", "[[ $* != *check-expiration* ]] || exit 1");
    expect(run()).toEqual(succeeded);
    expect(host.calls("kubeadm").filter((call) => /certs renew/.test(call))).toEqual(
      all.map((name) => `kubeadm certs renew ${name}`),
    );
  });

  it("does nothing before the host has joined", () => {
    host.delete("/etc/kubernetes/admin.conf");
    host.forget();
    expect(run()).toEqual(succeeded);
    expect(host.calls()).toEqual([]);
  });
});
