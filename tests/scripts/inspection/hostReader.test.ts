import { HostReader } from "../../../cli/commands/adopt/hostReader";
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
let logins: number;

beforeEach(() => {
  [machine, logins] = [new Sandbox(), 0];
});
afterEach(() => machine.remove());

function host(user = "root") {
  const reader = new HostReader({ host: "cp1", port: 22, user, hostKey: undefined }, (script) => {
    logins += 1;
    // The sandbox would cut off what comes before the step's output, which is the reader's job here.
    const encoded = ["bash", "-o", "pipefail", "-c", "bash -s | base64"];
    const { code, stdout, stderr } = machine.run(encoded, `echo Welcome\n${script}`);
    return Promise.resolve({ code, stdout: Buffer.from(stdout, "base64").toString(), stderr });
  });
  return reader.as({ name: "cp1", address: "192.168.1.11", role: "control-plane" });
}

it("reads files as they are, each pattern once, and runs nothing that a pattern says", async () => {
  const files = { "/etc/a b/one.yaml": "ü\r\n\n", "/etc/a b/$(two).yaml": "", "/etc/c": "no end" };
  for (const [path, text] of Object.entries(files)) machine.write(path, text);
  const cp1 = host();
  const patterns = ["/etc/none", "/etc/a b/*.yaml", "/etc/a b", "/etc/c", "/$(touch /etc/ran)'"];
  expect(Object.fromEntries(await cp1.readFiles(patterns))).toEqual(files);
  expect([...(await cp1.readFiles(["/etc/c", "/etc/none"]))]).toEqual([["/etc/c", "no end"]]);
  expect([logins, machine.has("/etc/ran")]).toEqual([1, false]);
});

it("refuses a file that is too large", async () => {
  machine.write("/etc/log", "x".repeat(17 * 1024 * 1024));
  await expect(host().readFiles(["/etc/log"])).rejects.toThrow("cp1: /etc/log is too large");
});

it("tells an object from a missing one, and from an error", async () => {
  const ask = () => host().inspect("read-object", { API_PATH: "/api/v1/nodes" });
  machine.stub("kubectl", 'echo "Warning: old" >&2; printf %s "${*: -2}"');
  expect(await ask()).toBe("--raw /api/v1/nodes");
  machine.stub("kubectl", 'echo "Error from server (NotFound): no" >&2; exit 1');
  expect(await ask()).toBe("");
  machine.stub("kubectl", 'echo "error: Unauthorized" >&2; exit 1');
  await expect(ask()).rejects.toThrow(/^cp1: cannot read .*Unauthorized\n {2}fix: /);
});

it("names the binding that an administrator without rights may lack", async () => {
  machine.stub("kubectl", 'echo "Error from server (Forbidden): no" >&2; exit 1');
  await expect(host().inspect("read-object", { API_PATH: "/api/v1/nodes" })).rejects.toThrow(
    /fix: .*create clusterrolebinding kubeadm:cluster-admins/,
  );
});

it("tries the test pods only in a dry run, and tells a refusal from another error", async () => {
  const ask = () => host().inspect("try-test-pods", { IMAGE: "pause:1" });
  machine.stub("kubectl", 'echo "Warning: old" >&2; cat');
  expect(await ask()).toBe("");
  expect(machine.read("/stubs/calls")?.match(/create --raw .*/g)).toEqual([
    "create --raw /api/v1/namespaces/kube-system/pods?dryRun=All -f -",
    "create --raw /apis/apps/v1/namespaces/kube-system/daemonsets?dryRun=All -f -",
  ]);
  machine.stub("kubectl", 'echo "Warning: old" >&2; echo "Error: exceeded quota: q" >&2; exit 1');
  expect(await ask()).toBe("refused exceeded quota: q\n");
  machine.stub("kubectl", 'echo "Warning: old" >&2; echo EOF >&2; exit 1');
  expect(await ask()).toBe("failed EOF\n");
});

it("the digest changes with a manifest", async () => {
  const before = await host().inspect("digest-settings", {});
  machine.write("/etc/kubernetes/manifests/etcd.yaml", "edited");
  expect(before).toMatch(/^[0-9a-f]{16}\n$/);
  expect(await host().inspect("digest-settings", {})).not.toBe(before);
});

it("uses sudo for another user, and says if that is refused", async () => {
  machine.write("/etc/c", "text");
  machine.stub("sudo", 'exec "${@:2}"');
  expect((await host("admin").readFiles(["/etc/c"])).size).toBe(1);
  machine.stub("sudo", 'echo "sudo: a password is required" >&2; exit 1');
  await expect(host("admin").readFiles(["/etc/c"])).rejects.toThrow(
    "cp1: user admin cannot use sudo without a password: sudo: a password is required",
  );
});
