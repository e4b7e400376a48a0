import type { Finding } from "../../../../cli/commands/adopt/description";
import { effectsOf } from "../../../../cli/commands/adopt/own/effects";
import type { HostIdentity } from "../../../../cli/commands/adopt/own/hostIdentity";
import { keysOf } from "../../../../cli/commands/adopt/own/keys";
import {
  clusterIdOf,
  ownerFindings,
  reinstalledFindings,
} from "../../../../cli/commands/adopt/own/owner";
import { encryptionConfiguration } from "../../../../components/render/kubernetes/encryption";
import { restoreId } from "../../../../components/state/restoreProgress";
import { separateLostHosts } from "../../../../config/facts/lostHosts";
import { hostEntriesOf } from "../../../../config/facts/topology";
import type { SpecInput } from "../../../../config/schema/spec";
import type { StackSettings } from "../../../../config/settings/stackSettings";
import { loginsOf } from "../../../../config/sources/logins";
import { ecdsaKey, entriesOf, issue, openssl } from "../../../support/companyPki";
import { specOf } from "../../../support/spec";
import { hosts, stackFile, type Shape } from "../../../support/stackFile";

const id = "00000000000000c1";
const etcdCa = issue("/CN=etcd-ca");
const ofKubernetes = {
  ...{ ...entriesOf("ca", issue("/CN=ca")), ...entriesOf("front-proxy-ca", issue("/CN=proxy")) },
  "sa.key": ecdsaKey(),
};
const pki = { ...ofKubernetes, ...entriesOf("etcd/ca", etcdCa) };
const key = Buffer.alloc(32, 1).toString("base64");
const ofControlPlane = {
  ...Object.fromEntries(Object.entries(pki).map(([name, text]) => [`pki/${name}`, text])),
  "pki/apiserver.crt": issue("/CN=api", { days: 360 }).certificate,
  "api-server": "    image: registry.example.com/kube-apiserver:v1.37.2\n",
  nodes:
    "cp1 192.168.1.21 m/192.168.1.21/1 control-plane\nw1 192.168.1.101 m/192.168.1.101/1 worker\n",
};

function settingsOf(shape: Partial<Shape> = {}, more: Partial<SpecInput> = {}): StackSettings {
  const spec = { ...specOf(stackFile({ workers: 1, ...shape }, more)), name: "prod" };
  return { ...separateLostHosts(spec), ...loginsOf(spec) };
}

type Changes = Record<string, { marker?: object | null; sections?: Record<string, string | null> }>;

/** The hosts of a healthy cluster, except for some. */
function found({ spec }: StackSettings, changes: Changes = {}): HostIdentity[] {
  return hostEntriesOf(spec).map(({ host, role }) => {
    const { marker, sections } = changes[host.name] ?? {};
    if (marker === null) return { host, role, marker: undefined, sections: new Map() };
    const all = {
      ...(role === "control-plane" && ofControlPlane),
      ...(role === "etcd" && { "etcd-members": "etcd3 192.168.1.33 m/192.168.1.33/1\n" }),
      ...sections,
    };
    return {
      ...{ host, role, marker: { cluster: id, name: host.name, role, ...marker } },
      sections: new Map(
        Object.entries(all).filter((one): one is [string, string] => one[1] !== null),
      ),
    };
  });
}

const lines = (findings: readonly Finding[]): string[] =>
  findings.map(({ kind, hosts, problem }) => `${kind} ${hosts.join(",")}: ${problem}`);
const [stacked, external] = [settingsOf(), settingsOf({ etcd: 3, controlPlanes: 2 })];

describe("the hosts and the stack file", () => {
  const check = (changes: Changes, settings = stacked) =>
    lines(ownerFindings(settings, id, found(settings, changes)));

  it("a cluster with flannel needs a stack file that names it", () => {
    const having = (file: string) => ({ w1: { sections: { "pod-networks": `${file}\n` } } });
    const cilium = settingsOf({}, { network: { cni: { plugin: "cilium" } } });
    expect(check(having("10-flannel.conflist"), cilium)).toEqual([
      expect.stringMatching(/^obstacle : flannel is the cluster's/),
    ]);
    expect(check(having("10-flannel.conflist"))).toEqual([]);
    expect(check(having("05-cilium.conflist"), cilium)).toEqual([]);
  });

  it("fit in a healthy cluster, whose id is that of the first control plane that has one", () => {
    expect([check({}), check({}, external)]).toEqual([[], []]);
    const changes = { lb1: { marker: { cluster: "00000000000000c2" } }, cp1: { marker: null } };
    expect(clusterIdOf(found(stacked, changes))).toBe(id);
  });

  it.each([
    [{ cluster: "00000000000000c2" }, "obstacle w1: belongs to the cluster 00000000000000c2"],
    [{ cluster: `released-${id}` }, "obstacle w1: was released"],
    [{ name: "w2" }, "obstacle w1: is w2 (worker) of the cluster"],
    [{ role: "etcd" }, "obstacle w1: is w1 (etcd) of the cluster"],
    [null, "note w1: is not of this cluster yet"],
  ])("differ in the marker %j", (marker, line) => {
    expect(check({ w1: { marker } })).toEqual([expect.stringContaining(line)]);
  });

  it("refuse a first control plane that is a new machine", () => {
    expect(check({ cp1: { marker: null } })).toEqual([
      expect.stringMatching(/^obstacle cp1: .*starts from the first control plane/),
    ]);
  });

  it("refuse a file that lacks a member, unless that is gone", () => {
    expect(check({}, settingsOf({ workers: 0 }))).toEqual([
      expect.stringMatching(/^obstacle w1: .*would remove this node/),
    ]);
    expect(
      check({ etcd1: { sections: { "etcd-members": "etcd4 192.168.1.34 -\n" } } }, external),
    ).toEqual([expect.stringMatching(/^obstacle etcd4: .*would remove this etcd member/)]);
    const workers = hosts("w", 1, 100).map((one) => ({ ...one, gone: true }));
    expect(check({}, settingsOf({}, { workers }))).toEqual([]);
  });

  it("refuse a file with an earlier generation", () => {
    const sections = { nodes: "w1 192.168.1.101 m/192.168.1.101/2 worker\n" };
    expect(check({ cp3: { sections } })).toEqual([expect.stringContaining("a later generation")]);
  });

  it("say so if no API server tells the members", () => {
    expect(check({ cp1: { sections: { nodes: null } } }, settingsOf({ controlPlanes: 1 }))).toEqual(
      [expect.stringMatching(/^note : the cluster's list of nodes cannot be read/)],
    );
  });

  it("accept only the section of the last restore", () => {
    const settings = settingsOf({}, { restore: { from: "latest", reason: "March" } });
    const restored = (text: string) =>
      check({ cp2: { sections: { restored: `${text}\n` } } }, settings);
    expect(restored(restoreId(settings.spec.restore))).toEqual([]);
    expect(restored("0123456789abcdef")).toEqual([expect.stringMatching(/^obstacle .*`restore`/)]);
  });

  it("name a reinstalled member, but no new one", () => {
    const changes = { etcd2: { marker: null }, etcd3: { marker: null } };
    expect(lines(reinstalledFindings(found(external, changes)))).toEqual([
      expect.stringContaining("obstacle etcd3: has been reinstalled"),
    ]);
  });
});

describe("the keys", () => {
  const keys = (given = {}, changes: Changes = {}, settings = stacked) =>
    keysOf(settings.spec, given, found(settings, changes));

  it("are those of the control planes, with the key for Secrets", () => {
    const encryption = encryptionConfiguration([key]);
    expect(keys({}, { cp2: { sections: { encryption } } })).toEqual({
      ...{ added: { ...pki, "encryption.key": key }, lacksEtcdCa: false, findings: [] },
    });
  });

  it("lack the CA of an external etcd, unless the stack file has it", () => {
    expect(keys({}, {}, external)).toEqual({
      added: ofKubernetes,
      lacksEtcdCa: true,
      findings: [],
    });
    expect(keys(pki, {}, external)).toEqual({ added: {}, lacksEtcdCa: false, findings: [] });
  });

  it("may be in the stack file already, in another form", () => {
    const { added, findings } = keys({ "sa.key": openssl("pkey", pki["sa.key"]) });
    expect([findings, "sa.key" in added, "ca.key" in added]).toEqual([[], false, true]);
  });

  it.each([
    ['pki["sa.key"] of the stack file', { "sa.key": ecdsaKey() }, {}, stacked],
    ['pki["etcd/ca.key"] of the stack file', entriesOf("etcd/ca", issue("/CN=x")), {}, external],
    [
      'pki["encryption.key"] of the stack file',
      { "encryption.key": Buffer.alloc(32, 2).toString("base64") },
      { cp1: { sections: { encryption: encryptionConfiguration([key]) } } },
      stacked,
    ],
    [
      "differ in /etc/kubernetes/pki/sa.key",
      {},
      { cp2: { sections: { "pki/sa.key": "x" } } },
      stacked,
    ],
  ])("are refused: %s", (message, given, changes, settings) => {
    expect(lines(keys(given, changes, settings).findings)).toEqual([
      expect.stringContaining(message),
    ]);
  });
});

describe("the first run restarts", () => {
  const restarts = (settings: StackSettings, changes: Changes = {}) => {
    const all = found(settings, changes);
    const effects = effectsOf(settings, keysOf(settings.spec, {}, all), all);
    return lines(effects.filter(({ kind }) => kind === "restart"));
  };

  describe("a kubelet that is behind", () => {
    const w1 = (version: string) => ({ w1: { sections: { kubelet: `Kubernetes v${version}\n` } } });
    const held = settingsOf(
      {},
      {
        pools: [{ name: "db", kubeletVersion: "1.36.7" }],
        workers: [{ name: "w1", address: "192.168.1.101", pool: "db" }],
      },
    );

    it("only if no pool holds it back", () => {
      expect(restarts(held, w1("1.36.7"))).toEqual([]);
      expect(restarts(stacked, w1("1.36.7"))).toEqual([
        "restart w1: the kubelet, which changes from 1.36.7 to 1.37.2, after a drain",
      ]);
    });

    it("and warns of one that has left its pool's version behind", () => {
      const all = found(held, w1("1.37.2"));
      expect(lines(effectsOf(held, keysOf(held.spec, {}, all), all))).toContain(
        "note w1: the kubelet has 1.37.2 and cannot go back to 1.36.7, so the run will be refused",
      );
    });
  });

  it("nothing with stacked etcd", () => expect(restarts(stacked)).toEqual([]));

  it("an external etcd and the API servers, with an outage where one is alone", () => {
    expect(restarts(settingsOf({ etcd: 3, controlPlanes: 1 }))).toEqual([
      expect.stringMatching(/^restart etcd1,etcd2,etcd3: .*one host at a time$/),
      expect.stringMatching(/^restart cp1: .*the API is unavailable meanwhile$/),
    ]);
  });

  it.each([
    [
      "the certificates are renewed",
      { "pki/apiserver.crt": issue("/CN=api", { days: 200 }).certificate },
    ],
    ["changes to Kubernetes 1.37.2", { "api-server": "image: kube-apiserver:v1.37.20\n" }],
    ["begins to encrypt Secrets", { encryption: encryptionConfiguration([key]) }],
  ])("a control plane: %s", (message, sections) => {
    expect(restarts(stacked, { cp2: { sections } })).toEqual([
      expect.stringMatching(new RegExp(`^restart cp2: .*${message}`)),
    ]);
  });
});
