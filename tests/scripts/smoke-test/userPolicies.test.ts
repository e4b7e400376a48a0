// The smoke test beside a user's policy that prevents a check. tests/validation/testPods.test.ts has the answers of a real API server.
import { warningsIn } from "../../../components/programs/warnings";
import { parseHealth } from "../../../components/resources/run/endRun";
import { VerifiedCluster } from "../../support/verifiedCluster";

let host: VerifiedCluster;
beforeEach(() => (host = new VerifiedCluster()));
afterEach(() => host.remove());

/** The result of a verification that must pass. */
function verified(POD_NETWORK: "verify" | "enforcing" | "none" = "verify") {
  const { code, stdout, stderr } = host.verify({ POD_NETWORK });
  expect([code, stderr]).toEqual([0, ""]);
  return { ...parseHealth(stdout), warnings: warningsIn(stdout).join("\n") };
}

describe("admission", () => {
  const denied = "ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no team";
  /** Refuses the objects that contain a text. */
  const refuses = (text: string, answer = denied): void => {
    host.write("/answer", answer);
    host.extendStub(
      "kubectl",
      `if [[ \${*: -1} == - ]]; then
        given=$(cat)
        if [[ $given == *'${text}'* ]]; then cat /answer >&2; exit 1; fi
        exec <<<"$given"
      fi`,
    );
  };

  it.each(["verify", "enforcing", "none"] as const)(
    "that refuses the DaemonSet is named with all its lines, and the run goes on: %s",
    (network) => {
      const answer =
        'admission webhook "kyverno" denied the request:\n\nrequire-team:\n  no team\n';
      refuses("DaemonSet", `Error from server: ${answer}`);
      if (network === "enforcing") withCilium();
      expect(verified(network)).toMatchObject({
        podNetwork: false,
        notChecked: ["pods"],
        warnings: expect.stringMatching(
          /not checked: the scheduler.*request: require-team: no team\n/,
        ),
      });
    },
  );

  it("is asked once for each form of the pods, although other Forbidden answers are repeated", () => {
    refuses("DaemonSet", `Error from server (Forbidden): ${denied}`);
    expect(verified().notChecked).toEqual(["pods"]);
    expect(host.calls("kubectl").filter((call) => call.endsWith(" apply -f -"))).toHaveLength(6);
  });

  it("that refuses the pods does not hide a kubelet that is not reached", () => {
    refuses("DaemonSet");
    host.cluster.breaks("kubelet-w1", "tls: internal error");
    expect(host.verify().stderr).toContain("does not reach the kubelet on w1");
  });

  it.each([
    ["services", '"host"'],
    ["newService", "generateName"],
  ])("prevents only the check %s if it refuses %s", (check, text) => {
    refuses(text);
    const warnings = expect.stringContaining(denied);
    expect(verified()).toMatchObject({ podNetwork: true, notChecked: [check], warnings });
  });

  it("by a quota that admits only some pods is named", () => {
    host.write("/cluster/probes", "cp1 127.0.0.1\n");
    host.write("/cluster/not-created/kubeadm-ha-verify", "Error creating: exceeded quota: few");
    expect(verified().warnings).toContain("the test pods of cp2 cp3 w1: exceeded quota: few");
  });

  it("fails the run if it refuses kube-proxy's pods", () => {
    host.setPods(["cp1", "cp2", "cp3"]);
    host.write("/cluster/not-created/kube-proxy", denied);
    expect(host.verify().stderr).toContain(`refuses the pods of kube-system/kube-proxy: ${denied}`);
  });

  it("by a webhook that does not answer fails the run, unless an add-on has brought it", () => {
    const ownedBy = (owner?: string): void => {
      const metadata = { name: "guard", annotations: { "kubeadm-ha/owner": owner } };
      const one = { kind: "ValidatingWebhookConfiguration", metadata, webhooks: [{ name: "a.b" }] };
      host.write("/cluster/webhooks", JSON.stringify({ items: [one] }));
    };
    refuses("DaemonSet", 'Internal error occurred: failed calling webhook "a.b": no endpoints');
    ownedBy();
    expect(host.verify().stderr).toContain("kubectl delete validatingwebhookconfiguration/guard");
    ownedBy("addons");
    expect(verified().notChecked).toEqual(["pods"]);
  });
});

function withCilium(): void {
  const status = { observedGeneration: 1, desiredNumberScheduled: 4, numberReady: 4 };
  const daemon = { metadata: { generation: 1 }, status: { ...status, updatedNumberScheduled: 4 } };
  host.write("/cluster/cilium", JSON.stringify(daemon));
  host.write("/cluster/cilium-operators", "2");
}

describe("a network policy", () => {
  const has = (kind: string, spec: object): void => {
    const items = [{ kind, metadata: { name: "mine" }, spec }];
    const resource = kind.toLowerCase().replace(/y$/, "ies");
    host.write(`/cluster/policies/${resource}`, JSON.stringify({ items }));
  };
  const clusterwide = "CiliumClusterwideNetworkPolicy";
  const allowed = "grep -qs '\"ingress\"' /cluster/policy";

  it("that denies by default prevents nothing, because the test pods get their own", () => {
    withCilium();
    has(clusterwide, { endpointSelector: {}, ingress: [{}], egress: [{}] });
    host.stub("ping", allowed);
    host.stub("host", `if ${allowed}; then echo "$5 has address 10.96.0.1"; fi`);
    const result = verified("enforcing");
    expect([result.notChecked, result.warnings]).toEqual([undefined, ""]);
    expect(host.has("/cluster/policy")).toBe(false);
  });

  it("that denies by default does not excuse pods that cannot reach each other", () => {
    has("NetworkPolicy", { podSelector: {} });
    host.stub("ping", "exit 1");
    expect(host.verify().stderr).toContain("cannot be reached from cp1");
  });

  it("with a deny rule is named, and the other checks are made", () => {
    const endpointSelector = { matchLabels: { "k8s:io.kubernetes.pod.namespace": "kube-system" } };
    has(clusterwide, { endpointSelector, ingressDeny: [{ fromEntities: ["cluster"] }] });
    host.stub("ping", "exit 1");
    expect(verified()).toMatchObject({
      podNetwork: false,
      notChecked: ["podNetwork"],
      warnings: expect.stringContaining(
        `reach each other, which your ${clusterwide}/mine may block`,
      ),
    });
  });

  it("that selects CoreDNS is named if DNS and Services fail, but not with flannel", () => {
    has("NetworkPolicy", { podSelector: { matchLabels: { "k8s-app": "kube-dns" } } });
    host.stopDns();
    host.cluster.breaks("services-w1");
    expect(verified().notChecked).toEqual(["dns", "services"]);
    const everywhere = { cp1: true, cp2: true, cp3: true, w1: true };
    host.cluster.setDaemon("kube-flannel", "kube-flannel-ds", everywhere);
    expect(host.verify().stderr).toContain("does not resolve kubernetes.default");
  });

  it.each([
    { endpointSelector: { matchLabels: { app: "shop" } } },
    { nodeSelector: {} },
    {
      endpointSelector: {
        matchExpressions: [
          { key: "io.kubernetes.pod.namespace", operator: "NotIn", values: ["kube-system"] },
        ],
      },
    },
  ])("for other pods excuses nothing: %j", (selector) => {
    has(clusterwide, { ...selector, egressDeny: [{ toEntities: ["all"] }] });
    host.stopDns();
    expect(host.verify().stderr).toContain("does not resolve kubernetes.default");
  });

  it("that allows what the test policy blocks is named", () => {
    withCilium();
    has("NetworkPolicy", { podSelector: {}, egress: [{}] });
    expect(verified("enforcing")).toMatchObject({
      notChecked: ["networkPolicy"],
      warnings: expect.stringContaining("your NetworkPolicy/mine may allow what it blocks"),
    });
  });
});
