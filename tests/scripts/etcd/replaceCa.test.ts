import { issue, type Issued } from "../../support/companyPki";
import { addressOf, memberParameters } from "../../support/etcdHost";
import { JoiningEtcd, names } from "../../support/joiningEtcd";
import { RunningControlPlane } from "../../support/runningControlPlane";
import { addressOf as addressOfNode } from "../../support/runningNode";
import { succeeded, type Sandbox } from "../../support/sandbox";

// Generated CAs all have the same name.
const [former, current] = [issue("/CN=etcd-ca"), issue("/CN=etcd-ca")];
const leafOf = (by: Issued) => issue("/CN=leaf", { by, extensions: "extendedKeyUsage=clientAuth" });
const [formerLeaf, leaf, renewedLeaf] = [leafOf(former), leafOf(current), leafOf(current)];
const both = current.certificate + former.certificate;
const ours = "/var/lib/kubeadm-ha/pki/etcd";

const leaves = ({ certificate, key }: Issued) => ({
  ...{ CLIENT_CERTIFICATE: certificate, CLIENT_KEY: key },
  ...{ SERVER_CERTIFICATE: certificate, SERVER_KEY: key },
  ...{ PEER_CERTIFICATE: certificate, PEER_KEY: key },
});

function steps(
  host: () => Sandbox,
  HOST_NAME: string,
  ADDRESS: string,
  ROLE: "etcd" | "control-plane",
) {
  const common = { HOST_NAME, ROLE, ETCD_CA_CERTIFICATE: current.certificate };
  return {
    trust: (FORMER: "keep" | "drop", GONE = "") =>
      host().step("trust-etcd-ca", { ...common, ADDRESS, FORMER, GONE }),
    reissue: (one: Issued) => host().step("certificates-reissued", { ...common, ...leaves(one) }),
  };
}

describe("a member", () => {
  let host: JoiningEtcd;
  const { trust, reissue } = steps(() => host, "etcd1", addressOf("etcd1"), "etcd");
  const used = "/etc/etcd/pki";
  const restart = "restart --no-block etcd";

  beforeEach(() => {
    host = new JoiningEtcd();
    host.stub("openssl", 'exec /usr/bin/openssl "$@"');
    host.running(...names);
    host.etcd.holds("etcd1", "c1");
    const { ETCD_ENVIRONMENT, ETCD_UNIT } = memberParameters("etcd1", names);
    host.write("/etc/etcd/etcd.env", ETCD_ENVIRONMENT);
    host.write("/etc/systemd/system/etcd.service", ETCD_UNIT);
    for (const folder of [ours, used]) {
      host.write(`${folder}/ca.crt`, former.certificate);
      host.write(`${folder}/client.crt`, formerLeaf.certificate);
    }
  });
  afterEach(() => host.remove());

  it("trusts both CAs after a restart, for which it hands the leadership over", () => {
    expect(trust("keep")).toEqual(succeeded);
    expect([host.read(`${ours}/ca.crt`), host.read(`${used}/ca.crt`)]).toEqual([both, both]);
    expect(host.etcd.changes()).toEqual(["move-leader id-etcd2"]);
    expect(host.etcd.service()).toEqual([restart]);
  });

  it("restarts twice in all, however often the steps run, and keeps a renewed certificate", () => {
    const all = () => [trust("keep"), reissue(leaf), trust("drop")];
    expect(all()).toEqual([succeeded, succeeded, succeeded]);
    expect(host.read(`${used}/peer.crt`)).toBe(leaf.certificate);
    expect(host.read(`${used}/peer.key`)).toBe(leaf.key);
    host.write(`${used}/client.crt`, renewedLeaf.certificate);
    expect(all()).toEqual([succeeded, succeeded, succeeded]);
    expect(host.read(`${used}/ca.crt`)).toBe(current.certificate);
    expect(host.read(`${used}/client.crt`)).toBe(renewedLeaf.certificate);
    expect(host.etcd.service()).toEqual([restart, restart]);
  });

  it("does not restart while the majority needs it, and does so in the next run", () => {
    host.etcd.stop(addressOf("etcd3"));
    expect(trust("keep").stderr).toContain("while etcd1 restarts only 1 would be healthy");
    expect(host.etcd.service()).toEqual([]);
    host.etcd.start(addressOf("etcd3"));
    expect(trust("keep")).toEqual(succeeded);
    expect(host.etcd.service()).toEqual([restart]);
  });

  it("does not wait for a member that is gone", () => {
    host.etcd.stop(addressOf("etcd3"));
    expect(trust("keep", addressOf("etcd2") + "9").code).toBe(1);
    expect(trust("keep", addressOf("etcd3"))).toEqual(succeeded);
  });

  it("restarts at once if it does not serve", () => {
    for (const name of names) host.etcd.stop(addressOf(name));
    expect(trust("keep")).toEqual(succeeded);
    expect(host.etcd.service()).toEqual([restart]);
  });

  it("stops the run if it does not come back", () => {
    host.write("/etcd/broken", "ExecStart");
    expect(trust("keep").stderr).toContain("the next members were not changed");
  });

  it("is left alone before it has joined", () => {
    host.delete(used, "/var/lib/etcd/member");
    expect([trust("keep"), reissue(leaf), trust("drop")]).toEqual([
      succeeded,
      succeeded,
      succeeded,
    ]);
    expect([host.has(used), host.etcd.service()]).toEqual([false, []]);
  });

  it("is refused if somebody else has set it up", () => {
    host.delete(ours);
    expect(trust("keep").stderr).toContain("kubeadm-ha has not set this etcd up");
    expect(host.read(`${used}/ca.crt`)).toBe(former.certificate);
  });

  it("refuses the certificates of the former state afterwards", () => {
    expect(trust("keep")).toEqual(succeeded);
    const install = (ca: Issued, one: Issued) =>
      host.step("certificates-etcd", {
        ...{ HOST_NAME: "etcd1", ETCD_CA_CERTIFICATE: ca.certificate, BACKUP_SETTINGS: "" },
        ...leaves(one),
      });
    expect(install(former, formerLeaf).stderr).toContain("use the rebuilt state");
    expect(host.read(`${ours}/ca.crt`)).toBe(both);
    expect(install(current, leaf)).toEqual(succeeded);
  });
});

describe("a control plane", () => {
  let host: RunningControlPlane;
  const { trust, reissue } = steps(() => host, "cp1", addressOfNode("cp1"), "control-plane");
  const ca = "/etc/kubernetes/pki/etcd/ca.crt";
  const client = "/etc/kubernetes/pki/apiserver-etcd-client";

  beforeEach(() => {
    host = new RunningControlPlane();
    host.write(ca, former.certificate);
    host.write(`${client}.crt`, formerLeaf.certificate);
  });
  afterEach(() => host.remove());

  it("restarts its API server once, when it trusts both CAs", () => {
    expect(trust("keep")).toEqual(succeeded);
    expect([host.read(ca), host.started()]).toEqual([both, ["kube-apiserver"]]);
    expect([reissue(leaf), trust("drop"), trust("keep")]).toEqual([
      succeeded,
      succeeded,
      succeeded,
    ]);
    expect([host.read(ca), host.started()]).toEqual([current.certificate, ["kube-apiserver"]]);
    expect(host.read(`${client}.crt`)).toBe(leaf.certificate);
    expect([host.read(`${client}.key`), host.mode(`${client}.key`)]).toEqual([leaf.key, "600"]);
  });
});
