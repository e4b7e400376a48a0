// Installs etcd as the guides to kubeadm do, without the product. Each member is set up in another of the usual ways.
import yaml from "js-yaml";

import { externalEtcdFiles } from "../../../../config/facts/topology";
import { issue, rsaKey, type Issued } from "../../../support/companyPki";
import type { Suite } from "../suite/suite";
import { runOn } from "./byHand";

const hosts = ["etcd1", "etcd2", "etcd3"] as const;
const usages = "extendedKeyUsage=serverAuth,clientAuth";

/** An etcd of three members with RSA certificates, whose clients use DNS names. */
export class EtcdByHand {
  readonly authority = issue("/CN=company etcd", { key: rsaKey() });
  readonly endpoints = hosts.map((name) => `https://${name}.example.test:2379`);
  private readonly client = this.issue("kubernetes", "extendedKeyUsage=clientAuth");

  constructor(
    private readonly suite: Suite,
    private readonly version: string,
  ) {}

  /** Starts the members. No host has the CA's key but etcd3. */
  async install(): Promise<void> {
    const scripts = {
      etcd1: this.withFlags(),
      etcd2: this.withVariables(),
      etcd3: this.withFile(),
    };
    await Promise.all(
      hosts.map((name) =>
        runOn(this.suite, name, `${downloadEtcd(this.version)}\n${scripts[name]}`),
      ),
    );
  }

  /** Gives a control plane the names of the members, and the files for its API server. */
  async admit(host: string): Promise<void> {
    const { caFile, certFile, keyFile } = externalEtcdFiles;
    const entries = hosts.map((name) => `${this.suite.addressOf(name)} ${name}.example.test`);
    const script = [
      `echo '${entries.join("\n")}' >>/etc/hosts`,
      file(caFile, this.authority.certificate),
      file(certFile, this.client.certificate),
      file(keyFile, this.client.key),
    ];
    await runOn(this.suite, host, script.join("\n"));
  }

  /** Runs etcdctl on etcd1 as the API servers' first client, against a member's name. */
  etcdctl(args: string): Promise<string> {
    const script = [
      file("/root/client.pem", this.client.certificate + this.client.key),
      file("/root/ca.pem", this.authority.certificate),
      `grep -q example.test /etc/hosts || echo '${this.suite.addressOf("etcd1")} etcd1.example.test' >>/etc/hosts`,
      `/usr/local/bin/etcdctl --endpoints ${this.endpoints[0]} --cacert /root/ca.pem --cert /root/client.pem --key /root/client.pem ${args}`,
    ];
    return runOn(this.suite, "etcd1", script.join("\n"));
  }

  /** As root, with its certificates at the product's paths. */
  private withFlags(): string {
    const options = this.options("etcd1", "/etc/etcd/pki", "/var/lib/etcd");
    const flags = Object.entries(options).map(([name, value]) => `--${name} ${value}`);
    return `${this.certificates("etcd1", "/etc/etcd/pki")}
${file("/etc/systemd/system/etcd.service", unit(`ExecStart=/usr/local/bin/etcd ${flags.join(" \\\n  ")}`))}
systemctl enable --now etcd`;
  }

  /** Under other names for the unit, the user and the member, and with its data in a folder below the product's. */
  private withVariables(): string {
    const options = this.options("etcd2", "/etc/store", "/var/lib/etcd/default");
    const lines = Object.entries(options).map(
      ([name, value]) => `ETCD_${name.toUpperCase().replaceAll("-", "_")}=${value}\n`,
    );
    const service = "User=store\nEnvironmentFile=/etc/default/store\nExecStart=/usr/local/bin/etcd";
    return `useradd --system store
${this.certificates("etcd2", "/etc/store")}
${file("/etc/default/store", lines.join(""))}
${file("/etc/systemd/system/store.service", unit(service))}
mkdir -p /var/lib/etcd/default
chown -R store /etc/store /var/lib/etcd
systemctl enable --now store`;
  }

  /** With a package's unit, a drop-in, and a configuration file. */
  private withFile(): string {
    const all = Object.entries(this.options("etcd3", "/etc/etcd/ssl", "/var/lib/etcd"));
    const isTls = ([name]: readonly [string, unknown]): boolean => name.endsWith("-file");
    const tls = (ofPeers: boolean): object =>
      Object.fromEntries(
        all
          .filter((one) => isTls(one) && one[0].startsWith("peer-") === ofPeers)
          .map(([name, value]) => [name.replace("peer-", ""), value]),
      );
    const configuration = {
      ...Object.fromEntries(all.filter((one) => !isTls(one))),
      "client-transport-security": tls(false),
      "peer-transport-security": tls(true),
    };
    const dropIn =
      "[Service]\nExecStart=\nExecStart=/usr/local/bin/etcd --config-file /etc/etcd/etcd.yml\n";
    return `${this.certificates("etcd3", "/etc/etcd/ssl")}
${file("/etc/etcd/ssl/ca.key", this.authority.key)}
${file("/etc/etcd/etcd.yml", yaml.dump(configuration))}
${file("/lib/systemd/system/etcd.service", unit("ExecStart=/usr/bin/etcd"))}
${file("/etc/systemd/system/etcd.service.d/override.conf", dropIn)}
systemctl enable --now etcd`;
  }

  private options(host: string, pki: string, data: string): Record<string, string | number> {
    const nameOf = (one: string): string => (one === "etcd2" ? "ETCD2" : one);
    const urlOf = (one: string, port: number): string =>
      `https://${this.suite.addressOf(one)}:${port}`;
    return {
      name: nameOf(host),
      "data-dir": data,
      "listen-client-urls": `${urlOf(host, 2379)},https://127.0.0.1:2379`,
      "advertise-client-urls": `https://${host}.example.test:2379`,
      "listen-peer-urls": urlOf(host, 2380),
      "initial-advertise-peer-urls": urlOf(host, 2380),
      "initial-cluster": hosts.map((one) => `${nameOf(one)}=${urlOf(one, 2380)}`).join(","),
      "initial-cluster-state": "new",
      "election-timeout": 2500,
      "max-request-bytes": 2_000_000,
      "trusted-ca-file": `${pki}/ca.crt`,
      "cert-file": `${pki}/server.crt`,
      "key-file": `${pki}/server.key`,
      "peer-trusted-ca-file": `${pki}/ca.crt`,
      "peer-cert-file": `${pki}/peer.crt`,
      "peer-key-file": `${pki}/peer.key`,
    };
  }

  private certificates(host: string, folder: string): string {
    const names = `IP:${this.suite.addressOf(host)},IP:127.0.0.1,DNS:${host}.example.test`;
    const pairs = ["server", "peer"].flatMap((kind) => {
      const { certificate, key } = this.issue(host, `subjectAltName=${names}\n${usages}`);
      return [file(`${folder}/${kind}.crt`, certificate), file(`${folder}/${kind}.key`, key)];
    });
    return [file(`${folder}/ca.crt`, this.authority.certificate), ...pairs].join("\n");
  }

  private issue(name: string, extensions: string): Issued {
    return issue(`/CN=${name}`, { key: rsaKey(), by: this.authority, extensions });
  }
}

/** The commands that install a release of etcd. */
export function downloadEtcd(version: string): string {
  const name = `etcd-v${version}-linux-$(dpkg --print-architecture)`;
  return `apt-get -qq update
apt-get -qq -y --no-install-recommends install ca-certificates curl
curl -fsSL "https://github.com/etcd-io/etcd/releases/download/v${version}/${name}.tar.gz" | tar -xz -C /root
mv /root/${name}/etcd* /usr/local/bin/`;
}

/** The command that writes a file. */
export function file(path: string, text: string): string {
  const mode = text.includes("PRIVATE KEY") ? "0600" : "0644";
  return `install -D -m ${mode} /dev/stdin ${path} <<'END'\n${text.trimEnd()}\nEND`;
}

/** The text of a unit for etcd. In the lab, the limit of files must not exceed that of the container. */
export function unit(service: string): string {
  return `[Unit]
Description=etcd
After=network.target
[Service]
Type=notify
Restart=always
LimitNOFILE=20000
${service}
[Install]
WantedBy=multi-user.target
`;
}
