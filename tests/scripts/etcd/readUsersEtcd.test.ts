import { serviceIn } from "../../../cli/commands/adopt/etcd/service";
import { sectionsIn } from "../../../cli/shared/hosts/sections";
import { programOf } from "../../../components/programs/bundle";
import type { InspectionStep } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import { UsersEtcd } from "../../support/usersEtcd";

let host: UsersEtcd;
beforeEach(() => {
  host = new UsersEtcd({ unit: "store.service", data: "/data/my etcd" });
  host.stub("hostname", "echo 192.168.1.32");
});
afterEach(() => host.remove());

const inspect = (step: InspectionStep, parameters = {}): string =>
  host.run(["bash", "-s"], assignments({ HOST_NAME: "etcd2", ...parameters }) + programOf(step))
    .stdout;
const service = () => serviceIn(inspect("read-etcd-service"));
const digest = (): string => inspect("digest-settings").trim();

describe("read-etcd-service", () => {
  it("finds the service by its process", () => {
    expect(service()).toMatchObject({
      ...{ unit: "store.service", data: "/data/my etcd", hindrances: [] },
      options: new Map([
        ["log-level", "warn"],
        ["name", "etcd2"],
      ]),
    });
  });

  it("reads a configuration file relative to the process's folder", () => {
    host.write("/.processes/4711/cmdline", "etcd\0--config-file\0etcd.yml\0");
    host.link("/.processes/4711/cwd", "/etc/etcd");
    host.write("/etc/etcd/etcd.yml", "name: other\n");
    expect(service()?.options).toEqual(new Map([["name", "other"]]));
  });

  it("does not take an etcd in a container for one", () => {
    host.write("/.processes/4711/cgroup", "0::/system.slice/docker-0a1b.scope\n");
    expect(service()).toBeUndefined();
  });

  it("lists what is in the way of our service", () => {
    host.write("/etc/os-release", 'ID=rhel\nVERSION_ID="9"\n');
    host.write("/opt/etcd/var/notes", "");
    host.write("/etcd/own-disk", "");
    expect(service()?.hindrances).toEqual(
      ["runs rhel 9", "has /opt/etcd/var", "on another file system"].map((one) =>
        expect.stringContaining(one),
      ),
    );
  });

  it("counts a second etcd, such as one for events, as a hindrance", () => {
    const both = "printf '%s\\n' /.processes/471{1,2}/comm";
    host.stub("grep", `[[ "$1 $2" == "-lxs etcd" ]] || exec /usr/bin/grep "$@"\n${both}`);
    expect(service()?.hindrances).toEqual(["runs more than one etcd"]);
  });
});

it("ask-etcd asks each member for its status", () => {
  const files = { CA_FILE: "/etc/hosts", CERTIFICATE_FILE: "/etc/hosts", KEY_FILE: "/etc/hosts" };
  host.etcd.stop("192.168.1.33");
  const answers = sectionsIn(inspect("ask-etcd", { ADDRESS: "192.168.1.32", ...files }));
  expect(answers.get("members")).toContain("id-etcd3, started, etcd3");
  expect(answers.get("status/192.168.1.31")).toContain('"Version" : "3.7.3"');
  expect(answers.get("status/192.168.1.33")).toContain("deadline exceeded");
});

describe("the digest of the settings", () => {
  it("stays after a restart, and changes with the unit, the flags and the variables", () => {
    const digests = [
      ["/.processes/4711/environ", "INVOCATION_ID=2\0ETCD_LOG_LEVEL=warn\0"],
      ["/.processes/4711/environ", "ETCD_LOG_LEVEL=info\0"],
      ["/.processes/4711/cmdline", "etcd\0"],
      ["/etc/systemd/system/store.service", "another unit\n"],
    ].reduce(
      (all, [path = "", text = ""]) => (host.write(path, text), [...all, digest()]),
      [digest()],
    );
    expect(digests.map((one) => digests.indexOf(one))).toEqual([0, 0, 2, 3, 4]);
  });

  describe("in the preparation", () => {
    const former = "/var/lib/kubeadm-ha/former-etcd/service";
    const prepare = (ADOPT: string) =>
      host.runPreparation("prepare-etcd", {
        ...{
          HOST_NAME: "etcd2",
          ROLE: "etcd",
          CLUSTER_ID: "c1",
          ADOPT,
          APT_SOURCE: "",
          APT_KEY: "",
        },
        ...{ PROXY_EXCEPTIONS: "localhost", HOSTS_ENTRIES: "", PACKAGES: "curl", SERVICES: "" },
        ...{ ETCD_VERSION: "3.7.3", ETCD_SOURCE: "unused", SHA256_AMD64: "", SHA256_ARM64: "" },
      });

    beforeEach(() => {
      host.delete(former);
      for (const name of ["etcd", "etcdctl"])
        host.write(`/opt/etcd/v3.7.3/${name}`, "echo 3.7.3\n", 0o755);
      host.stub("dpkg-query", "[[ $* == *Abbrev* ]] || echo installed 1.0");
    });

    it("lets it record the service, which it leaves alone", () => {
      expect(prepare(digest())).toMatchObject({ code: 0, stderr: "" });
      expect(host.read(former)).toBe("store.service 0:0 /data/my etcd\n");
      expect(host.files()).toEqual(host.originals);
      expect(host.has("/etcd/user-runs")).toBe(true);
    });

    it("keeps a host whose etcd is stopped from passing for a new one", () => {
      const read = digest();
      host.delete("/etcd/user-runs");
      host.expectRefused(prepare(read), "fix: start its etcd");
      expect(host.has("/var/lib/kubeadm-ha/marker")).toBe(false);
    });
  });
});
