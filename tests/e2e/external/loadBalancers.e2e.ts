import { eventually } from "../support/eventually";
import { external, healthy, holder, holders, virtualIp } from "../support/suite/external";
import type { Edit } from "../support/suite/stackFile";
import { upWhileWriting } from "../support/writes/upWhileWriting";

const useNginx: Edit = (stack) => {
  stack.config["kubeadm-ha:loadBalancer"].kind = "nginx";
};

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
});

/** Applies an edit of the stack file while a client writes through the virtual IP. No step of a node or an etcd host may run. */
async function editWhileWriting(what: string, edit?: Edit): Promise<void> {
  external.writeStackFile(edit);
  const run = await upWhileWriting(external, what, 50);
  expect(run.changed.filter((line) => / (etcd\d|cp\d|w1)-/.test(line))).toEqual([]);
}

/** Which of the two programs runs on a load balancer. */
function running(host: string): Promise<string> {
  return external.outputOf(host, "ps -eo comm= | grep -E '^(haproxy|nginx)$' | sort -u");
}

describe("load balancers, changed while a client writes", () => {
  it("nginx replaces HAProxy, one host after the other", async () => {
    await editWhileWriting("HAProxy to nginx", useNginx);
    for (const host of ["lb1", "lb2"]) expect(await running(host)).toBe("nginx");
    await eventually(30, holder);
    const log = await external.outputOf(await holder(), "cat /var/log/nginx/kubernetes.log");
    for (const name of ["cp1", "cp2"]) expect(log).toContain(external.addressOf(name));
  });

  it("the API answers without the nginx that has the virtual IP", async () => {
    const hit = await holder();
    await external.outputOf(hit, "systemctl stop nginx");
    try {
      await eventually(20, () =>
        external.outputOf("w1", `curl -ksfm 2 https://${virtualIp}:6443/readyz`),
      );
    } finally {
      await external.outputOf(hit, "systemctl start nginx");
    }
  });

  it("HAProxy replaces nginx", async () => {
    await editWhileWriting("nginx to HAProxy");
    for (const host of ["lb1", "lb2"]) expect(await running(host)).toBe("haproxy");
    await healthy();
  });

  it("one that receives no VRRP packets does not take the virtual IP as well", async () => {
    await external.outputOf("lb2", "systemctl stop keepalived");
    await eventually(30, async () => expect(await holders()).toEqual(["lb1"]));
    const chains = ["input", "output"].map(
      (hook) => `chain ${hook} { type filter hook ${hook} priority 0; ip protocol 112 drop; }`,
    );
    await external.outputOf("lb1", `nft 'table ip test {\n${chains.join("\n")}\n}'`);

    const verification = ["--replace", "**::cluster-lb2-verify"];
    expect(await external.failingUp(verification)).toContain(
      "lb2: verify-load-balancer: this load balancer also took the virtual IP",
    );
    expect(await holders()).toEqual(["lb1"]);
    // Also if it already runs.
    await external.outputOf(
      "lb2",
      `systemctl start keepalived
      address=$(awk '/\\/32 dev/ { print $1 }' /etc/keepalived/keepalived.conf)
      timeout 30 bash -c "until ip -4 address show to $address | grep -q inet; do sleep 0.2; done"`,
    );
    expect(await external.failingUp(verification)).toMatch(
      /lb2: verify-load-balancer: both this load balancer and \S+ have the virtual IP/,
    );
    await external.outputOf("lb1", "nft delete table ip test");
    await external.pulumiUp(verification);
    expect(await holders()).toEqual(["lb1"]);
    await healthy();
  });
});
