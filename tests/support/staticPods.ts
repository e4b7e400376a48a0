import { podLines } from "../../components/render/kubernetes/staticPods";
import type { SpecInput } from "../../config/schema/spec";
import type { Sandbox } from "./sandbox";
import { specOf } from "./spec";
import { agent, stackFile } from "./stackFile";

export const virtualIp = "192.168.1.9";
export const settingsFile = "/etc/keepalived/keepalived.conf";

/** A manifest with one container. @param more further keys of its `spec`. */
export const manifestOf = (name: string, image = `${name}:1`, more = ""): string =>
  `apiVersion: v1\nkind: Pod\nmetadata: { name: ${name}, namespace: kube-system }\nspec:\n  containers: [{ name: ${name}, image: "${image}" }]\n${more}`;

/** An entry of `staticPods` that has a virtual IP. */
export const keepalived = (text = "priority {{values.priority}}\n{{peer.address}}\n"): any => ({
  name: "keepalived",
  virtualIp,
  manifest: manifestOf("keepalived"),
  values: { priority: 100 },
  files: [{ path: settingsFile, text }],
});

/** A stack file with three control planes, whose endpoint these pods serve. */
export function withPods(staticPods: any[]): SpecInput {
  const loadBalancer = { kind: "existing", endpoint: virtualIp } as const;
  return stackFile({ workers: 1 }, { ...agent, loadBalancer, staticPods });
}

/**
 * A kubelet and a containerd for the user's static pods, on top of a sandbox's stubs. A pod runs while its manifest is there and no file of
 * /etc has the word `crashes`. keepalived has the virtual IP once it runs, and leaves it on the interface when it ends.
 */
export class UserPods {
  constructor(
    private readonly machine: Sandbox,
    private readonly name: string,
  ) {
    machine.write("/pods/events", "");
    for (const stub of ["ctr", "ip", "systemctl", "systemd-run"]) {
      if (!machine.has(`/stubs/${stub}`)) machine.stub(stub);
    }
    machine.write(
      "/pods/kubelet",
      `[[ ! -e /pods/stopped ]] || exit 0
      for pod in keepalived haproxy; do
        [[ -f /etc/kubernetes/manifests/$pod.yaml && ! -e /pods/$pod.runs ]] || continue
        if grep -qrs crashes /etc/$pod; then continue; fi
        echo "start $pod" >>/pods/events
        echo "$pod.$(wc -l </pods/events)" >/pods/$pod.runs
        [[ $pod != keepalived ]] || touch /pods/address
      done`,
    );
    machine.extendStub(
      "systemctl",
      `[[ $* != "stop kubelet" ]] || touch /pods/stopped
      [[ $* != "start kubelet" ]] || { rm -f /pods/stopped; bash /pods/kubelet; }`,
    );
    machine.extendStub(
      "ctr",
      `shopt -s extglob
      bash /pods/kubelet
      case $* in
        *'pod.name"=='@(keepalived|haproxy)-${name},*) cat "/pods/\${6##*==}.runs" 2>/dev/null; exit 0 ;;
        *'tasks ls') cat /pods/*.runs 2>/dev/null | sed 's/$/ 1 RUNNING/' ;;
        *'tasks kill'*' '@(keepalived|haproxy).*) echo "$6 \${7%.*}" >>/pods/events; rm "/pods/\${7%.*}.runs"; exit 0 ;;
      esac`,
    );
    machine.extendStub(
      "ip",
      `case $* in
        *'show to ${virtualIp}') [[ ! -e /pods/address ]] || echo '2: eth0    inet ${virtualIp}/32 scope global eth0'; exit 0 ;;
        '-4 address del ${virtualIp}/32 dev eth0') rm /pods/address; echo 'address gone' >>/pods/events; exit 0 ;;
      esac`,
    );
  }

  /** Runs the step that gives the host these pods. */
  update(pods: any[], secrets: Record<string, string> = {}) {
    const PODS = podLines(specOf(withPods(pods)), { name: this.name, address: "" }, secrets);
    const own = { HOST_NAME: this.name, CLUSTER_ID: "c1", ENDPOINT: "127.0.0.1:6443", PODS };
    return this.machine.step("update-static-pods", { ...own, ...{ BASELINE: "static-pods" } });
  }

  /** What has happened to the pods since the last call. */
  events(): string[] {
    const all = (this.machine.read("/pods/events") ?? "").split("\n").filter(Boolean);
    const events = all.slice(this.seen);
    this.seen = all.length;
    return events;
  }

  private seen = 0;
}
