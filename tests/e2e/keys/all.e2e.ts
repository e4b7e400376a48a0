import { attempt } from "../../../lab/process";
import { productCommand } from "../../../lab/pulumi";
import { clientOf, keyReplacement, kubectlWith, statusesFor } from "../support/cluster/credentials";
import { hardened, storedSecret } from "../support/cluster/hardening";
import { readyNodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { killDuringUp } from "../support/faults/interruption";
import { expectNoDrift } from "../support/hosts/drift";
import { createSnapshot, restoring } from "../support/restore/backup";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { openShop, underLoad } from "../support/writes/underLoad";

const cluster = suite("pair");
const controlPlanes = ["cp1"];
/** The only API server restarts in each phase. `life/long` measures the pauses with three. */
const restarting = { apiGap: 120 };
const onAll = (status: number) => controlPlanes.map(() => status);
const statuses = (credential: string, path?: string) =>
  statusesFor(cluster, controlPlanes, credential, path);

function write(keys: object | undefined, ...edits: Edit[]): void {
  cluster.writeStackFile((stack) => {
    hardened(stack);
    stack.config["kubeadm-ha:metricsServer"] = true;
    if (keys) stack.config["kubeadm-ha:keys"] = keys;
    edits.forEach((edit) => edit(stack));
  });
}
const inPhase = (phase: string): void => write({ credentials: 2, replace: { phase } });
const withW2: Edit = ({ config }) =>
  void config["kubeadm-ha:workers"].push(cluster.hostEntry("w2", 22));

const containers = () =>
  cluster.kubectl(
    "-n kube-system get pods -l tier=control-plane -o jsonpath='{..containerStatuses[*].containerID}'",
  );
const trustedByAggregation = () =>
  cluster.kubectl(
    "-n kube-system get configmap extension-apiserver-authentication -o jsonpath='{.data.client-ca-file}'",
  );
const expectMetrics = () =>
  eventually(120, async () =>
    expect(await cluster.kubectl("top nodes --no-headers")).toMatch(/^(\w+ +\d+m .*\n?){2,}$/),
  );
const password = () => cluster.kubectl("get secret login -o jsonpath='{.data.password}'");
const stored = () => storedSecret(cluster, "cp1", "default", "login");

let snapshot: string;
let person: string;
const old = { kubeconfig: "", token: "", kubelet: "", ca: "" };

/** The old kubeconfig, an old token and an old kubelet certificate. */
async function expectOldOnes(status: number): Promise<void> {
  const credentials = [clientOf(old.kubeconfig), old.token, old.kubelet];
  const answers = await Promise.all(credentials.map((one) => statuses(one, "/apis")));
  expect(answers).toEqual(credentials.map(() => onAll(status)));
}

beforeAll(async () => {
  write(undefined);
  await cluster.freshHosts();
  await cluster.pulumiUp();
  await cluster.kubectl("label namespace default pod-security.kubernetes.io/enforce=baseline");
  await openShop(cluster);
  await cluster.kubectl("create secret generic login --from-literal=password=open-sesame");
  snapshot = await createSnapshot(cluster);
  old.token = await cluster.kubectl("create token default --duration=2h");
  old.kubelet = await cluster.outputOf("w1", "cat /var/lib/kubelet/pki/kubelet-client-current.pem");
  old.ca = await cluster.outputOf("w1", "cat /etc/kubernetes/pki/ca.crt");
});

// The next scenarios expect a cluster with its first keys.
afterAll(async () => {
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await cluster.removeHosts();
});

it("a revoked kubeconfig is refused, and nothing restarts", async () => {
  const revoked = clientOf(await cluster.stackOutput<string>("kubeconfig"));
  expect(await statuses(revoked)).toEqual(onAll(200));
  const before = await containers();
  write({ credentials: 2 });
  const kubeconfig = await cluster.outputOf("cp1", "cat /etc/kubernetes/admin.conf");
  await underLoad(cluster, "revoking", () => cluster.pulumiUp(), { kubeconfig });
  old.kubeconfig = await cluster.stackOutput<string>("kubeconfig");
  expect(await statuses(revoked)).toEqual(onAll(403));
  expect(await statuses(clientOf(old.kubeconfig))).toEqual(onAll(200));
  expect(await containers()).toBe(before);
});

it("the phase trust keeps all credentials valid, and status names the pods to restart", async () => {
  inPhase("trust");
  await underLoad(cluster, "the phase trust", () => cluster.pulumiUp(), restarting);
  await expectOldOnes(200);
  expect(await keyReplacement(cluster)).toMatchObject({
    hasEnded: true,
    pods: Array(2).fill(expect.stringMatching(/^default\/shop-/)),
    next: expect.stringContaining("phase switch"),
  });
  const { program, args, options } = await productCommand(cluster.lab, "kubeconfig", [
    "--user=alice",
  ]);
  person = (await attempt(program, args, { ...options, timeout: 120 })).stdout;
  expect(await kubectlWith(cluster, person, "auth whoami")).toContain("alice");
});

it("the phase switch ends after it was killed, and renews tokens and Secrets", async () => {
  inPhase("switch");
  await underLoad(
    cluster,
    "the phase switch, killed once",
    async () => {
      const line = "update-control-plane: renewing certificates";
      await killDuringUp(cluster, { on: "cp1", line, resource: "cp1-update" });
      inPhase("drop");
      await expect(cluster.pulumiPreview()).rejects.toThrow("switch, which has not ended");
      inPhase("switch");
      await cluster.pulumiUp();
    },
    restarting,
  );
  await expectOldOnes(200);
  await expect(kubectlWith(cluster, old.kubeconfig, "get nodes")).rejects.toThrow("x509");
  expect(await stored()).toMatch(/^k8s:enc:secretbox:v1:kubeadm-ha-2:/);
  const keyOf = (token: string) => token.split(".")[0];
  const tokens = await cluster.outputOf(
    "w1",
    // Some tokens are only readable for their pod's user.
    "grep -hs . /var/lib/kubelet/pods/*/volumes/*projected/kube-api-access-*/token || true",
  );
  const fresh = await cluster.kubectl("create token default");
  expect(keyOf(fresh)).not.toBe(keyOf(old.token));
  expect(new Set(tokens.split("\n").map(keyOf))).toEqual(new Set([keyOf(fresh)]));
});

it("after the phase drop, the old kubeconfig, token and kubelet certificate are refused", async () => {
  inPhase("drop");
  await underLoad(cluster, "the phase drop", () => cluster.pulumiUp(), restarting);
  await expectOldOnes(401);
  expect(await trustedByAggregation()).not.toContain(old.ca);
  expect(await kubectlWith(cluster, person, "auth whoami")).toContain("alice");
  await expectMetrics();
  await expectNoDrift(cluster, ["lb", ...controlPlanes, "w1"]);
});

it("a snapshot from before is restored, without making anything valid again, and a new node joins", async () => {
  const restore = restoring({ from: snapshot, reason: "older than the keys", evenIfHealthy: true });
  write({ credentials: 2 }, withW2, restore);
  await cluster.addHosts();
  await cluster.pulumiUp();
  expect(await readyNodes(cluster)).toEqual([...controlPlanes, "w1", "w2"]);
  await expectOldOnes(401);
  expect(await trustedByAggregation()).not.toContain(old.ca);
  expect(
    await cluster.kubectl(
      "get clusterrolebinding kubeadm-ha:admins -o jsonpath={..subjects..name}",
    ),
  ).toBe("kubeadm-ha:admins:2");
  expect(atob(await password())).toBe("open-sesame");
  expect(await stored()).toMatch(/^k8s:enc:secretbox:v1:kubeadm-ha-2:/);
  await expectMetrics();
  await cluster.pulumiPreview(["--expect-no-changes"]);
});
