// The hooks of the kubelet's unit run with the real nft. The endpoint accepts connections and closes them, as a load balancer does that
// has no server.
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
const usesServer = (server: string): void =>
  machine.write("/etc/kubernetes/kubelet.conf", `    server: https://${server}\n`);
beforeEach(() => {
  machine = new Sandbox();
  machine.listen("192.168.1.9", 8443);
  machine.listen("192.168.1.21", 6443);
  usesServer("192.168.1.9:8443");
  for (const name of ["etcd", "kube-apiserver"])
    machine.write(`/etc/kubernetes/manifests/${name}.yaml`, "");
  machine.stub("ctr", "[[ ! -e /tmp/pods-run ]] || { echo id; echo id 7 RUNNING; }");
  // The runtime is ready at the third question. The API's answer only gets through on a real connection.
  machine.stub(
    "curl",
    `if [[ $* == *RuntimeService* ]]; then
      (($(grep -c RuntimeService /stubs/calls) < 3)) || echo containerd
    elif [[ -e /tmp/ready ]]; then
      /usr/bin/curl -s "\${@: -3:2}" http://192.168.1.9:8443
      (($? == 7)) || printf 200
    fi`,
  );
});
afterEach(() => machine.remove());

/** Runs bash text, in which `before` and `after` are the hooks, and `try` connects to the endpoint. Returns the printed words. */
function run(text: string): string {
  const { code, stdout, stderr } = machine.bash(`export MAINPID=$$
    hook() { eval "$(dead_endpoint_hooks | sed -n "s/^$1=-//p")"; }
    before() { hook ExecStartPre; }
    after() { hook ExecStartPost; }
    try() { if tcp_open 192.168.1.9 8443; then echo open; else echo refused; fi; }
    ${text}`);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  return stdout.trim().replaceAll("\n", " ");
}
const questions = (text: string): number =>
  machine.calls("curl").filter((call) => call.includes(text)).length;

it("waits for the runtime, and refuses a dead endpoint for a limited time", () => {
  const printed = run(
    "before; try; nft list ruleset | grep -o 'timeout 30s'; after; try; nft list ruleset",
  );
  expect(printed).toBe("refused timeout 30s open");
  expect([questions("RuntimeService"), questions("/readyz")]).toEqual([3, 5]);
});

it("finds the address of an endpoint's name", () => {
  machine.write("/etc/hosts", "192.168.1.9 api.example.com\n");
  usesServer("api.example.com:8443");
  expect(run("before; try")).toBe("refused");
});

it.each([
  ["an API server is ready there", "touch /tmp/ready", 2],
  ["the static pods run", "touch /tmp/pods-run", 1],
  ["the kubelet has ended", "MAINPID=4194305", 1],
])("ends the refusal at once if %s", (_, event, asked) => {
  expect(run(`before; try; ${event}; after; try`)).toBe("refused open");
  expect(questions("/readyz")).toBe(asked);
});

it.each([
  ["the cluster is healthy", () => machine.write("/tmp/ready", "")],
  ["only the kubelet restarts", () => machine.write("/tmp/pods-run", "")],
  ["the kubelet uses its own API server", () => usesServer("192.168.1.21:6443")],
  ["the node has not joined", () => machine.delete("/etc/kubernetes/kubelet.conf")],
])("refuses nothing if %s", (_, arrange) => {
  arrange();
  expect(run("before; nft list ruleset; after")).toBe("");
});
