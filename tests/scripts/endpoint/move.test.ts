import { mentionPattern } from "../../../components/state/endpointMove";
import { Sandbox, stubBody, succeeded } from "../../support/sandbox";

const [former, ENDPOINT, ADDRESS] = ["192.168.1.11:6443", "192.168.1.9:8443", "192.168.1.21"];
const kubeconfig = (server: string): string =>
  `clusters:\n- cluster:\n    certificate-authority-data: dHdvIENBcw==\n    server: https://${server}\n  name: c\n`;
const conf = (name: string): string => `/etc/kubernetes/${name}.conf`;
const worker = { HOST_NAME: "w1", CLUSTER_ID: "c1", ROLE: "worker", ADDRESS, ENDPOINT } as const;
const controlPlane = { ...worker, HOST_NAME: "cp1", ROLE: "control-plane" } as const;

let machine: Sandbox;
const answers = (address: string): void => machine.write(`/cluster/api/${address}`, "200");

beforeEach(() => {
  machine = new Sandbox();
  machine.stub("curl", stubBody("curl"));
  machine.stub("systemctl");
  machine.stub("ctr");
  machine.write("/var/lib/kubeadm-ha/joined", "c1\n");
  machine.write("/var/lib/kubelet/config.yaml", "");
  for (const name of ["kubelet", "admin", "super-admin", "scheduler"])
    machine.write(conf(name), kubeconfig(former));
  machine.write(conf("controller-manager"), kubeconfig(`${ADDRESS}:6443`));
});
afterEach(() => machine.remove());

describe("reach-endpoint", () => {
  it("fails on a member that does not reach the endpoint, and asks nothing of a new host", () => {
    expect(machine.step("reach-endpoint", worker).stderr).toMatch(
      /^w1: reach-endpoint: the Kubernetes API does not answer this host at the new endpoint 192.168.1.9:8443.*\n {2}fix: .*\n$/,
    );
    machine.delete("/var/lib/kubeadm-ha/joined");
    expect(machine.step("reach-endpoint", worker)).toEqual(succeeded);
  });

  it("refuses another cluster with the same CA", () => {
    [ENDPOINT, `${ADDRESS}:6443`].forEach(answers);
    machine.stub("kubectl", "echo same");
    expect(machine.step("reach-endpoint", controlPlane)).toEqual(succeeded);
    machine.stub("kubectl", 'echo "uid at $4"');
    expect(machine.step("reach-endpoint", controlPlane).stderr).toContain(
      "another cluster answers",
    );
  });

  it("lets a control plane without a working API server pass, for a restore", () => {
    expect(machine.step("reach-endpoint", controlPlane)).toEqual(succeeded);
  });
});

describe("use-endpoint", () => {
  /** Lets the kubelet renew its lease while its kubeconfig has one of these servers. */
  function reportsAt(...servers: string[]): void {
    machine.stub("systemctl", "[[ $1 != show ]] || echo ActiveState=active");
    machine.stub("journalctl");
    machine.stub(
      "kubectl",
      `[[ $* != *allocatable* ]] || exec echo 110
      [[ $* != *--raw* ]] || exec echo {}
      [[ $* == *lease* ]] || exit 0
      if grep -qE '${servers.join("|")}' ${conf("kubelet")}; then echo "$SRANDOM 40"; else echo 1 40; fi`,
    );
  }
  const restarts = (): number => machine.calls().filter((call) => / restart /.test(call)).length;

  it("changes only the server, and restarts the kubelet once", () => {
    reportsAt(ENDPOINT);
    expect(machine.step("use-endpoint", worker)).toEqual(succeeded);
    expect(machine.read(conf("kubelet"))).toBe(kubeconfig(ENDPOINT));
    expect(machine.mode(conf("kubelet"))).toBe("600");
    // Now there is nothing left to do.
    expect(machine.step("use-endpoint", worker)).toEqual(succeeded);
    expect(restarts()).toBe(1);
  });

  it("gives a kubelet that does not report its former server back, and tries again in the next run", () => {
    reportsAt(former);
    expect(machine.step("use-endpoint", worker).stderr).toMatch(
      /with the API at 192.168.1.9:8443: the kubelet does not reach the API.*\n {2}fix: .*previous settings back/,
    );
    expect([machine.read(conf("kubelet")), restarts()]).toEqual([kubeconfig(former), 2]);
    reportsAt(ENDPOINT);
    expect(machine.step("use-endpoint", worker)).toEqual(succeeded);
    expect([machine.read(conf("kubelet")), restarts()]).toEqual([kubeconfig(ENDPOINT), 3]);
  });

  it("gives a control plane's components its own API server, and restarts those that had another", () => {
    reportsAt(ADDRESS);
    answers(`${ADDRESS}:6443`);
    expect(machine.step("use-endpoint", controlPlane)).toEqual(succeeded);
    for (const name of ["admin", "super-admin"])
      expect(machine.read(conf(name))).toBe(kubeconfig(ENDPOINT));
    for (const name of ["kubelet", "scheduler"])
      expect(machine.read(conf(name))).toBe(kubeconfig(`${ADDRESS}:6443`));
    expect(
      machine
        .calls("ctr")
        .join()
        .match(/==kube-[sc][\w-]+r\b/g),
    ).toEqual(["==kube-scheduler"]);
    expect(restarts()).toBe(1);
  });

  it.each([
    ["the former load balancer", former, ENDPOINT],
    ["their own API server", `${ADDRESS}:6443`, `${ADDRESS}:6443`],
  ])("keeps the choice of failover: fast for components that use %s", (_, before, after) => {
    const [chosen, names] = [
      "/var/lib/kubeadm-ha/failover-server",
      ["kubelet", "controller-manager"],
    ];
    machine.write(chosen, `${before}\n`);
    for (const name of names) machine.write(conf(name), kubeconfig(before));
    reportsAt(after);
    answers(`${ADDRESS}:6443`);
    expect(machine.step("use-endpoint", controlPlane)).toEqual(succeeded);
    for (const name of names) expect(machine.read(conf(name))).toBe(kubeconfig(after));
    expect(machine.read(conf("scheduler"))).toBe(kubeconfig(`${ADDRESS}:6443`));
    expect(machine.read(chosen)).toBe(`${after}\n`);
    expect(restarts()).toBe(before === after ? 0 : 1);
    expect(machine.calls("ctr").join().includes("controller-manager")).toBe(before !== after);
  });
});

describe("publish-endpoint", () => {
  const publish = (CLUSTER_ID = "c1") =>
    machine.step("publish-endpoint", { HOST_NAME: "cp1", CLUSTER_ID, ENDPOINT });
  const data = (name: string) => JSON.parse(machine.read(`/maps/${name}`)!).data;
  const restarts = () =>
    machine.calls("kubectl").filter((call) => call.includes("rollout restart"));

  beforeEach(() => {
    const maps = {
      "cluster-info": { kubeconfig: kubeconfig(former) },
      "kube-proxy": { "kubeconfig.conf": kubeconfig(former) },
      "kubeadm-ha": { clusterId: "c1", settings: `name=c\nendpoint=${former}\n` },
    };
    for (const [name, one] of Object.entries(maps))
      machine.write(`/maps/${name}`, JSON.stringify({ metadata: {}, data: one }));
    machine.stub(
      "kubectl",
      `shift 5; file=/maps/$3
      edit() { text=$(/usr/bin/jq "$@" "$file") && echo "$text" >"$file"; }
      case $* in
        "get daemonset"*) echo daemonset/kube-proxy ;;
        *"index .data"*) /usr/bin/jq -r ".data.$(cut -d '"' -f 2 <<<"$5")" "$file" ;;
        *annotations}) /usr/bin/jq -c .metadata.annotations "$file" ;;
        get*) cat "$file" ;;
        patch*--patch-file*) edit --argjson patch "$(<"$7")" '. * $patch' ;;
        patch*) edit --argjson patch "$7" '. * $patch' ;;
        annotate*) edit 'del(.metadata.annotations)' ;;
        rollout*) [[ ! -e /tmp/interrupted ]] ;;
      esac`,
    );
  });

  it("changes the servers and the record, and restarts kube-proxy also after an interruption", () => {
    machine.write("/tmp/interrupted", "");
    expect(publish().code).toBe(1);
    machine.delete("/tmp/interrupted");
    expect([publish(), publish()]).toEqual([succeeded, succeeded]);
    expect(restarts()).toHaveLength(2);
    expect(data("cluster-info").kubeconfig).toBe(kubeconfig(ENDPOINT));
    expect(data("kube-proxy")["kubeconfig.conf"]).toBe(kubeconfig(ENDPOINT));
    expect(data("kubeadm-ha").settings).toBe(`name=c\nendpoint=${ENDPOINT}\n`);
  });

  it("leaves another cluster alone", () => {
    expect(publish("c2").stderr).toContain("another cluster answers");
    expect(data("cluster-info").kubeconfig).toBe(kubeconfig(former));
  });
});

describe("leave-endpoint", () => {
  const leave = () =>
    machine.step("leave-endpoint", {
      HOST_NAME: "cp1",
      ENDPOINT: "api.example.com:8443",
      FORMER_ENDPOINT: former,
      FORMER_PATTERN: mentionPattern(former, ENDPOINT),
      FORMER_ADDRESSES: "192.168.1.11",
    });
  const list = (kind: string, objects: Record<string, object>): void => {
    const items = Object.entries(objects).map(([name, rest]) => ({
      kind,
      metadata: { namespace: "kube-system", name },
      ...rest,
    }));
    machine.write(`/lists/${kind.toLowerCase()}s`, JSON.stringify({ items }));
  };
  const rollout = (updatedNumberScheduled: number): void =>
    machine.write(
      "/lists/daemonset",
      JSON.stringify({
        metadata: { generation: 2 },
        status: { observedGeneration: 2, desiredNumberScheduled: 3, updatedNumberScheduled },
      }),
    );

  beforeEach(() => {
    machine.stub("getent");
    const nodes = Object.entries({ cp1: "True", w1: "True", w2: "Unknown" }).map(
      ([name, status]) => ({
        metadata: { name },
        status: { conditions: [{ type: "Ready", status }] },
      }),
    );
    machine.write("/lists/nodes", JSON.stringify({ items: nodes }));
    machine.stub(
      "kubectl",
      `case $* in
        *"get nodes"*) cat /lists/nodes ;;
        *"daemonset kube-proxy -o json") cat /lists/daemonset ;;
        *"get daemonsets -A -o jsonpath="*) printf ' kube-system/kube-proxy' ;;
        *"--raw /api/v1/configmaps"*) cat /lists/configmaps || echo '{"items":[]}' ;;
        *"--raw /api/v1/pods"*) cat /lists/pods || echo '{"items":[]}' ;;
        *" -A "*) [[ ! -e /tmp/refused ]] || exit 1; [[ ! -f /lists/$5 ]] || cat "/lists/$5" ;;
      esac`,
    );
    rollout(2);
  });

  it("names what mentions the former endpoint, and shows no Secret", () => {
    expect(leave()).toEqual(succeeded);
    machine.stub("getent", "echo '192.168.1.11    STREAM api.example.com'");
    list("ConfigMap", {
      "kubeadm-config": { data: { a: former } },
      other: { data: { a: "192.168.1.111" } },
      empty: {},
    });
    list("Secret", {
      ci: { data: { binary: "/w==", config: btoa(kubeconfig(former)) } },
      empty: {},
    });
    list("DaemonSet", { cni: { spec: { env: [{ value: "192.168.1.11" }] } } });
    expect(leave().stdout.split("\t")[0]).toBe(
      `warning cp1: leave-endpoint: these still mention the former endpoint ${former}: the DNS record of api.example.com (192.168.1.11), Secret kube-system/ci, DaemonSet kube-system/cni`,
    );
  });

  describe("pods that call the API without its Service", () => {
    const [before, after] = ["2026-01-01T00:00:00Z", "2026-01-03T00:00:00Z"];
    const settings = (data: object): void =>
      list("ConfigMap", {
        api: {
          data,
          metadata: {
            namespace: "kube-system",
            name: "api",
            managedFields: [{ time: "2026-01-02T00:00:00Z" }],
          },
        },
      });
    const server = (endpoint: string): Record<string, string | undefined> => {
      const [KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT] = endpoint.split(":");
      return { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT };
    };
    const isBound = (spec: object, creationTimestamp = after): boolean => {
      const ownerReferences = [{ kind: "DaemonSet", name: "net" }];
      const metadata = { namespace: "kube-system", creationTimestamp, ownerReferences };
      list("Pod", { net: { metadata, spec: { nodeName: "w1", containers: [{}], ...spec } } });
      const { code, stdout } = leave();
      expect([code, stdout.includes("not checked")]).toEqual([0, false]);
      return stdout.includes(
        `reach the API only at the former endpoint ${former}: DaemonSet kube-system/net\t`,
      );
    };
    const fromMap = { containers: [{ envFrom: [{ configMapRef: { name: "api" } }] }] };

    it("are found by variables from a ConfigMap, until they have restarted with new ones", () => {
      settings(server(former));
      expect(isBound(fromMap)).toBe(true);
      settings(server("api.example.com:8443"));
      expect([isBound(fromMap, before), isBound(fromMap)]).toEqual([true, false]);
      settings(server("localhost:6443"));
      expect(isBound(fromMap, before)).toBe(false);
    });

    it("are found by their own variables, unless their node is down", () => {
      const env = Object.entries(server(former)).map(([name, value]) => ({ name, value }));
      expect(isBound({ initContainers: [{ env }] })).toBe(true);
      expect(isBound({ containers: [{ env }], nodeName: "w2" })).toBe(false);
    });

    it("are found by single keys of a ConfigMap", () => {
      settings(server(former));
      const env = Object.keys(server(former)).map((key) => ({
        name: key,
        valueFrom: { configMapKeyRef: { name: "api", key } },
      }));
      expect(isBound({ containers: [{ env }] })).toBe(true);
    });

    it("are found by a kubeconfig or an argument, if they are of a pod network", () => {
      const [cni, config] = [
        { hostPath: { path: "/etc/cni/net.d" } },
        { configMap: { name: "api" } },
      ];
      settings({ kubeconfig: kubeconfig(former) });
      expect([isBound({ volumes: [cni, config] }), isBound({ volumes: [config] })]).toEqual([
        true,
        false,
      ]);
      expect(
        isBound({ volumes: [cni], containers: [{ args: [`--master=https://${former}`] }] }),
      ).toBe(true);
      expect(isBound({ volumes: [cni], containers: [{ args: ["--peer=192.168.1.11"] }] })).toBe(
        false,
      );
    });
  });

  it("says so if it could not look", () => {
    machine.write("/tmp/refused", "");
    expect(leave().stdout).toContain("not checked: what still mentions");
  });

  it("fails while a node that is up keeps its old kube-proxy", () => {
    rollout(1);
    expect(leave().stderr).toContain("kube-proxy still has pods that may use the former endpoint");
  });
});
