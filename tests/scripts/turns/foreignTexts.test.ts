// The API accepts any text as the name of a pod's owner and in a Node's annotation, and a hook may print anything.
import { userCommandsOf } from "../../../components/render/turns/rules";
import { InhabitedCluster } from "../../support/inhabitedCluster";

let host: InhabitedCluster;
beforeEach(() => (host = new InhabitedCluster()));
afterEach(() => host.remove());

const control = /(?!\n)\p{Cc}/u;

/** Adds two pods on w1 whose owner has this name. */
function addPodsOf(owner: string): void {
  host.applications.add("db", ["w1", "w1"], { kind: "Cluster" });
  for (const file of ["/cluster/pods/db-0", "/cluster/pods/db-1"]) {
    const pod = host.read(file) ?? "";
    host.write(file, pod.replaceAll('"name":"db"', `"name":${JSON.stringify(owner)}`));
  }
}

it("an owner's name stays one word of the verdict, and of the option that the user copies", () => {
  addPodsOf("a\nb\x1b[2J; c/d");
  host.cluster.cordon("w2");
  const name = "shop/a%0Ab%1B%5B2J%3B%20c%2Fd";
  const { code, stderr } = host.begin("w1", "drain", { CALLER: "kubeadm-ha maintenance" });
  expect(code).toBe(1);
  expect(stderr.trimEnd().split("\n")).toEqual([
    "cp1: begin-turn: w1 cannot be taken out of service now, and no pod there was touched:",
    expect.stringContaining(`    the Cluster ${name}: all its Ready pods are on w1`),
    expect.stringMatching(`^  fix: give each application .* add --may-interrupt ${name}; then`),
  ]);
});

it("a shell reads that option as the name that it is", () => {
  addPodsOf("*(e'id')!");
  host.cluster.cordon("w2");
  const { stderr } = host.begin("w1", "drain", { CALLER: "kubeadm-ha maintenance" });
  const [, option = ""] = /add --may-interrupt (\S+); then/.exec(stderr) ?? [];
  expect(decodeURIComponent(host.bash(`printf %s ${option}`).stdout)).toBe("shop/*(e'id')!");
});

it("an owner with such a name is awaited after the turn", () => {
  addPodsOf("Team's db:1");
  // kubectl refuses a name with a percent sign.
  host.extendStub("kubectl", "[[ $* != *Cluster.postgresql* || $* == *patch* ]] || exit 1");
  host.rules = { readySeconds: 1 };
  expect(host.begin("w1", "restart").code).toBe(0);
  host.delete("/cluster/pods/db-1");
  expect(host.end("w1", "restart").stderr).toMatch(
    /\n {4}shop\/Team('|%27)s%20db%3A1: 1 of 2 pods are Ready\n/,
  );
});

it.each(["a\n/close\x1b[2J\u009b", "kubeadm-ha maintenance; touch /ran", "kubeadm-ha release"])(
  "a turn's `by` of %j is not the command that the user is told to run again",
  (by) => {
    host.cluster.annotate("w2", "turn", { kind: "restart", by });
    expect(host.preview({ turns: [] }).unfinished).toEqual([{ node: "w2", by: "pulumi up" }]);
  },
);

it("a kubelet's version that is no version does not stop the turn of another node", () => {
  host.cluster.addNode("w2", { version: "1.x[$(>/ran)0].0" });
  expect(host.begin("w1", "drain")).toMatchObject({ code: 0 });
});

it("a hook's output has no control characters, and no color tags of Pulumi", () => {
  const run = String.raw`printf 'größer\033[2J\r\nb\rc\302\233<{%%fg 1%%}>\n'; false`;
  const beforeNode = [{ name: "check", run, timeoutSeconds: 20 }];
  const hook = userCommandsOf({ workersAtOnce: 1, drainSeconds: 20, beforeNode });
  const { stderr } = host.begin("w1", "drain", hook);
  expect(stderr).toContain("exit code 1\n    größer?[2J\n    b?c?<{?fg 1%}>\n  fix: ");
  expect(host.awaited).toContain("größer?[2J");
  expect(host.awaited).not.toMatch(control);
});

it("a warning stays one line with two fields, and the log has no control characters", () => {
  const main = String.raw`main() { warn $'a\nbegun\tb\e[2J' $'c\nd'; note $'e\e[2J'; }`;
  const { stdout } = host.bash(`HOST_NAME=cp1\n${main}\nrun_step test`);
  expect(stdout).toBe("warning cp1: test: a begun b?[2J\tc d\n");
  expect(host.read("/var/log/kubeadm-ha/test.log")).toContain(" e?[2J\n");
});
