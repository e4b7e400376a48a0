import { addressOf, memberLines } from "./etcdHost";
import { JoiningEtcd, names } from "./joiningEtcd";
import { stubBody, type Outcome } from "./sandbox";

/** How the user has installed etcd. */
export interface Installation {
  readonly unit: string;
  readonly data: string;
}

/** The host of etcd2 in an etcd of three members that the user has installed, after its preparation. See stubs/usersEtcd.sh. */
export class UsersEtcd extends JoiningEtcd {
  /** The user's files, by their paths inside. */
  readonly originals: Readonly<Record<string, string>>;

  constructor(readonly installation: Installation) {
    super();
    const { unit, data } = installation;
    this.originals = {
      [`/etc/systemd/system/${unit}`]: "the user's unit\n",
      "/etc/systemd/system/etcd.service.d/override.conf": "the user's drop-in\n",
      "/etc/etcd/pki/server.key": "the user's server key\n",
      "/etc/etcd/pki/ca.key": "the user's CA key\n",
      "/.usr-local/bin/etcd": "the user's etcd\n",
    };
    for (const [path, text] of Object.entries(this.originals)) this.write(path, text);
    this.write(`${data}/member/id`, "id-etcd2\n");
    this.write(`${data}/member/wal/0.wal`, "");
    this.write("/etcd/users-service", `${unit} ${addressOf("etcd2")} ${data}\n`);
    this.write("/etcd/user-runs", "");
    this.write("/var/lib/kubeadm-ha/before-adoption/.folder", "");
    this.write("/var/lib/kubeadm-ha/former-etcd/service", `${unit} 0:0 ${data}\n`);
    this.stub("systemctl", stubBody("usersEtcd", "etcdSystemctl"));
    this.stub(
      "findmnt",
      `if [[ $4 == /data* && -e /etcd/own-disk ]]; then echo /data; else echo /; fi`,
    );
    this.stub("sync");
    this.running(...names);
    this.describeProcess();
  }

  /** Gives the machine a /proc in which the user's service runs. */
  private describeProcess(): void {
    const { unit, data } = this.installation;
    this.write("/.processes/4711/comm", "etcd\n");
    this.write("/.processes/4711/cgroup", `0::/system.slice/${unit}\n`);
    this.write("/.processes/4711/cmdline", "/usr/local/bin/etcd\0--name\0etcd2\0");
    this.write("/.processes/4711/environ", "INVOCATION_ID=1\0ETCD_LOG_LEVEL=warn\0");
    this.link("/.processes/4711/root", "/");
    this.link("/.processes/4711/fd/9", `${data}/member/snap/db`);
    // The real /proc has the real machine's processes.
    this.stub(
      "grep",
      `[[ "$1 $2" == "-lxs etcd" ]] || exec /usr/bin/grep "$@"\n[[ -e /etcd/user-runs ]] && echo /.processes/4711/comm`,
    );
  }

  /** Runs the step that takes the place of the initialization. */
  takeOver(wanted = names): Outcome {
    const ADDRESS = addressOf("etcd2");
    const MEMBERS = memberLines(wanted);
    return this.step("take-over-etcd", { HOST_NAME: "etcd2", ADDRESS, CLUSTER_ID: "c1", MEMBERS });
  }

  /** The texts that the user's paths have now. */
  files(below = ""): Record<string, string | undefined> {
    const paths = Object.keys(this.originals);
    const inside = (path: string): string =>
      below === "" ? path : below + path.replace("/.usr-local", "/usr/local");
    return Object.fromEntries(paths.map((path) => [path, this.read(inside(path))]));
  }

  /** Ends the member as a power cut does, and starts the unit that the files on the disk have. */
  reboot(): void {
    this.run(["systemctl", "boot"], "");
  }
}
