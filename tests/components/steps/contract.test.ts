import { installedScripts } from "../../../components/programs/bundle";
import { stepNames, steps } from "../../../components/steps/steps";
import type { Role } from "../../../config/facts/topology";
import {
  scriptContract,
  scriptNames,
  scriptText,
  typedContracts,
} from "../../support/stepContracts";

const typed = typedContracts();
const roles: readonly Role[] = ["load-balancer", "etcd", "control-plane", "worker"];

const ofContainerd = [
  "containerd",
  "containerd-version",
  "containerd-service",
  "containerd-package",
];
const clusterSmokeTest = ["cluster-smoke-test", "network-smoke-test"];

/** Shared scripts that read parameters of a single step. */
const partsOf: Readonly<Record<string, readonly string[]>> = {
  "prepare-node": [
    "kubelet",
    ...ofContainerd,
    "node-packages",
    "node-needs",
    "images",
    "adopted-node",
  ],
  "volume-claims": ["drain", "survey"],
  join: ["join-control-plane", "kubelet"],
  "check-members": [
    "existing-etcd",
    "check-upgrade",
    "check-network",
    "check-pod-security",
    "etcd-upgrade",
  ],
  "check-etcd-members": ["etcd-upgrade"],
  "intermediate-etcd": ["static-pods", "images"],
  "prepare-etcd": ["etcd-release"],
  "join-etcd": ["etcd-release"],
  "update-control-plane": [
    "control-plane-update",
    "kubeadm-certificates",
    "join-control-plane",
    "update-node",
    ...ofContainerd,
    "kubelet",
    "drain",
    "static-pod-rollback",
    "render-static-pods",
    "served-ports",
    "hardened-files",
    "failover-server",
  ],
  encrypt: ["static-pods"],
  "certify-endpoint": ["kubeadm-certificates"],
  "update-static-pods": ["user-pods-smoke-test"],
  "certificates-control-plane": ["existing-etcd"],
  "take-over": ["existing-etcd"],
  init: ["existing-etcd"],
  "update-worker": [
    "hardened-files",
    ...ofContainerd,
    "update-node",
    "kubelet",
    "drain",
    "served-ports",
  ],
  addons: [...clusterSmokeTest, "node-dns"],
  "watch-drill": clusterSmokeTest,
  "use-load-balancer": ["failover-server"],
  "apply-manifests": ["prune", "ingress"],
  verify: clusterSmokeTest,
  probe: clusterSmokeTest,
  "reconcile-members": ["drain", "turn"],
  "begin-turn": ["turn"],
  "end-turn": ["turn"],
  "preview-turns": ["survey"],
  "read-route": ["debian-trial"],
  teardown: ["teardown-load-balancer", "teardown-etcd", "teardown-node", "teardown-control-plane"],
  preflight: [
    "peers",
    "preflight-firewall",
    "preflight-warnings",
    "preflight-owner",
    "preflight-servers",
    "preflight-routes",
    "preflight-ipv6",
  ],
  "configure-load-balancer": ["virtual-ip"],
  "verify-load-balancer": ["virtual-ip"],
  "begin-maintenance": ["existing-etcd", "drain", "served-ports"],
  "read-layout": ["layout"],
  "begin-conversion-turn": ["drain", "turn"],
  "end-conversion-turn": ["turn"],
  "try-drop-ins": ["containerd-version"],
  "describe-host": ["log-files"],
  "hand-over": ["hand-over-files", "hand-over-records"],
  "guard-existing-etcd": ["existing-etcd"],
  diagnose: ["diagnose-host", "diagnose-node"],
  repair: ["binaries", "repair-kubelet", "repair-etcd"],
};

/** A step's whole contract. Each preparation begins with prepare-base.sh, and kubelet.sh names the optional settings of all nodes. */
function contractOf(step: string): { required: string[]; mayBeEmpty: string[] } {
  const scripts = [step];
  if (step.startsWith("prepare-")) scripts.unshift("prepare-base");
  if (partsOf[step]?.includes("kubelet")) scripts.push("kubelet");
  const contracts = scripts.map(scriptContract);
  return {
    required: contracts.flatMap(({ required }) => required),
    mayBeEmpty: contracts.flatMap(({ mayBeEmpty }) => mayBeEmpty),
  };
}

it("reads the definitions as they are, with their shared groups", () => {
  expect(typed.get("addons")).toEqual([
    "HOST_NAME",
    "CNI_MANIFEST",
    "CNI_CHART",
    "KUBEADM_CONFIG",
    "KUBE_PROXY_CONFIG",
    "DRAIN_RBAC",
    "DNS_ADDRESS",
    "DNS_DOMAIN",
    "POD_NETWORK_HELP",
    "DUAL_STACK",
    "CLIENT_ENVIRONMENT",
    "NODE_DNS",
  ]);
  expect(typed.get("prepare-load-balancer")).toEqual(
    expect.arrayContaining(["APT_SOURCE", "PACKAGES"]),
  );
});

it("every step has a script, and every script is installed on the hosts of some role", () => {
  // A claim needs nothing that steps share, and no lock: a teardown waits for it.
  expect([...scriptNames("steps"), "claim"].sort()).toEqual([...typed.keys()].sort());
  const installed = new Set(
    roles.flatMap((role) =>
      [...installedScripts(role).keys()].map((path) => path.split("/").at(-1)),
    ),
  );
  const missing = scriptNames("steps", "shared").filter((name) => !installed.has(`${name}.sh`));
  const brought = stepNames.filter((step) => steps[step].roles === undefined && step !== "claim");
  const ofTheirPrograms = [
    ...["log-files", "sections", "services", "conversion", "layout"],
    ...(steps.repair.needs ?? []),
    ...["debian-trial", "hand-over-files", "hand-over-records", "former-installer"],
    ...[
      "former-network",
      "guard",
      "node-guard",
      "check-load-balancer",
      "check-link",
      "close-connections",
      "peers",
      "preflight-firewall",
      "preflight-ipv6",
      "preflight-owner",
      "preflight-routes",
      "preflight-servers",
      "preflight-warnings",
      "sftp",
      "volume-archive",
    ],
  ];
  expect(missing.sort()).toEqual([...brought, ...ofTheirPrograms].sort());
  expect(brought.filter((step) => steps[step].program === undefined)).toEqual(["preflight"]);
});

describe.each([...typed.keys()])("%s", (step) => {
  const { required, mayBeEmpty } = contractOf(step);

  it("takes in shell what it takes in TypeScript, each once", () => {
    expect([...required, ...mayBeEmpty].sort()).toEqual([...(typed.get(step) ?? [])].sort());
  });

  it("uses no parameter that it does not name, and names none that it does not use", () => {
    const common = [
      "lib",
      "proxy",
      "debian",
      "debian-repositories",
      "packages",
      "node",
      "cluster",
      "members",
      "etcdctl",
      "restore",
      "adoptee",
    ];
    const files = [...(partsOf[step] ?? []), "prepare-base", "etcd-member", ...common, step];
    const body = files
      .map(scriptText)
      .join("\n")
      .split("\n")
      .filter((line) => !line.trimStart().startsWith(": "))
      .join("\n");
    const unused = [...required, ...mayBeEmpty].filter(
      (name) => !new RegExp(`\\b${name}\\b`).test(body),
    );
    expect(unused).toEqual([]);
    const parameters = new Set([...typed.values()].flat());
    const used = [...scriptText(step).matchAll(/\$\{?([A-Z0-9_]{2,})\b/g)].map(
      (found) => found[1] ?? "",
    );
    const own = [...scriptText(step).matchAll(/^([A-Z0-9_]+)=/gm)].map((found) => found[1] ?? "");
    // begin_turn leaves its result in the variable that end-turn gets as a parameter.
    const results = /\bbegin_turn /.test(scriptText(step)) ? ["TURN_BEGUN"] : [];
    const known = new Set([...required, ...mayBeEmpty, ...own, ...results]);
    expect(used.filter((name) => parameters.has(name) && !known.has(name))).toEqual([]);
  });
});
