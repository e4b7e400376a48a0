import { createHash } from "node:crypto";

import {
  preparationProgram,
  programOf,
  scriptsPath,
  teardownProgram,
  uploadRunner,
} from "../../../components/programs/bundle";
import {
  haproxyCaFile,
  haproxyTrustedCaFile,
} from "../../../components/render/loadBalancer/haproxy";
import type { StepParameters } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import type { Role } from "../../../config/facts/topology";
import { HostToTearDown } from "../../support/hostToTearDown";
import { succeeded, type Outcome } from "../../support/sandbox";

type Parameters = StepParameters["hand-over"];

const state = "/var/lib/kubeadm-ha";
const library = "/.usr-local/lib/kubeadm-ha";
const units = "/etc/systemd/system";
const sources = "/etc/apt/sources.list.d/kubeadm-ha.list";
const repository = "https://pkgs.k8s.io/core:/stable:/v1.37/deb/";
const actions = ["hold", "mark", "clean-cluster", "clean-etcd", "clean-host"] as const;

const record = {
  data: {
    clusterId: "c1",
    "objects.pod-network":
      "Namespace - default kube-flannel\nDaemonSet apps kube-flannel kube-flannel-ds",
    "objects.addons": "Widget example.com shop one",
  },
};
const kubectl = `case $* in
  *"get configmap"*jsonpath*) [[ ! -f /record ]] || jq -j .data.clusterId /record ;;
  *"get configmap"*) [[ ! -f /record ]] || cat /record ;;
  *"delete configmap"*) rm -f /record ;;
  *"get rolebindings"*) printf '%s\\n' rolebinding/kubeadm{-ha:joiners,}:kubelet-config role/kubeadm-ha:{probe,mine} clusterrole/kubeadm-ha:drain ;;
esac`;

let host: HostToTearDown;
let role: Role;
beforeEach(() => {
  host = new HostToTearDown();
  role = "control-plane";
  host.makeControlPlane();
  host.stub("systemctl", "[[ $1 != is-active ]]");
  host.stub("sysctl", "[[ $2 == *watches ]] && echo 999999 || echo 128");
  host.stub("kubectl", kubectl);
  host.write("/record", JSON.stringify(record));
  host.delete(`${library}/etcdctl`);
  host.write(
    `${library}/etcdctl`,
    '#!/usr/bin/bash\necho "etcdctl ${*:7}" >>/stubs/calls\n',
    0o755,
  );
  for (const file of [
    "claim",
    "admin.conf",
    "backup.env",
    "pki/ca.key",
    "pki/etcd/client.key",
    "snapshots/1.db",
  ])
    host.write(`${state}/${file}`, "");
  host.write("/var/log/kubeadm-ha/audit/audit.log", "");
  host.write("/.docker/config.json", "Written by kubeadm-ha for the setting registries.");
});
afterEach(() => host.remove());

const bash = (parameters: object, program: string): Outcome =>
  host.run(["bash", "-s"], assignments(parameters as Record<string, string>) + program);
const own = () => ({ HOST_NAME: "cp1", ROLE: role, CLUSTER_ID: "c1" });

function handOver(ACTION: Parameters["ACTION"], more: Partial<Parameters> = {}): Outcome {
  const source = { APT_SOURCE: "", KUBERNETES_REPOSITORY: repository };
  return bash(
    { ...own(), ADDRESS: "10.0.0.1", ACTION, ...source, ...more },
    programOf("hand-over"),
  );
}

function perform(...some: readonly Parameters["ACTION"][]): void {
  for (const action of some) expect([action, handOver(action)]).toEqual([action, succeeded]);
}

const filesIn = (...folders: string[]): string[] =>
  host
    .run(["find", ...folders, "!", "-type", "d"], "")
    .stdout.split("\n")
    .filter(Boolean)
    .sort();
const ourFiles = () => filesIn(state, "/usr/local/lib/kubeadm-ha", "/var/log/kubeadm-ha");
const everything = (): string =>
  host.run(
    ["bash", "-c", "find /etc/ /var /opt /.docker /usr/local -xdev -type f -exec md5sum {} +"],
    "",
  ).stdout;

/** What `pulumi destroy` runs on a node with `registries`. It stops at a failure. */
function destroy(): Outcome {
  const claim = host.claim("release", "c1");
  return claim.code === 0 ? bash({ ...own(), LOGIN_USER: "admin" }, teardownProgram(true)) : claim;
}

describe("the checks", () => {
  it("change nothing", () => {
    const before = everything();
    perform("check", "check-cluster");
    expect(everything()).toBe(before);
  });

  it.each([
    [`${state}/maintenance`, "run `kubeadm-ha maintenance` again"],
    [`${state}/conversion/begun`, "run the same `kubeadm-ha convert` again"],
    [`${state}/pki/signer.crt`, "finish the rotation or call it off"],
    ...[
      ...["cordoned", "containerd-restart", "renewing-certificates", "new-etcd-ca", "etcd-image"],
      ...["former-manifests", "former-kubelet", "former-etcd/files", "static-pods/former"],
      ...["new-keys", "kubelet-restart", "awaits-serving-certificate", "etcd-ca-restart"],
      ...["moving-to-endpoint", "intermediate-etcd", "kubeadm-restore", "former-pod-network.json"],
      "stopped-manifests/etcd.yaml",
    ].map((name) => [`${state}/${name}`, "finish it with `pulumi up`"]),
    [`${units}/kubelet.service.d/kubeadm-ha-former.conf`, "finish it with `pulumi up`"],
  ])("refuse a host with %s", (file, fix) => {
    host.write(file, "");
    const { code, stderr } = handOver("check");
    expect(code).toBe(1);
    expect(stderr).toMatch(/^cp1: hand-over: work is unfinished here: \w/);
    expect(stderr).toContain(`(${file})\n  fix: ${fix}`);
  });

  it("accept the folders that finished work leaves empty", () => {
    const folders = ["stopped-manifests", "static-pods", "pki/next"];
    host.run(["mkdir", "-p", ...folders.map((name) => `${state}/${name}`)], "");
    expect(handOver("check")).toEqual(succeeded);
  });

  it("refuse a host on which a step holds a lock, or a drill goes on", () => {
    host.write("/run/kubeadm-ha/backup-lock", "");
    host.stub("flock", "exit 1");
    expect(handOver("check").stderr).toContain("is at work here");
    host.stub("flock");
    host.stub("systemctl");
    expect(handOver("check").stderr).toContain("a drill is under way");
  });

  it("refuse while a turn has cordoned a node", () => {
    const annotations = { "kubeadm-ha/turn": '{"kind":"drain","by":"pulumi up","cordon":true}' };
    const node = { metadata: { name: "w1", annotations }, spec: { unschedulable: true } };
    host.write("/nodes", JSON.stringify({ items: [node] }));
    host.extendStub("kubectl", '[[ $* != *"get nodes"* ]] || exec cat /nodes');
    expect(handOver("check-cluster").stderr).toContain("still out of service: w1 (pulumi up)");
  });

  it("refuse another cluster, and an API that does not answer", () => {
    host.write("/record", '{"data":{"clusterId":"c9"}}');
    expect(handOver("check-cluster").stderr).toContain("another cluster answers");
    host.delete("/record");
    expect(handOver("check-cluster").stderr).toContain("(id none)");
    host.stub("kubectl", "exit 1");
    expect(handOver("check-cluster").stderr).toContain("API does not answer");
  });
});

it.each(["check", "hold", "mark", "clean-host"] as const)("%s refuses a foreign host", (action) => {
  host.mark("c9", "cp1", role);
  expect(handOver(action).stderr).toContain("its owner is: c9 cp1 control-plane");
  expect(host.read(`${state}/claim`)).toBe("");
});

it("removes nothing from a host that is not marked", () => {
  expect(handOver("clean-host").stderr).toContain("not marked as released");
  expect(host.has(`${state}/admin.conf`)).toBe(true);
});

describe("a released control plane", () => {
  it("has only the documented files, no timer, and its cluster's files; nothing has restarted", () => {
    const kept = ["/etc/kubernetes", "/etc/containerd", "/var/lib/etcd", "/home", "/.docker"];
    const before = filesIn(...kept);
    host.write(`${units}/kubeadm-ha-cni-modes.path`, "");
    perform(...actions);
    expect(ourFiles()).toEqual([
      `${scriptsPath}/run`,
      `${state}/marker`,
      `${state}/snapshots/1.db`,
      "/var/log/kubeadm-ha/audit/audit.log",
    ]);
    expect(host.list(state)).toEqual(["marker", "snapshots"]);
    expect(host.list(units)).toEqual(["containerd.service.d"]);
    expect(filesIn(...kept)).toEqual(before);
    expect(
      host.calls("systemctl").filter((call) => !/kubeadm-ha-|daemon-reload/.test(call)),
    ).toEqual([]);
  });

  it.each([haproxyCaFile, haproxyTrustedCaFile])(
    "keeps what HAProxy with %s and a proxy need",
    (ca) => {
      host.write(ca, "");
      host.write("/etc/haproxy/haproxy.cfg", `ca-file ${ca}\n`);
      host.write(`${library}/check-load-balancer`, "");
      host.write(`${state}/proxy.env`, "");
      host.write(
        `${units}/containerd.service.d/kubeadm-ha.conf`,
        `EnvironmentFile=${state}/proxy.env`,
      );
      perform("mark", "clean-host");
      expect(host.list(state)).toEqual(["marker", "pki", "proxy.env", "snapshots"]);
      expect(filesIn(`${state}/pki`)).toEqual([ca]);
      expect(host.list(library)).toEqual(["check-load-balancer", "scripts"]);
    },
  );

  it("gets automatic updates again, and keeps the settings of systemd-networkd", () => {
    const files = [
      "/etc/apt/apt.conf.d/99zz-kubeadm-ha",
      "/etc/needrestart/conf.d/zz-kubeadm-ha.conf",
      "/etc/systemd/networkd.conf.d/kubeadm-ha.conf",
    ];
    for (const file of files) host.write(file, "");
    perform("mark", "clean-host");
    expect(files.map((file) => host.has(file))).toEqual([false, false, true]);
  });

  it("waits for its disks and has inotify's limits without our scripts", () => {
    const dropIn = `${units}/kubelet.service.d/kubeadm-ha.conf`;
    const mounts = "[Unit]\nRequiresMountsFor=/var/lib/etcd\n[Service]\n";
    host.write(dropIn, `${mounts}ExecStartPre=-/bin/bash -c 'source ${scriptsPath}/shared/x'\n`);
    host.write("/etc/sysctl.d/99-zz-kubeadm-ha.conf", "net.ipv4.ip_forward=1\n");
    perform("mark", "clean-host", "clean-host");
    expect(host.read(dropIn)).toBe(mounts);
    expect(host.read("/etc/sysctl.d/99-zz-kubeadm-ha.conf")).toBe(
      "net.ipv4.ip_forward=1\nfs.inotify.max_user_instances=8192\nfs.inotify.max_user_watches=999999\n",
    );
  });

  it("gets the package sources that it lacks", () => {
    const entries = () => host.read(sources)?.split("\n").slice(1, -1);
    const docker = "deb [signed-by=/key] https://download.docker.com/linux/debian bookworm stable";
    const kubernetes = `deb [signed-by=/etc/apt/keyrings/kubeadm-ha.asc] ${repository} /`;
    // The host has had a release upgrade since the source was recorded.
    host.write(`${state}/containerd.list`, `${docker.replace("bookworm", "bullseye")}\n`);
    host.write("/etc/os-release", "ID=debian\nVERSION_CODENAME=bookworm\n");
    perform("mark", "clean-host", "clean-host");
    expect(entries()).toEqual([kubernetes, docker]);

    host.delete(sources);
    host.write("/etc/apt/sources.list.d/own.list", `deb [signed-by=/own] ${repository} /\n`);
    perform("clean-host");
    expect(entries()).toBeUndefined();

    const mirror = "deb [signed-by=/key] https://mirror.example.com/apt stable main";
    host.write(`${state}/containerd.list`, `${mirror}\n`);
    handOver("clean-host", { APT_SOURCE: `${mirror}\n`, KUBERNETES_REPOSITORY: "" });
    expect(entries()).toEqual([mirror]);
  });

  it("passes the whole release again, and stays as it is", () => {
    perform(...actions);
    const before = everything();
    perform("check", "check-cluster", ...actions);
    expect(everything()).toBe(before);
  });
});

it.each([
  ["worker", []],
  ["load-balancer", []],
  ["etcd", ["ca.crt", "client.crt", "client.key"]],
] as const)("a host of the role %s keeps these of etcd's files: %j", (other, kept) => {
  role = other;
  host.mark("c1", "cp1", role);
  for (const file of ["ca.crt", "client.crt", "client.key", "peer.key"])
    host.write(`${state}/pki/etcd/${file}`, "");
  perform("check", "hold", "mark", "clean-host");
  expect(ourFiles().filter((file) => file.includes("/pki/"))).toEqual(
    kept.map((file) => `${state}/pki/etcd/${file}`),
  );
  expect(host.has(sources)).toBe(role === "worker");
});

describe("the cluster", () => {
  const changes = () =>
    host
      .calls()
      .filter((call) => /^(kubectl|etcdctl) /.test(call) && !call.includes(" get "))
      .map((call) => call.replace(/.*--request-timeout=20s /, ""));

  it("loses our roles, annotations and records, and nothing of kubeadm or the user", () => {
    perform("mark", "clean-cluster", "clean-etcd");
    expect(changes()).toEqual([
      "-n kube-system delete --ignore-not-found rolebinding/kubeadm-ha:joiners:kubelet-config role/kubeadm-ha:probe clusterrole/kubeadm-ha:drain",
      "-n kube-system delete daemonsets,services,networkpolicies -l app=kubeadm-ha-verify --wait=false",
      "annotate nodes --all kubeadm-ha/labels- kubeadm-ha/taints- kubeadm-ha/control-plane- kubeadm-ha/leaving- kubeadm-ha/pool- kubeadm-ha/turn-",
      "-n default annotate Namespace/kube-flannel kubeadm-ha/owner-",
      "-n kube-flannel annotate DaemonSet.apps/kube-flannel-ds kubeadm-ha/owner-",
      "-n shop annotate Widget.example.com/one kubeadm-ha/owner-",
      "-n kube-system delete secrets -l kubeadm-ha/addon",
      "-n kube-system delete configmap kubeadm-ha-roster kubeadm-ha --ignore-not-found",
      "etcdctl del kubeadm-ha/ --prefix",
    ]);
  });

  it("is released although an object is gone, or a webhook refuses its change", () => {
    host.extendStub("kubectl", '[[ $* != *Namespace/* ]] || { echo "(NotFound)" >&2; exit 1; }');
    host.extendStub("kubectl", '[[ $* != *Widget* ]] || { echo "denied" >&2; exit 1; }');
    perform("mark");
    expect(handOver("clean-cluster")).toEqual({
      ...succeeded,
      stdout: "warning: Widget.example.com/one keeps the annotation kubeadm-ha/owner: denied\n",
    });
    expect(host.has("/record")).toBe(false);
  });
});

describe("Pulumi", () => {
  /** Expects the exit status of a destroy, and that it changes nothing. */
  function expectHarmlessDestroy(code: number): void {
    const before = everything();
    host.forget();
    expect(destroy().code).toBe(code);
    expect(host.calls()).toEqual([]);
    expect(everything()).toBe(before);
  }

  it("would erase the host before a release", () => {
    expect(destroy().code).toBe(0);
    expect(host.has("/etc/kubernetes/admin.conf")).toBe(false);
  });

  it("destroys nothing after each part of a release", () => {
    for (const action of actions) {
      perform(action);
      expectHarmlessDestroy(action === "hold" ? 1 : 0);
    }
  });

  it("destroys nothing on a host whose scripts were gone before, or are afterwards", () => {
    host.delete(library);
    perform("check", ...actions);
    expectHarmlessDestroy(0);
    host.delete(library);
    expectHarmlessDestroy(0);
  });

  it("runs the upload of a takeover by another stack", () => {
    perform(...actions);
    const text = "echo prepared\n";
    host.write(`${library}/prepare.sh`, text);
    const PROGRAM_DIGEST = createHash("sha256").update(text).digest("hex");
    const upload = { PROGRAM_FILE: "f", PROGRAM_DIGEST, PROGRAM_UPLOAD: "u" };
    const other = { ...own(), ...upload, CLUSTER_ID: "c2" };
    expect(bash(other, uploadRunner()).stderr).toContain("this host was released");
    expect(bash({ ...other, ADOPT: "0123456789abcdef" }, uploadRunner()).stdout).toBe("prepared\n");
  });

  it("is refused by every step as soon as the host is marked", () => {
    perform("hold", "mark");
    const before = everything();
    const upload = { PROGRAM_FILE: "f", PROGRAM_DIGEST: "d", PROGRAM_UPLOAD: "u" };
    const adopted = { ...own(), ADOPT: "0123456789abcdef" };
    for (const outcome of [
      bash({ ...adopted, ...upload }, uploadRunner()),
      bash(adopted, preparationProgram("prepare-node", role)),
      host.run([`${scriptsPath}/run`, "join"], "ROLE=worker\n"),
      bash({ ...own(), ...upload }, uploadRunner()),
      bash(own(), preparationProgram("prepare-node", role)),
    ]) {
      expect(outcome).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/^cp1: \w+: this host was released .*\n {2}fix: /),
      });
    }
    expect(host.claim("claim", "c1")).toEqual(succeeded);
    expect(host.run([`${scriptsPath}/run`, "remove-monitoring"], "")).toEqual(succeeded);
    expect(everything()).toBe(before);

    const registries = bash({ ...own(), FILES: "" }, programOf("configure-registries"));
    expect(registries.stderr).toContain("this host was released to plain kubeadm");
    expect(host.has("/.docker/config.json")).toBe(true);
  });
});

describe("after a takeover that has failed", () => {
  const ADOPT = "0123456789abcdef";

  it("leaves a host alone that it has not reached", () => {
    host.delete(`${state}/marker`);
    const before = everything();
    for (const action of actions) expect(handOver(action, { ADOPT })).toEqual(succeeded);
    expect(everything()).toBe(before);
    expect(handOver("check").stderr).toContain("its owner is: nobody");
  });

  it("accepts a node that has failed its proof, once it has its former settings back", () => {
    host.write(`${state}/before-adoption/configuration.tar`, "");
    host.write(`${state}/former-kubelet/config.yaml`, "maxPods: 77\n");
    expect(handOver("check").stderr).toContain("work is unfinished here");
    host.write("/var/lib/kubelet/config.yaml", "maxPods: 77\n");
    perform("check");
  });

  it("accepts a control plane that has got etcd's CA at a new path, and no update yet", () => {
    host.write(`${state}/before-adoption/configuration.tar`, "");
    host.write(`${state}/new-etcd-ca`, "");
    perform("check");
    host.write(`${state}/baselines/update/list`, "");
    expect(handOver("check").stderr).toContain("work is unfinished here");
  });

  it("accepts a cluster without a record, and keeps the host's former configuration", () => {
    host.delete("/record");
    expect(handOver("check-cluster").code).toBe(1);
    host.write(`${state}/before-adoption/configuration.tar`, "");
    perform("check-cluster", ...actions);
    expect(ourFiles()).toContain(`${state}/before-adoption/configuration.tar`);
  });
});
