import { HostToPrepare } from "../../support/hostToPrepare";
import { HostToTearDown } from "../../support/hostToTearDown";
import { succeeded } from "../../support/sandbox";

const pods = "/etc/systemd/network/00-kubeadm-ha.network";
const conf = "/etc/systemd/networkd.conf.d/kubeadm-ha.conf";
const netplan = "/run/systemd/network/10-netplan-eth0.network";
const dropIns = "/etc/systemd/network/10-netplan-eth0.network.d";
const keep = `${dropIns}/kubeadm-ha.conf`;

describe("a preparation", () => {
  let host: HostToPrepare;
  beforeEach(() => {
    host = new HostToPrepare();
    host.stub("networkctl");
    // No process has such an id.
    host.write("/tmp/networkd", "9000001\n");
    host.extendStub(
      "systemctl",
      `case $* in
        *MainPID*systemd-networkd) cat /tmp/networkd ;;
        "restart systemd-networkd") echo $(($(</tmp/networkd) + 1)) >/tmp/networkd ;;
        "is-active -q kubelet "*) [[ -e /tmp/serves ]]; exit ;;
      esac`,
    );
    host.proc("mounts", "/dev/sda1 / ext4 rw 0 0\nserver:/data /data nfs4 rw 0 0\n");
    host.write(netplan, "[Match]\nName=eth0\n\n[Network]\nDHCP=ipv4\n");
    host.write("/run/systemd/netif/links/1", "ADMIN_STATE=unmanaged\n");
    host.write("/run/systemd/netif/links/2", `NETWORK_FILE=${netplan}\nNETWORK_FILE_DROPINS=""\n`);
  });
  afterEach(() => host.remove());

  const disturbances = (): string[] =>
    host.calls().filter((call) => /^networkctl|(restart|reload) systemd-networkd/.test(call));
  const outdated = (): string => host.bash("outdated_services").stdout;

  it("lets networkd keep pods' interfaces, routes and rules, and addresses without a lease", () => {
    expect(host.prepare()).toEqual(succeeded);
    expect(host.read(pods)).toMatch(/^Name=.* veth\* .*\n\n\[Link\]\nUnmanaged=yes$/m);
    expect(host.read(conf)).toMatch(
      /\n\[Network\]\nManageForeignRoutes=no\nManageForeignRoutingPolicyRules=no\n$/,
    );
    expect(host.read(keep)).toMatch(/\n\[Network\]\nKeepConfiguration=static\n$/);
  });

  it("keeps the virtual IP of a dedicated load balancer", () => {
    expect(host.prepareLoadBalancer()).toEqual(succeeded);
    expect([keep, pods, conf].map((path) => host.has(path))).toEqual([true, false, false]);
  });

  it("restarts networkd once on a host that serves nothing yet", () => {
    expect([host.prepare(), host.prepare()]).toEqual([succeeded, succeeded]);
    expect([disturbances(), outdated()]).toEqual([["systemctl restart systemd-networkd"], ""]);
    expect(host.has(keep)).toBe(true);
  });

  it("leaves the restart to the maintenance on a host of a running cluster", () => {
    host.write("/tmp/serves", "");
    expect([host.prepare(), host.prepare()]).toEqual([succeeded, succeeded]);
    expect([disturbances(), outdated()]).toEqual([[], "systemd-networkd\n"]);
    expect(host.bash("STEP=test restart_one_by_one systemd-networkd")).toEqual(succeeded);
    expect(outdated()).toBe("");
  });

  it("does not start networkd where it does not run", () => {
    host.write("/tmp/networkd", "0\n");
    host.delete("/run/systemd/netif");
    expect(host.prepare()).toEqual(succeeded);
    expect([disturbances(), outdated(), host.has(keep)]).toEqual([[], "", false]);
  });

  it.each([
    ["netplan's `critical`", netplan, "[DHCP]\nCriticalConnection=true\n"],
    ["a drop-in", `${dropIns}/keep.conf`, "[Network]\nKeepConfiguration=yes\n"],
    ["a root file system on iSCSI", "/etc/fstab", "UUID=1 / ext4 defaults,_netdev 0 1\n"],
  ])("does not weaken what networkd keeps because of %s", (_, path, text) => {
    expect(host.prepareLoadBalancer()).toEqual(succeeded);
    host.write(path, text);
    expect(host.prepareLoadBalancer()).toEqual(succeeded);
    expect(host.has(keep)).toBe(false);
  });
});

it.each(["worker", "load-balancer"] as const)(
  "the teardown of a %s removes only our files",
  (ROLE) => {
    const host = new HostToTearDown();
    host.mark("c1", "h1", ROLE);
    const own = "/etc/systemd/network/20-own.network.d";
    for (const path of [pods, conf, keep, `${own}/kubeadm-ha.conf`, `${own}/mtu.conf`])
      host.write(path, "");
    expect(host.teardown({ HOST_NAME: "h1", ROLE })).toEqual(succeeded);
    expect([host.list("/etc/systemd/network"), host.list(own)]).toEqual([
      ["20-own.network.d"],
      ["mtu.conf"],
    ]);
    expect(host.has("/etc/systemd/networkd.conf.d")).toBe(false);
    host.remove();
  },
);
