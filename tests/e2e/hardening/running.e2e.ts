import { benchmark, expectBenchmarkPasses } from "../support/cluster/benchmark";
import {
  anonymousStatus,
  auditLog,
  hardened,
  runPrivileged,
  storedSecret,
} from "../support/cluster/hardening";
import { sandboxImage } from "../support/cluster/sandboxImage";
import { containerStarts } from "../support/cluster/staticPods";
import { eventually } from "../support/eventually";
import { expectNoDrift } from "../support/hosts/drift";
import { failureOf } from "../support/messages/stepFailure";
import { kubernetes, type Edit } from "../support/suite/stackFile";
import { machines, three, threeMachines } from "../support/suite/threeMachines";
import { upWhileWriting } from "../support/writes/upWhileWriting";

const password = "open-sesame";

/** `monitoring` would weaken the profile. */
const plain: Edit = (stack) => {
  threeMachines(stack);
  delete stack.config["kubeadm-ha:monitoring"];
};

beforeAll(async () => {
  // The cluster begins as one of an earlier release does, with its Secrets in plain text.
  const unencrypted = kubernetes({ encryptSecrets: false });
  three.writeStackFile((stack) => [plain, unencrypted].forEach((edit) => edit(stack)));
  await three.freshHosts();
  await three.pulumiUp();
  await three.kubectl(`create secret generic before --from-literal=password=${password}`);
  await three.kubectl("create namespace legacy");
  // A pod needs its namespace's service account.
  await eventually(60, () => runPrivileged(three, "legacy", "agent"));
  three.writeStackFile((stack) => [plain, hardened].forEach((edit) => edit(stack)));
});

afterAll(() => three.removeHosts());

describe("a running cluster that gets the hardened profile", () => {
  it("fails checks of the benchmark before", async () => {
    const { failed } = await benchmark(three, "cp1");
    console.log(`without the profile, these fail: ${failed.join(" ")}`);
    expect(failed).toEqual(expect.arrayContaining(["1.1.12", "1.2.15", "1.2.16", "4.1.1"]));
    expect(await storedSecret(three, "cp1", "default", "before")).toContain(password);
    expect(await anonymousStatus(three, "cp1", "/version")).toBe(200);
  });

  it("first names the pod that would be refused, and changes no node", async () => {
    const starts = await containerStarts(three, machines);
    const before = await benchmark(three, "cp1");
    const output = await three.failingUp();
    const { step, fix } = failureOf(output, "cp1");
    expect(step).toBe("check-members");
    expect(output).toMatch(/legacy\/agent: privileged/);
    expect(fix).toContain("kubernetes.ignorePreflightErrors: [PodSecurity]");
    expect(await containerStarts(three, machines)).toEqual(starts);
    expect(await benchmark(three, "cp1")).toEqual(before);
  });

  it("loses no write while it is switched on", async () => {
    await three.kubectl("label namespace legacy pod-security.kubernetes.io/enforce=privileged");
    const { output } = await upWhileWriting(three, "the profile switched on", undefined, "cp3");
    expect(output).not.toContain("weakens");
  });

  it("passes the benchmark, and has not drifted", async () => {
    await expectBenchmarkPasses(three, machines);
    await expectNoDrift(three, machines);
  });

  it("has encrypted the Secret from before", async () => {
    const stored = await storedSecret(three, "cp1", "default", "before");
    expect(stored).toMatch(/^k8s:enc:/);
    expect(stored).not.toContain(password);
    const read = await three.kubectl("get secret before -o 'jsonpath={.data.password}'");
    expect(Buffer.from(read, "base64").toString()).toBe(password);
  });

  it("refuses a privileged pod, except where the namespace allows it", async () => {
    await expect(runPrivileged(three, "default", "agent")).rejects.toThrow(/violates PodSecurity/);
    await runPrivileged(three, "legacy", "second");
  });

  it("gives a new pod a seccomp filter and a limit of processes", async () => {
    const overrides = JSON.stringify({ spec: { nodeName: "cp2" } });
    const image = await sandboxImage(three);
    await three.kubectl(`-n legacy run plain --image=${image} --overrides='${overrides}'`);
    await eventually(90, () =>
      three.kubectl("-n legacy wait pod/plain --for=condition=Ready --timeout=5s"),
    );
    const path = "{.metadata.uid} {.status.containerStatuses[0].containerID}";
    const [uid = "", id = ""] = (
      await three.kubectl(`-n legacy get pod plain -o 'jsonpath=${path}'`)
    ).split(" ");
    const pid = `$(ctr -n k8s.io tasks ls | awk '$1 == "${id.replace("containerd://", "")}" { print $2 }')`;
    expect(await three.outputOf("cp2", `grep ^Seccomp: /proc/${pid}/status`)).toMatch(/\s2$/);
    const limit = `find /sys/fs/cgroup -path '*pod${uid.replaceAll("-", "_")}.slice/pids.max' -exec cat {} +`;
    expect(await three.outputOf("cp2", limit)).toBe("4096");
  });

  it("logs the creation of a Secret and of a token, without their contents", async () => {
    await three.kubectl(`create secret generic after --from-literal=password=${password}`);
    const token = await three.kubectl("create token default");
    const logs = await Promise.all(machines.map((name) => three.outputOf(name, `cat ${auditLog}`)));
    const lines = logs.join("\n").split("\n");
    const created = lines.filter((line) => line.includes('"verb":"create"'));
    expect(
      created.filter((line) => /"resource":"secrets".*"name":"after"/.test(line)),
    ).toHaveLength(1);
    expect(
      created.filter((line) => line.includes("/namespaces/default/serviceaccounts/default/token")),
    ).not.toEqual([]);
    const secrets = [password, Buffer.from(password).toString("base64"), token];
    expect(lines.filter((line) => secrets.some((one) => line.includes(one)))).toEqual([]);
    expect(await three.outputOf("cp1", `stat -c %a ${auditLog}`)).toBe("600");
  });

  it("answers anonymous requests only for its health", async () => {
    const paths = ["/healthz", "/livez", "/readyz?verbose", "/version", "/api"];
    for (const name of machines) {
      const statuses = await Promise.all(paths.map((path) => anonymousStatus(three, name, path)));
      expect(statuses).toEqual([200, 200, 200, 401, 401]);
    }
  });

  it("leaves nothing of the profile and of the machines' roles after pulumi destroy", async () => {
    await three.pulumiDestroy();
    const left = `getent passwd etcd; dpkg-statoverride --list '*kubelet*'; ls -d /var/{lib,log}/kubeadm-ha /etc/{haproxy,kubernetes} /etc/systemd/system/{,*/}kubeadm-ha* 2>/dev/null; true`;
    for (const name of machines)
      expect([name, await three.outputOf(name, left)]).toEqual([name, ""]);
  });
});
