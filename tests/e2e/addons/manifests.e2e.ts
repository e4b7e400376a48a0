import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { gitopsFile, gitopsManifest, gitopsState, playFlux } from "../support/applications/gitops";
import { eventually } from "../support/eventually";
import { drift, driftOf, expectNoDrift, runRepair } from "../support/hosts/drift";
import { planOf } from "../support/suite/plan";
import { pulumiFiles } from "../support/suite/pulumiFiles";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-addons-"));
const file = path.join(folder, "shop.yaml");
const password = "open-sesame";

/** Each object comes before what it needs. */
const shop = (color: string, secret: string): string => `
apiVersion: shop.test/v1
kind: Offer
metadata: { name: first, namespace: shop }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web, color: ${color} } }
    spec:
      containers:
        - name: web
          image: registry.k8s.io/pause:3.10.2
          envFrom: [{ secretRef: { name: login } }]
---
apiVersion: v1
kind: Secret
metadata: { name: login, namespace: shop }
stringData: { password: ${secret} }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: offers.shop.test }
spec:
  group: shop.test
  scope: Namespaced
  names: { kind: Offer, plural: offers }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
---
apiVersion: v1
kind: Namespace
metadata: { name: shop }
`;
const map = (name: string): string =>
  `---\napiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name} }\n`;
const withData = [
  "Offer.shop.test/shop/first",
  "PersistentVolumeClaim/shop/data",
  "CustomResourceDefinition/offers.shop.test",
  "Namespace/shop",
];

/** The autoscaler raises the replicas to its minimum, for which it needs no metrics. */
const autoscaled = `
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

const settings =
  (values: Readonly<Record<string, unknown>>): Edit =>
  ({ config }) => {
    for (const [key, value] of Object.entries(values)) config[`kubeadm-ha:${key}`] = value;
  };
const existing = async (what: string): Promise<string[]> =>
  (await pair.kubectl(`get ${what} --ignore-not-found -o name`)).split("\n").filter(Boolean);
const rolledOut = (what: string): Promise<string> =>
  eventually(120, () => pair.kubectl(`rollout status --timeout=15s ${what}`));

beforeAll(async () => {
  writeFileSync(file, shop("red", `${password}-1`) + map("moves") + map("leaves"));
  await pair.ensureCluster(settings({ addons: [{ name: "shop", file }] }));
});

// The stack keeps the step that prunes, which other scenarios do not expect.
afterAll(async () => {
  rmSync(folder, { recursive: true });
  await pair.removeHosts();
});

describe("an add-on", () => {
  it("is added, with a custom resource and its CRD", async () => {
    await rolledOut("-n shop deployment/web");
    expect(await existing("-n shop offers")).toEqual(["offer.shop.test/first"]);
    const owner = "-o jsonpath='{.metadata.annotations.kubeadm-ha/owner}'";
    expect(await pair.kubectl(`-n kube-flannel get ds kube-flannel-ds ${owner}`)).toBe(
      "pod-network",
    );
  });

  it("is changed, and the preview shows the lines but no Secret", async () => {
    const uid = "get configmap moves -o jsonpath='{.metadata.uid}'";
    const before = await pair.kubectl(uid);
    writeFileSync(file, shop("blue", `${password}-2`));
    const other = { name: "other", manifest: map("moves") };
    pair.writeStackFile(settings({ addons: [{ name: "shop", file }, other] }));
    const preview = await pair.pulumiPreview(["--diff"]);
    expect(preview.output).toMatch(/- +color: red\n +\+ +color: blue\n/);
    expect(preview.output).toMatch(/- +name: leaves\n/);

    const { changed, output } = await pair.pulumiUp();
    expect(changed.filter((line) => !line.includes(" addon-"))).toEqual([
      "updated apply-manifests",
    ]);
    await rolledOut("-n shop deployment/web");
    expect(await existing("-n shop pods -l color=blue")).toHaveLength(1);
    const stored = await pair.kubectl("-n shop get secret login -o jsonpath='{.data.password}'");
    expect(atob(stored)).toBe(`${password}-2`);
    expect([await pair.kubectl(uid), await existing("configmap/leaves")]).toEqual([before, []]);

    expect(preview.output + output).not.toContain(password);
    const plain = [...pulumiFiles(pair.lab)].filter(([, text]) => text.includes(password));
    expect(plain.map(([name]) => name)).toEqual([]);
    const search = `grep -rlsF ${password} /var/log /var/lib/kubeadm-ha /run/{log,kubeadm-ha} /tmp`;
    expect((await pair.onHost("cp1", search)).stdout).toBe("");
  });

  it("is removed, but for its namespace, CRD, custom resource and volume", async () => {
    pair.writeStackFile();
    expect((await pair.pulumiUp()).output).toContain(`addonsMayDelete: [${withData.join(", ")}]`);
    expect(await existing("-n shop deployments,secrets,offers,pvc")).toEqual([
      "offer.shop.test/first",
      "persistentvolumeclaim/data",
    ]);
    expect(await existing("configmap/moves")).toEqual([]);
  });

  it("loses these when the stack file names them", async () => {
    pair.writeStackFile(settings({ addonsMayDelete: withData }));
    await pair.pulumiUp();
    expect(await existing("namespace/shop crd/offers.shop.test")).toEqual([]);
  });
});

describe("an add-on that a GitOps controller has updated", () => {
  const gitops = { name: "gitops", file: gitopsFile };
  const other = {
    name: "other",
    manifest: "{apiVersion: v1, kind: ConfigMap, metadata: {name: other, namespace: default}}",
  };
  const changedFile = path.join(folder, "gitops.yaml");
  const write = (...addons: object[]): void => pair.writeStackFile(settings({ addons }));
  const applyAll = (): Promise<unknown> =>
    pair.pulumiUp(["--replace", "**Command::*-apply-manifests"]);

  it("stays as it is when an unrelated add-on is added", async () => {
    write(gitops);
    await pair.pulumiUp();
    expect(await gitopsState(pair)).toBe("1 v1");
    await playFlux(pair);
    write(gitops, other);
    const plan = await planOf(pair);
    expect(plan).toContain("create ConfigMap/default/other");
    expect(plan).not.toMatch(/gitops|all add-ons again/);
    await pair.pulumiUp();
    expect(await existing("configmap/other")).toEqual(["configmap/other"]);
    expect(await gitopsState(pair)).toBe("3 v2");
  });

  it("is set back by the manual's --replace", async () => {
    await applyAll();
    expect(await gitopsState(pair)).toBe("1 v1");
  });

  describe("with `bootstrap: true`", () => {
    it("survives that setting, and a change of its own manifest", async () => {
      await playFlux(pair);
      write({ ...gitops, bootstrap: true }, other);
      await pair.pulumiUp();
      expect(await gitopsState(pair)).toBe("3 v2");
      writeFileSync(changedFile, gitopsManifest.replace("value: v1", "value: v1.1"));
      write({ ...gitops, file: changedFile, bootstrap: true }, other);
      expect(await planOf(pair)).not.toContain("change Deployment/default/gitops");
      await pair.pulumiUp();
      expect(await gitopsState(pair)).toBe("3 v2");
    });

    it("survives the --replace that brings back another add-on's object", async () => {
      await pair.kubectl("delete configmap other");
      await applyAll();
      expect(await existing("configmap/other")).toEqual(["configmap/other"]);
      expect(await gitopsState(pair)).toBe("3 v2");
    });

    it("is ignored by `drift` even if it is missing, and is then installed again", async () => {
      await pair.kubectl("delete deployment gitops");
      expect(await driftOf(pair)).toMatchObject({
        code: 0,
        objects: { state: "clean", differences: [], ignored: [] },
      });
      await applyAll();
      expect(await gitopsState(pair)).toBe("1 v1.1");
    });

    it("survives its removal from the stack file, which prunes the other add-on", async () => {
      await playFlux(pair);
      write();
      const plan = await planOf(pair);
      expect(plan).toContain("delete ConfigMap/default/other");
      expect(plan).not.toMatch(/delete .*Deployment\/default\/gitops/);
      await pair.pulumiUp();
      expect(await existing("configmap/other")).toEqual([]);
      expect(await gitopsState(pair)).toBe("3 v2");
    });
  });
});

describe("metrics-server", () => {
  const own = "-n kube-system -l k8s-app=metrics-server";

  it("is switched on in the running cluster, and serves `kubectl top`", async () => {
    pair.writeStackFile(settings({ metricsServer: true }));
    await pair.pulumiUp();
    expect(await pair.kubectl("top nodes --no-headers")).toMatch(/^cp1 +\d+m .*\nw1 +\d+m /);
    await rolledOut("-n kube-system deployment/metrics-server");
    const nodes = await pair.kubectl(`get pods ${own} -o jsonpath='{..spec.nodeName}'`);
    expect(nodes.split(" ").sort()).toEqual(["cp1", "w1"]);
    expect(await pair.kubectl(`get deployments,apiservices ${own} -o json`)).not.toMatch(
      /insecure-tls|"insecureSkipTLSVerify": true/,
    );
    await expectNoDrift(pair, ["lb", "cp1", "w1"]);
  });

  it("holds up no step while it is down, and is switched off", async () => {
    await pair.kubectl("-n kube-system scale deployment metrics-server --replicas=0");
    await eventually(60, () =>
      pair.kubectl(
        "wait --timeout=15s --for=condition=Available=false apiservice/v1beta1.metrics.k8s.io",
      ),
    );
    pair.writeStackFile();
    const again = ["check-members", "addons", "w1-update"];
    await pair.pulumiUp(again.flatMap((name) => ["--replace", `**Command::cluster-${name}`]));
    expect(await existing(`apiservices,deployments,secrets,clusterroles ${own}`)).toEqual([]);
  });
});

// These tests come last, because they leave the load balancer stopped.
describe("`kubeadm-ha drift`", () => {
  beforeAll(async () => {
    writeFileSync(file, autoscaled);
    pair.writeStackFile(settings({ addons: [{ name: "shop", namespace: "shop", file }] }));
    await pair.pulumiUp();
  });

  it("finds nothing in an untouched add-on, although an autoscaler has changed a Deployment", async () => {
    const replicas = "-n shop get deployment web -o jsonpath={.spec.replicas}";
    await eventually(60, async () => expect(await pair.kubectl(replicas)).toBe("2"));
    const { code, objects } = await driftOf(pair);
    expect({ code, objects }).toMatchObject({
      code: 0,
      objects: {
        ...{ state: "clean", compared: 14, differences: [] },
        ignored: [{ fields: ["spec.replicas"], managers: ["kube-controller-manager"] }],
      },
    });
  });

  it("reports changed and deleted objects without values, and the printed command repairs them", async () => {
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
      "3 hosts without drift\n3 objects with drift, 11 objects without drift\n",
    );
    const forms = [password, btoa(password.slice(0, 9))];
    for (const form of forms) expect(stdout + stderr).not.toContain(form);
    const search = `grep -rlsF -e ${forms.join(" -e ")} /var/log /var/lib/kubeadm-ha /run/{log,kubeadm-ha} /tmp`;
    expect((await pair.onHost("cp1", search)).stdout).toBe("");

    await runRepair(pair, stdout.trimEnd().split("\n").at(-1) ?? "false");
    expect(await driftOf(pair)).toMatchObject({ code: 0, objects: { compared: 14 }, repair: null });
  });

  it("ends with 2 if the API does not answer", async () => {
    await pair.outputOf("lb", "systemctl stop haproxy");
    const { code, stdout, stderr } = await drift(pair);
    console.log(stdout + stderr);
    expect(code).toBe(2);
    expect(stdout).toContain("not checked: cp1: the Kubernetes API does not answer");
    expect(stdout).toContain("kubeadm-ha repair lb");
    expect((await driftOf(pair)).repair).toContain("cluster-lb-configure");
  });
});
