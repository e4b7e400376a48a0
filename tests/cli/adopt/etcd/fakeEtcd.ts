import type { Description } from "../../../../cli/commands/adopt/description";
import { describeEtcd } from "../../../../cli/commands/adopt/etcd/describe";
import type {
  FoundCluster,
  FoundHost,
  FoundNode,
} from "../../../../cli/commands/adopt/foundCluster";
import { Overrides } from "../../../../cli/shared/setup/overrides";
import { Failure } from "../../../../config/common/failure";
import { issue, type Issued } from "../../../support/companyPki";

export const authority = issue("/CN=etcd");
export const client = issue("/CN=kubernetes", {
  by: authority,
  extensions: "extendedKeyUsage=clientAuth",
});

export const certificateFor = (names: string, by = authority): Issued =>
  issue("/CN=member", { by, extensions: `subjectAltName=${names}` });
const shared = certificateFor("IP:192.168.1.31,IP:192.168.1.32,IP:192.168.1.33,DNS:localhost");

const printed = (sections: Record<string, string>): string =>
  Object.entries(sections)
    .map(([name, text]) => `\u001e${name}\n${text && `${text}\n`}`)
    .join("");

/** A host with a member, as the guides set it up. */
export class FakeMember {
  readonly address: string;
  name: string;
  peerUrl: string;
  version = "3.5.37";
  isLearner = false;
  isReachable = true;
  readonly flags: Record<string, string | undefined>;
  readonly sections: Record<string, string>;
  readonly files: Record<string, string> = {
    "/etc/etcd/ca.pem": authority.certificate,
    "/etc/etcd/member.pem": shared.certificate,
  };

  constructor(n: number) {
    this.address = `192.168.1.3${n}`;
    this.name = `etcd${n}`;
    this.peerUrl = `https://${this.address}:2380`;
    const tls = (prefix: string) => ({
      [`${prefix}trusted-ca-file`]: "/etc/etcd/ca.pem",
      [`${prefix}cert-file`]: "/etc/etcd/member.pem",
      [`${prefix}key-file`]: "/etc/etcd/member-key.pem",
    });
    this.flags = {
      ...{ ...tls(""), ...tls("peer-"), "initial-cluster-state": "new" },
      "listen-client-urls": `https://${this.address}:2379,https://localhost:2379`,
    };
    this.sections = {
      unit: "etcd.service",
      definition:
        "# /etc/systemd/system/etcd.service\n[Service]\nType=notify\nRestartSec=5\nLimitNOFILE=65536",
      ...{ folder: "/", data: "/var/lib/etcd", addresses: `${this.address} ` },
    };
  }

  service(): string {
    const flags = Object.entries({ name: this.name, ...this.flags }).flatMap(([name, value]) =>
      value === undefined ? [] : [`--${name}`, value],
    );
    return printed({
      arguments: ["/usr/local/bin/etcd", "--client-cert-auth", ...flags].join("\n"),
      ...this.sections,
    });
  }
}

/** A cluster with one control plane, and an external etcd of three members. The CA's key is on the last one. */
export class FakeCluster {
  members = [1, 2, 3].map((n) => new FakeMember(n));
  endpoints = this.members.map(({ address }) => `https://${address}:2379`);
  authentication = "Authentication Status: false\nAuthRevision: 1";
  alarms = "";
  names = "";
  readonly reached: string[] = [];

  constructor() {
    this.member(3).files["/etc/etcd/ca-key.pem"] = authority.key;
  }

  member(n: number): FakeMember {
    return this.members[n - 1]!;
  }

  describe(set = ["etcd.checksumsFile=sums"], caKeyFile?: string): Promise<Description> {
    const cluster: FoundCluster = {
      version: "1.33.4",
      configuration: { etcd: { external: { endpoints: ["https://outdated:2379"] } } },
      controlPlanes: [this.controlPlane()],
      workers: [],
      get: () => Promise.resolve(undefined),
      reach: (hosts) => Promise.resolve().then(() => hosts.map((host) => this.reach(host))),
    };
    return describeEtcd(cluster, { overrides: new Overrides([], set), caKeyFile });
  }

  private controlPlane(): FoundNode {
    const manifest = `kind: Pod
spec:
  containers:
    - name: kube-apiserver
      command:
        - kube-apiserver
        - --etcd-servers=${this.endpoints.join(",")}
        - --etcd-cafile=/etc/kubernetes/pki/etcd/ca.crt
        - --etcd-certfile=/etc/kubernetes/pki/apiserver-etcd-client.crt
        - --etcd-keyfile=/etc/kubernetes/pki/apiserver-etcd-client.key
      volumeMounts: [{ name: k8s-certs, mountPath: /etc/kubernetes/pki }]
  volumes: [{ name: k8s-certs, hostPath: { path: /etc/kubernetes/pki } }]
`;
    return {
      ...{ name: "cp1", address: "192.168.1.11", role: "control-plane", node: {} },
      inspect: () => Promise.resolve(this.names),
      readFiles: reader({
        "/etc/kubernetes/manifests/kube-apiserver.yaml": manifest,
        "/etc/kubernetes/pki/etcd/ca.crt": authority.certificate,
        "/etc/kubernetes/pki/apiserver-etcd-client.crt": client.certificate,
        "/etc/kubernetes/pki/apiserver-etcd-client.key": client.key,
      }),
    };
  }

  private reach(host: Pick<FoundHost, "name" | "address" | "role">): FoundHost {
    const member = this.members.find(({ address }) => address === host.address);
    if (member?.isReachable !== true)
      throw new Failure(`cannot connect to ${host.address}`, "check it");
    this.reached.push(host.name);
    return {
      ...host,
      readFiles: reader(member.files),
      inspect: (step) => Promise.resolve(step === "ask-etcd" ? this.answers() : member.service()),
    };
  }

  private answers(): string {
    const lines = this.members.map(
      ({ name, peerUrl, address, isLearner }) =>
        `8e9e05c52164694d, started, ${name}, ${peerUrl}, https://${address}:2379,https://a.test:2379, ${isLearner}`,
    );
    const statuses = this.members.map(({ address, version }): [string, string] => [
      `status/${address}`,
      version === ""
        ? "Error: context deadline exceeded"
        : `"Version" : "${version}"\n"StorageVersion" : "3.5.0"`,
    ]);
    const { authentication, alarms } = this;
    return printed({
      authentication,
      members: lines.join("\n"),
      alarms,
      ...Object.fromEntries(statuses),
    });
  }
}

function reader(files: Record<string, string>): FoundHost["readFiles"] {
  return (patterns) => {
    const wanted = new RegExp(`^(${patterns.join("|").replaceAll("*", "[^/]*")})$`);
    return Promise.resolve(new Map(Object.entries(files).filter(([path]) => wanted.test(path))));
  };
}
