import { readFileSync } from "node:fs";
import { join } from "node:path";

import {
  imageSettings,
  withRenderedImage,
} from "../../../../cli/commands/adopt/controlPlanes/images";
import { intentOf } from "../../../../cli/commands/adopt/controlPlanes/intent";
import {
  clusterConfigurationWithExtras,
  commonEditsOf,
  extrasOf,
  patchesOf,
  podEditsOf,
} from "../../../../cli/commands/adopt/controlPlanes/settings";
import {
  staticPodIn,
  type Component,
  type StaticPod,
} from "../../../../cli/commands/adopt/controlPlanes/staticPod";
import { Findings } from "../../../../cli/commands/adopt/findings";
import { kubeadmApi } from "../../../../config/constants/versions";

const api = "kube-apiserver";
type Replacement = readonly [string | RegExp, string];

const flags = (...lines: string[]): Replacement => [
  /(?=    image:)/,
  lines.map((line) => `    - ${line}\n`).join(""),
];

describe.each(["1.30.3", "1.37.2"])("a manifest of kubeadm %s", (version) => {
  let findings: Findings;
  beforeEach(() => (findings = new Findings()));

  const said = (): string[] => findings.all.map(({ kind, problem }) => `${kind}: ${problem}`);

  /** The fixtures are what that kubeadm renders, without some flags, probes and mounts. */
  function text(component: Component, ...edits: readonly Replacement[]): string {
    const plain = readFileSync(join(__dirname, "fixtures", `${component}-${version}.yaml`), "utf8");
    return edits.reduce((result, [from, to]) => result.replace(from, to), plain);
  }
  const pod = (component: Component, ...edits: readonly Replacement[]): StaticPod =>
    staticPodIn(component, text(component, ...edits)) as StaticPod;
  const intent = (component: Component, ...edits: readonly Replacement[]) =>
    intentOf(pod(component, ...edits), pod(component), true, findings.about("cp1"));
  const settings = (component: Component, ...edits: readonly Replacement[]) =>
    clusterConfigurationWithExtras(
      extrasOf(intent(component, ...edits), pod(component), kubeadmApi(version)),
    );

  it("needs no settings as it is", () => {
    expect([settings(api), settings("etcd"), said()]).toEqual([{}, {}, []]);
  });

  it("has flags in every form that the component reads", () => {
    const edit = flags(
      "--event_ttl",
      "2h",
      "-v=2",
      "--profiling",
      "--feature-gates=A=true",
      "--feature-gates=B=false",
    );
    expect(settings(api, edit)).toEqual({
      apiServer: {
        extraArgs: {
          "event-ttl": "2h",
          v: "2",
          profiling: "true",
          "feature-gates": "A=true,B=false",
        },
      },
    });
  });

  it("keeps a repeated flag where kubeadm can", () => {
    const [name, value] = ["service-account-key-file", "/etc/kubernetes/pki/old.pub"];
    const both = [
      { name, value: "/etc/kubernetes/pki/sa.pub" },
      { name, value },
    ];
    expect(settings(api, flags(`--${name}=${value}`))).toEqual({
      apiServer: { extraArgs: version === "1.30.3" ? { [name]: value } : both },
    });
  });

  it("gives a removed flag the component's own default", () => {
    expect(settings(api, [/.*--enable-admission-plugins.*\n/, ""])).toEqual({
      apiServer: { extraArgs: { "enable-admission-plugins": "" } },
    });
  });

  it("does not repeat how an etcd member has joined", () => {
    const joined = flags("--initial-cluster-state=existing", "--initial-cluster-token=a");
    expect(
      settings("etcd", [/--initial-cluster=.*/, "$&,cp2=https://10.0.0.12:2380"], joined),
    ).toEqual({});
  });

  it.each<[Component, Replacement, string]>([
    [
      "etcd",
      [/\/var\/lib\/etcd/g, "/data/etcd"],
      "etcd has --data-dir=/data/etcd, and kubeadm-ha needs --data-dir=/var/lib/etcd",
    ],
    ["etcd", flags("--force-new-cluster"), "etcd has --force-new-cluster=true"],
    ["etcd", ["--name=cp1", "--name=one"], "etcd has --name=one"],
    [
      api,
      ["path: /etc/kubernetes/pki", "path: /srv/pki"],
      "kube-apiserver does not see the host's /etc/kubernetes/pki",
    ],
    [api, ["127.0.0.1:2379", "10.0.0.31:2379"], "kube-apiserver does not use the etcd on its host"],
  ])("is refused for %s with %j", (component, edit, problem) => {
    intent(component, edit);
    expect(said()).toEqual([expect.stringContaining(`obstacle: ${problem}`)]);
  });

  it("is not read if it runs something else, or is no YAML", () => {
    expect(staticPodIn(api, text(api, ["- kube-apiserver", "- /bin/wrapper"]))).toBeUndefined();
    expect(staticPodIn(api, text(api, ["spec:", "spec: ["]))).toBeUndefined();
  });

  it("becomes a patch of only what differs, with a date as text", () => {
    const edited = pod(
      "etcd",
      ["  annotations:\n", "$&    changed: 2026-01-05\n"],
      ["cpu: 100m", "cpu: 0.1"],
      ["memory: 100Mi", "memory: 1Gi"],
      [/    - mountPath: \/etc\/kubernetes\/pki\/etcd\n.*\n/, ""],
    );
    const volumeMounts = [{ mountPath: "/etc/kubernetes/pki/etcd", $patch: "delete" }];
    expect(patchesOf(podEditsOf(edited, pod("etcd")))).toEqual({
      etcd: {
        metadata: { annotations: { changed: "2026-01-05" } },
        spec: {
          containers: [{ name: "etcd", resources: { requests: { memory: "1Gi" } }, volumeMounts }],
        },
      },
    });
  });

  it("shares no mount whose volume differs between hosts", () => {
    const editsWith = (path: string) =>
      podEditsOf(
        pod(
          "etcd",
          ["    volumeMounts:\n", "$&    - { name: logs, mountPath: /logs }\n"],
          ["  volumes:\n", `$&  - { name: logs, hostPath: { path: ${path} } }\n`],
        ),
        pod("etcd"),
      );
    expect(commonEditsOf([editsWith("/a"), editsWith("/a")])).toHaveLength(2);
    expect(commonEditsOf([editsWith("/a"), editsWith("/b")])).toEqual([]);
  });

  it("keeps the newest etcd, also if no host has the kubeadm to compare with", () => {
    const members = ["3.9.9-0", "3.9.10-0"].map((tag) => pod("etcd", [/(?<=\/etcd:).*/, tag]));
    expect(imageSettings(members, version, undefined, findings.about())).toEqual({
      etcd: { local: { imageTag: "3.9.10-0" } },
    });
    expect(imageSettings([pod(api), pod("etcd")], version, undefined, findings.about())).toEqual(
      {},
    );
  });

  it("loses an image of its own, which no upgrade would change", () => {
    withRenderedImage(
      intent(api, ["kube-apiserver:v", "kube-apiserver-fips:v"]),
      pod(api),
      findings.about(),
    );
    expect(said()).toEqual([expect.stringMatching(/^loss: kube-apiserver runs the image .*-fips/)]);
  });
});
