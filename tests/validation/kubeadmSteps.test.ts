import yaml from "js-yaml";
import { minor } from "semver";

import { scriptsPath } from "../../components/programs/bundle";
import { drainRbac } from "../../components/render/kubernetes/addonParameters";
import { initConfiguration } from "../../components/render/kubernetes/kubeadm";
import { ownParameters } from "../../components/render/kubernetes/ownSettings";
import { assignments } from "../../components/text/assignments";
import { currentReleases, otherReleases } from "../../lab/build/versions";
import { buildReleasesFirst } from "../support/builtPrograms";
import { kubeadmCluster } from "../support/kubeadmCluster";
import { RunningControlPlane } from "../support/runningControlPlane";
import { addressOf } from "../support/runningNode";
import { Sandbox, succeeded } from "../support/sandbox";
import { specOf } from "../support/spec";
import { withOwnSettings } from "../support/stackFile";

const releases = [...otherReleases.filter(({ prebuilt }) => prebuilt), ...currentReleases];
const versions = releases.map(({ version }) => version);
const programsOf = buildReleasesFirst(releases);
let machine: Sandbox;

beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

function configuration(version: string): string {
  const cluster = kubeadmCluster({ kubernetesVersion: version });
  return initConfiguration(cluster, { name: "cp1", address: addressOf("cp1") });
}

/** Runs bash text with the real kubeadm of a version, and with what the steps of control planes share. @returns its output. */
function withKubeadm(version: string, text: string): string {
  machine.mount(programsOf(version), "/programs");
  machine.write("/kubeadm.yaml", configuration(version));
  const { code, stdout, stderr } = machine.bash(`PATH=/programs:$PATH; ${text}`);
  expect(code === 0 ? "" : `${stdout}${stderr}failed`).toBe("");
  return stdout;
}

it.each(versions)("an update renders the manifests that kubeadm %s has installed", (version) => {
  withKubeadm(
    version,
    `kubeadm init phase control-plane all --config /kubeadm.yaml
    kubeadm init phase etcd local --config /kubeadm.yaml
    source <(grep -v '^: ' ${scriptsPath}/steps/update-control-plane.sh | sed '1i ETCD_TOPOLOGY=stacked VERIFY_KUBELETS=')
    render_manifests "$(</kubeadm.yaml)" '' ''`,
  );
  const names = machine.list("/etc/kubernetes/manifests");
  expect(names).toHaveLength(4);
  for (const name of names) {
    expect(machine.read(`/var/lib/kubeadm-ha/rendered-manifests/${name}`)).toBe(
      machine.read(`/etc/kubernetes/manifests/${name}`),
    );
  }
});

it.each(versions)(
  "kubeadm %s applies own settings and patches, and changes nothing else",
  (version) => {
    const patch = (more: object) => ({
      etcd: { spec: { containers: [{ name: "etcd", ...more }] } },
    });
    const requests = (amounts: object) => patch({ resources: { requests: amounts } });
    const spec = specOf(
      withOwnSettings({
        kubernetes: { version, patches: requests({ cpu: 1, memory: "1Gi" }) },
        cp1: {
          cluster: { scheduler: { extraArgs: { v: 4 } } },
          patches: requests({ cpu: 2 }),
          kubelet: { maxPods: 50, clusterDNS: ["10.0.0.2"], logging: { verbosity: 3 } },
        },
      }),
    );
    const entry = { ...spec.controlPlanes[0], name: "cp1", address: addressOf("cp1") };
    const parameters = ownParameters(kubeadmCluster({ kubernetesVersion: version }), spec, entry);
    machine.write("/parameters", assignments(parameters));
    machine.stub("systemctl");
    withKubeadm(
      version,
      `kubeadm init phase control-plane all --config /kubeadm.yaml
    source /parameters
    source <(grep -v '^: ' ${scriptsPath}/steps/update-control-plane.sh | sed '1i ETCD_TOPOLOGY=stacked VERIFY_KUBELETS=')
    render_manifests "$(</kubeadm.yaml)" "$OWN_CONFIG" "$PATCHES"
    kubeadm init phase kubelet-start --config "$OWN_SETTINGS_FILE"`,
    );
    const rendered = (name: string) =>
      machine.read(`/var/lib/kubeadm-ha/rendered-manifests/${name}.yaml`) ?? "";
    expect(rendered("kube-apiserver")).toBe(
      machine.read("/etc/kubernetes/manifests/kube-apiserver.yaml"),
    );
    expect(rendered("kube-scheduler")).toContain("- --v=4\n");
    expect(yaml.load(rendered("etcd"))).toMatchObject({
      spec: { containers: [{ resources: { requests: { cpu: "2", memory: "1Gi" } } }] },
    });
    expect(yaml.load(machine.read("/var/lib/kubelet/config.yaml") ?? "")).toMatchObject({
      maxPods: 50,
      clusterDNS: ["10.0.0.2"],
      logging: { verbosity: 3, flushFrequency: 0 },
      cgroupDriver: "systemd",
    });
  },
);

it.each(versions)("kubeadm %s gives the objects of kube-proxy without a cluster", (version) => {
  const kinds = withKubeadm(
    version,
    `source <(grep -v '^: ' ${scriptsPath}/steps/addons.sh)
    mkdir -p /run/kubeadm-ha
    KUBEADM_CONFIG=$(</kubeadm.yaml) kube_proxy_manifest | kubectl patch --local --type merge -p '{}' -o json -f - | jq -r .kind`,
  );
  expect(kinds.split("\n")).toEqual(expect.arrayContaining(["ConfigMap", "DaemonSet"]));
});

describe("the phases of `kubeadm upgrade apply`", () => {
  const upgradeNode = /^kubeadm upgrade node --skip-phases=(\S+)$/;
  /** The calls of our upgrade that do the work of each phase. The checks of `preflight` are our own: checkUpgrade.test.ts. */
  const ours: Readonly<Record<string, readonly RegExp[]>> = {
    "control-plane": [/ phase control-plane all /, / phase etcd local /, / certs renew admin.conf/],
    "upload-config/kubeadm": [/ phase upload-config kubeadm /],
    "upload-config/kubelet": [/ phase upload-config kubelet /],
    "kubelet-config": [upgradeNode],
    "bootstrap-token": [/ phase bootstrap-token /],
    "addon/coredns": [/ phase addon coredns --config /],
    "addon/kube-proxy": [/ phase addon kube-proxy --config /],
    "post-upgrade": [upgradeNode],
  };
  let calls: readonly string[];

  beforeAll(() => {
    const host = new RunningControlPlane();
    host.download("1.37.3");
    host.write("/cluster/coredns-image", "registry.k8s.io/coredns/coredns:v1.12.1");
    host.cluster.setDaemon("kube-system", "kube-proxy", {});
    host.write("/cluster/kube-proxy", "v1.37.2");
    host.write("/cluster/kube-proxy-config", "");
    try {
      expect(host.update({ kubernetesVersion: "1.37.3" })).toEqual(succeeded);
      const dns = { DNS_ADDRESS: "127.0.0.10", DNS_DOMAIN: "cluster.local" };
      const network = { CNI_MANIFEST: "", POD_NETWORK_HELP: "-", ...dns };
      const addons = {
        HOST_NAME: "cp1",
        KUBE_PROXY_CONFIG: "{}",
        DRAIN_RBAC: drainRbac(),
        ...network,
      };
      expect(host.step("addons", { ...addons, KUBEADM_CONFIG: configuration("1.37.3") })).toEqual(
        succeeded,
      );
      calls = host.calls("kubeadm");
    } finally {
      host.remove();
    }
  });

  /** The phases that a command's help lists, such as `addon/coredns`, without those that only group others. */
  function phasesOf(version: string, command: string): string[] {
    const table = withKubeadm(version, `kubeadm ${command} --help`).split("```")[1] ?? "";
    let parent = "";
    const all = (table.match(/^ *\S+/gm) ?? []).map((name) =>
      name.startsWith(" ") ? parent + name.trim() : (parent = name),
    );
    return all.filter((name) => !all.some((other) => other.startsWith(`${name}/`)));
  }

  // Before 1.32 the command has no phases.
  it.each(versions.filter((one) => minor(one) >= 32))("of %s are all done", (version) => {
    expect(phasesOf(version, "upgrade apply")).toEqual(["preflight", ...Object.keys(ours)]);
    const skipped = calls.flatMap((call) => upgradeNode.exec(call)?.[1]?.split(",") ?? []);
    const ofNodes = phasesOf(version, "upgrade node").filter((name) => !skipped.includes(name));
    for (const [phase, patterns] of Object.entries(ours)) {
      for (const pattern of patterns) expect(calls).toContainEqual(expect.stringMatching(pattern));
      if (patterns.includes(upgradeNode)) expect(ofNodes).toContain(phase);
    }
  });
});

it.each(currentReleases.map(({ version }) => version))(
  "kubeadm %s lets API servers reach kubelets after our update, with a token that expires at once",
  (version) => {
    const log = withKubeadm(
      version,
      `export KUBEADM_INIT_DRYRUN_DIR=/etc/kubernetes
      mkdir -p /etc/kubernetes
      for phase in ca apiserver; do kubeadm init phase certs $phase --config /kubeadm.yaml; done
      kubeadm init phase kubeconfig admin --config /kubeadm.yaml
      cluster_record() { :; }
      write_cluster_record() { :; }
      run_logged() { "$@" --dry-run; }
      ADMIN_CONF=/etc/kubernetes/admin.conf update_kubeadm_rbac "$(</kubeadm.yaml)"`,
    );
    expect(log).toContain("name: kubeadm:apiserver-kubelet-client\n");
    const expiry = Buffer.from(/expiration: (\S+)/.exec(log)?.[1] ?? "", "base64").toString();
    expect(Date.parse(expiry)).toBeLessThanOrEqual(Date.now() + 1000);
  },
);
