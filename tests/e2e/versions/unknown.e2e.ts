// A kubeadm-ha that knows Kubernetes only up to 1.33 takes its cluster to 1.34. It is a copy of today's sources without the later facts.
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { attempt } from "../../../lab/process";
import { productCommand } from "../../../lab/pulumi";
import { lowerKnownMinors } from "../../support/lowerKnownMinors";
import { copySources } from "../../support/package";
import { nodes } from "../support/cluster/nodes";
import { linkToLab } from "../support/suite/earlierCommit";
import { fail, succeed } from "../support/suite/pulumiRun";
import { kubernetes } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { expectKubeadmContent, kubernetesVersion } from "../support/upgrade";

const [known, unknown] = ["1.33.4", "1.34.3"];
const cluster = suite("pair");
const root = realpathSync(mkdtempSync(path.join(tmpdir(), "kubeadm-ha-lowered-")));
const lowered = { ...cluster.lab, root };
const up = ["up", "--yes", "--skip-preview"];

function writeAllowed(version: string): void {
  cluster.writeStackFile((stack) => {
    kubernetesVersion(version)(stack);
    kubernetes({ allowUnknownMinor: 34 })(stack);
  });
}

beforeAll(async () => {
  await copySources(root);
  linkToLab(root);
  lowerKnownMinors(root, 33);
  cluster.writeStackFile(kubernetesVersion(known));
  await cluster.freshHosts();
  await succeed(lowered, up);
});

afterAll(async () => {
  rmSync(root, { recursive: true });
  await cluster.removeHosts();
});

it("without the setting, the run is refused, and names the setting and the update", async () => {
  cluster.writeStackFile(kubernetesVersion(unknown));
  expect(await fail(lowered, up)).toMatch(
    /knows Kubernetes up to 1\.33; update kubeadm-ha .* set kubernetes\.allowUnknownMinor: 34 /,
  );
});

it("with the setting, `kubeadm-ha upgrade` finds the route clear, and guesses no etcd", async () => {
  writeAllowed(known);
  const args = [unknown, "--dry-run", "--json"];
  const { program, args: all, options } = await productCommand(lowered, "upgrade", args);
  const { code, stdout, stderr } = await attempt(program, all, { ...options, timeout: 600 });
  if (code !== 0) throw new Error(stdout + stderr);
  expect(JSON.parse(stdout).runs).toEqual([
    { kubernetes: unknown, etcd: null, intermediateEtcd: null },
  ]);
});

it("a copy beside a manifest stops the upgrade, and is named", async () => {
  const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
  await cluster.outputOf("cp1", `cp ${manifest} ${manifest}.bak`);
  writeAllowed(unknown);
  const output = await fail(lowered, up);
  await cluster.outputOf("cp1", `mv ${manifest}.bak /root/`);
  expect(output).toContain(`${manifest}.bak also defines kube-system/kube-apiserver`);
});

it("the run says what is unchecked, and the cluster gets what the new kubeadm wants", async () => {
  writeAllowed(unknown);
  const { output } = await succeed(lowered, up);
  expect(output).toMatch(/kubeadm-ha does not know Kubernetes 1\.34, .* Unchecked are: /);
  expect([...(await nodes(cluster)).values()]).toMatchObject(
    ["cp1", "w1"].map((name) => ({ name, version: `v${unknown}` })),
  );
  await expectKubeadmContent(cluster, unknown);
  // The lowered copy has none of these tags.
  const images = await cluster.kubectl("-n kube-system get pods -o jsonpath='{..image}'");
  for (const image of ["/etcd:3.6.5-0", "/coredns:v1.12.1"]) expect(images).toContain(image);
  expect(await cluster.outputOf("w1", "cat /etc/containerd/config.toml")).toContain("pause:3.10.1");
});

it("today's kubeadm-ha, which knows 1.34, has nothing to change, and asks to remove the setting", async () => {
  const { output } = await cluster.pulumiPreview(["--expect-no-changes"]);
  expect(output).toContain("kubernetes.allowUnknownMinor: 34 has no effect");
});
