import { createHash } from "node:crypto";

import { publicKeyDigest } from "../../../components/plan/keys/keyDigests";
import { scriptsPath } from "../../../components/programs/bundle";
import { issue, openssl, type Issued } from "../../support/companyPki";
import { RunningControlPlane } from "../../support/runningControlPlane";
import { RunningNode } from "../../support/runningNode";
import { Sandbox, succeeded } from "../../support/sandbox";

const [old, next] = [issue("/CN=old"), issue("/CN=next", { by: issue("/CN=root") })];
const bundle = (...cas: Issued[]): string => cas.map(({ certificate }) => certificate).join("");
const leaf = (by: Issued): string =>
  issue("/CN=leaf", { by, extensions: "extendedKeyUsage=clientAuth" }).certificate;
const kubeconfig = (cas: string, client = ""): string =>
  `    certificate-authority-data: ${btoa(cas)}\n${client && `    client-certificate-data: ${btoa(client)}\n`}`;
const [ours, used] = ["/var/lib/kubeadm-ha/pki", "/etc/kubernetes/pki"];

describe("a control plane", () => {
  let host: RunningControlPlane;
  beforeEach(() => {
    host = new RunningControlPlane();
    host.write(`${used}/apiserver.crt`, leaf(old));
    host.write("/etc/kubernetes/admin.conf", kubeconfig(bundle(old), leaf(old)));
    host.write(`${used}/ca.crt`, bundle(old));
  });
  afterEach(() => host.remove());

  /** Installs keys as the step `certificates` does. */
  function give(files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) host.write(`${ours}/${name}`, text);
    const digests = Object.values(files).map((text) =>
      createHash("sha256").update(text).digest("hex"),
    );
    host.write("/var/lib/kubeadm-ha/baselines/certificates/list", digests.join("\n"));
  }
  const update = () => host.update({}, { KEYS_STAGE: "1", CERTIFICATE_NAMES: " " });
  const renewed = () =>
    host.calls("kubeadm").flatMap((call) => /certs renew (\S+)/.exec(call)?.[1] ?? []);
  const components = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];

  it("trusts a second CA after a restart of all but etcd, and keeps its certificates", () => {
    give({ "ca.crt": bundle(old, next), "signer.crt": bundle(old) });
    expect(update()).toEqual(succeeded);
    expect([host.started().sort(), renewed()]).toEqual([components, []]);
    expect(host.read(`${used}/signer.crt`)).toBe(bundle(old));
    expect(host.read("/etc/kubernetes/admin.conf")).toContain(btoa(bundle(old, next)));
  });

  it.each([
    ["trust", [old], [old, next]],
    ["drop", [old, next], [old]],
  ])("starts its kubelet only once in the phase %s", (_, before, after) => {
    host.write(`${used}/ca.crt`, bundle(...before));
    host.write("/etc/kubernetes/kubelet.conf", kubeconfig(bundle(...before)));
    host.write("/var/lib/kubelet/pki/kubelet-client-current.pem", leaf(old));
    give({ "ca.crt": bundle(...after) });
    expect(update()).toEqual(succeeded);
    expect(host.step("kubelet-keys", { HOST_NAME: "cp1" })).toEqual(succeeded);
    expect(host.calls("systemctl").filter((call) => /(stop|restart) kubelet$/.test(call))).toEqual([
      "systemctl stop kubelet",
    ]);
    expect(host.read("/etc/kubernetes/kubelet.conf")).toBe(kubeconfig(bundle(...after)));
  });

  it("gets the certificates again that the signing CA has not issued", () => {
    give({ "ca.crt": bundle(next, old), "signer.crt": bundle(next) });
    host.write(`${used}/apiserver-kubelet-client.crt`, leaf(next));
    expect(update()).toEqual(succeeded);
    expect(renewed()).toEqual(["apiserver", "admin.conf"]);
  });

  it("restarts after an interruption, although the files are there already", () => {
    give({ "ca.crt": bundle(old), "etcd/ca.crt": bundle(old, next) });
    host.killAfter("kubeadm", "certs check-expiration");
    expect(update().code).toBe(137);
    expect(update()).toEqual(succeeded);
    expect(host.started().sort()).toEqual(["etcd", ...components]);
  });

  it("does not install a key that somebody has changed in our folder", () => {
    give({ "ca.crt": bundle(old) });
    host.write(`${ours}/ca.crt`, bundle(next));
    expect(update()).toEqual(succeeded);
    expect(host.read(`${used}/ca.crt`)).toBe(bundle(old));
  });

  it("keeps both CAs in a kubeconfig that the weekly timer renews", () => {
    host.write(`${used}/ca.crt`, bundle(old, next));
    host.write(`${used}/signer.crt`, bundle(old));
    host.setCertificates({ "admin.conf": "2020-01-01" });
    expect(host.step("renew-certificates", { HOST_NAME: "cp1" })).toEqual(succeeded);
    expect(host.read("/etc/kubernetes/admin.conf")).toContain(btoa(bundle(old, next)));
  });

  it("refuses a key that a replacement has dropped", () => {
    const check = (digests: string, pem: string) =>
      host.bash(`refuse_dropped_keys '${digests}' '' '${pem}'`);
    expect(check(publicKeyDigest(old.certificate), bundle(next))).toEqual(succeeded);
    for (const pem of [bundle(next, old), openssl("pkey -pubout", old.key)]) {
      expect(check("", pem).stderr).toContain("has rotated and dropped");
    }
  });

  it("knows a kubeconfig of its own by the key of any CA", () => {
    host.write(`${ours}/ca.crt`, bundle(next, old));
    const shares = (cas: string) => host.bash(`shares_key $PKI/ca.crt <<<'${cas}'`).code === 0;
    const renewedOld = issue("/CN=old", { key: old.key });
    expect([bundle(renewedOld), bundle(issue("/CN=old")), "text"].map(shares)).toEqual([
      ...[true, false, false],
    ]);
  });
});

describe("a worker", () => {
  let host: RunningNode;
  const client = "/var/lib/kubelet/pki/kubelet-client-current.pem";

  /** Lets the controller manager sign requests with this CA. */
  function signWith({ certificate, key }: Issued): void {
    host.write("/signer.pem", certificate + key);
    host.extendStub(
      "kubectl",
      `case $* in
        *"create --raw"*certificatesigningrequests*)
          jq -r '.spec.request | @base64d' | openssl x509 -req -CA /signer.pem -CAkey /signer.pem -out /issued 2>/dev/null
          exec echo '{"metadata": {"name": "csr-1"}}' ;;
        *certificatesigningrequests/csr-1) exec echo '{"status": {"certificate": "'"$(base64 -w0 /issued)"'"}}' ;;
      esac`,
    );
  }
  const update = (cas: string, more = {}) => {
    host.write(`${ours}/ca.crt`, cas);
    return host.step("update-worker", {
      ...{ HOST_NAME: "w1", KUBERNETES_VERSION: "1.37.2", KUBELET_ARGUMENTS: "" },
      ...{ DRAIN_SECONDS: "300", CONTAINERD_PACKAGE: "containerd", OPEN_FILES: "1048576" },
      ...{ KEYS_STAGE: "1", ...more },
    });
  };

  beforeEach(() => {
    host = new RunningNode("w1", "192.168.1.101");
    host.write(
      "/etc/systemd/system/containerd.service.d/kubeadm-ha-limits.conf",
      "# Written by kubeadm-ha.\n[Service]\nLimitNOFILE=1048576\n",
    );
    host.write(`${used}/ca.crt`, bundle(old));
    host.write("/etc/kubernetes/kubelet.conf", kubeconfig(bundle(old)));
    host.write(client, leaf(old));
  });
  afterEach(() => host.remove());

  it("restarts its kubelet once for a second CA, and not at all for keys that it does not have", () => {
    expect([update(bundle(old)), host.kubeletRestarts()]).toEqual([succeeded, 0]);
    expect([update(bundle(old, next)), update(bundle(old, next))]).toEqual([succeeded, succeeded]);
    expect(host.kubeletRestarts()).toBe(1);
    expect(host.read("/etc/kubernetes/kubelet.conf")).toBe(kubeconfig(bundle(old, next)));
  });

  it("gets its former CAs back if its kubelet does not reach the API with the new ones", () => {
    host.extendStub(
      "kubectl",
      `[[ $* != *lease* ]] || (($(grep -c BEGIN ${used}/ca.crt) == 1)) || exit 1`,
    );
    expect(update(bundle(old, next)).stderr).toMatch(
      /with the cluster's new keys: the kubelet does not reach the API.*\n {2}fix: .*previous settings back/,
    );
    expect([host.read(`${used}/ca.crt`), host.kubeletRestarts()]).toEqual([bundle(old), 2]);
    expect(host.read("/etc/kubernetes/kubelet.conf")).toBe(kubeconfig(bundle(old)));
  });

  it("restarts its kubelet for new tokens", () => {
    expect([update(bundle(old), { NEW_TOKENS: "yes" }), host.kubeletRestarts()]).toEqual([
      ...[succeeded, 1],
    ]);
  });

  it("restarts it only once for the same tokens", () => {
    update(bundle(old), { NEW_TOKENS: "yes" });
    expect(update(bundle(old), { NEW_TOKENS: "yes" })).toEqual(succeeded);
    expect(host.kubeletRestarts()).toBe(1);
  });

  it("requests a client certificate of the signing CA", () => {
    signWith(next);
    expect(update(bundle(next, old))).toEqual(succeeded);
    const { stdout } = host.bash(
      `openssl x509 -noout -subject -issuer -nameopt RFC2253 -in ${client}; stat -Lc %a ${client}
      cmp <(openssl x509 -noout -pubkey -in ${client}) <(openssl pkey -pubout -in ${client})`,
    );
    expect(stdout).toBe("subject=CN=system:node:w1,O=system:nodes\nissuer=CN=next\n600\n");
  });

  it("keeps its certificate if another CA signs", () => {
    const before = host.read(client);
    signWith(old);
    expect(update(bundle(next, old)).stderr).toContain("with another CA");
    expect([host.read(client), host.kubeletRestarts()]).toEqual([before, 0]);
  });

  it("waits for a new serving certificate, also in the next run", () => {
    signWith(next);
    const serving = "/var/lib/kubelet/pki/kubelet-server-current.pem";
    host.write(serving, leaf(old));
    host.write("/var/lib/kubelet/config.yaml", "serverTLSBootstrap: true\n");
    for (let run = 0; run < 2; run++) {
      expect(update(bundle(next, old)).stderr).toContain("gets no new serving certificate");
    }
    host.write(serving, leaf(next));
    expect(update(bundle(next, old))).toEqual(succeeded);
  });
});

it("HAProxy gets each of two CAs with the mark that ends a chain", () => {
  const host = new Sandbox();
  host.installScripts("load-balancer");
  host.write(`${ours}/ca.crt`, bundle(next, old));
  const text = `source ${scriptsPath}/load.sh ${scriptsPath} configure-load-balancer; mkdir -p /run/kubeadm-ha; trust_ca; cat "$TRUSTED_CA"`;
  const parameters = ["HOST_NAME", "ADDRESS", "KIND", "PORT", "CA_CERTIFICATE", "BALANCER_CONFIG"]
    .concat("BALANCER_CHECK", "VIRTUAL_IP", "VRRP_HOSTS", "TAKEOVER_SECONDS", "KEEPALIVED_CONFIG")
    .map((name) => `${name}=x\n`);
  const { stdout } = host.run(["bash", "-c", parameters.join("") + text], "");
  host.remove();
  const marked = [next, old].map(({ certificate }) =>
    openssl("x509 -addtrust serverAuth", certificate),
  );
  expect(stdout).toBe(marked.join(""));
});

it.each([
  ["3.6.8-0", "/usr/local/lib/kubeadm-ha/etcd"],
  ["3.5.21-0", "/var/lib/kubeadm-ha/etcd-image/usr/local/bin/etcd"],
])(
  "restored data of a member with etcd %s are only opened by that minor version",
  (tag, program) => {
    const host = new Sandbox();
    host.write("/var/lib/kubeadm-ha/stopped-manifests/etcd.yaml", `    image: x/etcd:${tag}\n`);
    host.write("/.usr-local/lib/kubeadm-ha/etcd", "#!/bin/sh\necho etcd Version: 3.6.11", 0o755);
    const { stdout } = host.bash("unpack_from_image() { :; }; run_with_own_etcd echo");
    host.remove();
    expect(stdout).toBe(`${program}\n`);
  },
);
