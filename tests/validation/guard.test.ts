// The guard of an API server, with three real members of etcd and the kernel's packet filter, in a network namespace without a way out.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { etcdGuard } from "../../components/render/etcd/guard";
import { endpointText } from "../../config/facts/topology";
import { etcdRelease } from "../../lab/build/recipes/etcdRelease";
import { buildFirst } from "../support/builtPrograms";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

const release = etcdRelease("3.6.8");
const folderOf = buildFirst([release]);

let seen: Record<string, string>;

beforeAll(() => {
  const spec = specOf(stackFile({ etcd: 3, controlPlanes: 2 }));
  const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-guard-"));
  const program = etcdGuard(spec, spec.etcd as any, spec.controlPlanes[0]);
  writeFileSync(join(folder, "guard-etcd"), program.replaceAll("/etc/kubernetes/pki", folder));
  const namespaces = ["--net", "--pid", "--mount-proc", "--kill-child"];
  const script = join(__dirname, "../support/guardedEtcd.sh");
  try {
    const command = ["bash", script, folderOf(release), endpointText(spec).split(":")[0]];
    const printed = execFileSync("unshare", [...namespaces, ...command], {
      cwd: folder,
      encoding: "utf8",
    });
    seen = Object.fromEntries(printed.split("\n").map((line) => line.split(": ")));
  } finally {
    rmSync(folder, { recursive: true });
  }
}, 600_000);

it("a frozen member is taken out, and the client's idle connection to it is closed", () => {
  expect(seen).toMatchObject({
    frozen: "etcd etcd3 silent",
    "idle connections": "0",
    "client to the frozen member": "refused",
    "client to another member": "connected",
    "other user to the frozen member": "connected",
    thawed: "",
  });
});

it("a member that has lost its peers is taken out, and so is a member that cannot be reached", () => {
  expect(seen).toMatchObject({
    isolated: "etcd etcd3 unhealthy",
    unreachable: "etcd etcd3 unreachable",
  });
});

it("no member is out without quorum, or because of an alarm", () => {
  expect(seen).toMatchObject({
    "no quorum": "",
    alarm: "",
    "alarm beside a frozen member": "etcd etcd3 silent",
  });
});

it("an API server without etcd is closed to a load balancer, and is back when it is ready", () => {
  expect(seen).toMatchObject({
    "no etcd": "etcd cp1 no-etcd",
    "load balancer to the own API server": "refused",
    "root to the own API server": "connected",
    "ready again": "",
  });
});

it("the rule of a killed guard expires", () => {
  expect(seen).toMatchObject({ killed: "", "client after the guard's death": "connected" });
});
