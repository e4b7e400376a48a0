import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { eventually } from "../support/eventually";
import { drift, driftOf, runRepair } from "../support/hosts/drift";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-drift-"));
const file = path.join(folder, "shop.yaml");
const password = "open-sesame";

/** The autoscaler raises the replicas to its minimum, for which it needs no metrics. */
const shop = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "registry.k8s.io/pause:3.10.2" }]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 2
  maxReplicas: 3
---
apiVersion: v1
kind: Secret
metadata: { name: login }
stringData: { password: ${password}-1 }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
`;

beforeAll(async () => {
  writeFileSync(file, shop);
  await pair.ensureCluster(({ config }) => {
    config["kubeadm-ha:addons"] = [{ name: "shop", namespace: "shop", file }];
  });
});

// The stack keeps the step that prunes, which other scenarios do not expect.
afterAll(async () => {
  rmSync(folder, { recursive: true });
  await pair.removeHosts();
});

it("an untouched cluster has no drift, although an autoscaler has changed a Deployment", async () => {
  const replicas = "-n shop get deployment web -o jsonpath={.spec.replicas}";
  await eventually(60, async () => expect(await pair.kubectl(replicas)).toBe("2"));
  const { code, objects } = await driftOf(pair);
  expect({ code, objects }).toMatchObject({
    code: 0,
    objects: {
      ...{ state: "clean", compared: 10, differences: [] },
      ignored: [{ fields: ["spec.replicas"], managers: ["kube-controller-manager"] }],
    },
  });
});

it("changed and deleted objects are reported without values, and the printed command repairs them", async () => {
  await pair.kubectl("-n kube-flannel label --overwrite configmap kube-flannel-cfg tier=mine");
  await pair.kubectl("-n shop delete configmap settings");
  await pair.kubectl("-n shop patch secret login --patch-file /dev/stdin", {
    input: JSON.stringify({ stringData: { password: `${password}-2` } }),
  });
  const { code, stdout, stderr } = await drift(pair);
  console.log(stdout + stderr);
  expect(code).toBe(1);
  expect(stdout).toContain(`objects in the cluster
  ConfigMap/kube-flannel/kube-flannel-cfg of the pod network differs
    metadata.labels.tier
  Secret/shop/login of the add-on shop differs
    data.password
  ConfigMap/shop/settings of the add-on shop is missing
`);
  expect(stdout).toContain(
    "3 hosts without drift\n3 objects with drift, 7 objects without drift\n",
  );
  const forms = [password, btoa(password.slice(0, 9))];
  for (const form of forms) expect(stdout + stderr).not.toContain(form);
  const search = `grep -rlsF -e ${forms.join(" -e ")} /var/log /var/lib/kubeadm-ha /run/{log,kubeadm-ha} /tmp`;
  expect((await pair.onHost("cp1", search)).stdout).toBe("");

  await runRepair(pair, stdout.trimEnd().split("\n").at(-1) ?? "false");
  expect(await driftOf(pair)).toMatchObject({ code: 0, objects: { compared: 10 }, repair: null });
});

it("the command ends with 2 if the API does not answer", async () => {
  await pair.outputOf("lb", "systemctl stop haproxy");
  const { code, stdout, stderr } = await drift(pair);
  console.log(stdout + stderr);
  expect(code).toBe(2);
  expect(stdout).toContain("not checked: cp1: the Kubernetes API does not answer");
  expect(stdout).toContain("cluster-lb-configure");
});
