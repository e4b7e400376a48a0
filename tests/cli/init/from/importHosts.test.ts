import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { importHosts } from "../../../../cli/commands/init/from/importHosts";
import { targetText } from "../../../../cli/shared/setup/target";
import { Failure } from "../../../../config/common/failure";

const folder = mkdtempSync(path.join(tmpdir(), "from-"));
afterAll(() => rmSync(folder, { recursive: true }));

const sample = (name: string) => readFileSync(path.join(__dirname, name), "utf8");

/** Each host as a line, and what is left. */
function read(content: string | Buffer, name = "file") {
  writeFileSync(path.join(folder, name), content);
  const { hosts, notImported: left } = importHosts(path.join(folder, name));
  const lines = hosts.map(({ role, schedulable, name, target, address, keyFile, jump }) => {
    const via = typeof jump === "object" ? targetText(jump) : jump;
    const words = [role + (schedulable ? "+" : ""), name, targetText(target), address, keyFile];
    return [...words, via && `via ${via}`].filter(Boolean).join(" ");
  });
  return { hosts: lines, left };
}

describe("kubespray", () => {
  const access = "~/.ssh/cluster via debian@jump.example.com:2200";
  const expected = {
    hosts: [
      `control-plane cp01 ops@203.0.113.1 10.0.0.1 ${access}`,
      `control-plane cp02 ops@203.0.113.2 10.0.0.2 ${access}`,
      `control-plane+ cp03 ops@203.0.113.3 10.0.0.3 ${access}`,
      `worker gpu-a.example.com cuda@gpu-a.example.com:2222 ${access}`,
      `worker gpu-b.example.com cuda@gpu-b.example.com:2222 ${access}`,
    ],
    left: ["hosts that are no nodes: nas", "variables: ansible_become_password, etcd_member_name"],
  };

  describe.each(["inventory.ini", "hosts.yaml"])("%s", (name) => {
    it.each([
      ["as it is", (text: string) => text],
      ["from Windows", (text: string) => `\ufeff${text.replaceAll("\n", "\r\n")}`],
      ["in UTF-16", (text: string) => Buffer.from(`\ufeff${text}`, "utf16le")],
      ["indented", (text: string) => text.replace(/^/gm, "  ")],
    ])("%s", (_, change) => expect(read(change(sample(name)))).toEqual(expected));
  });

  it("JSON is YAML", () => {
    expect(read('{"kube_control_plane": {"hosts": {"a": null}}}').hosts).toEqual([
      "control-plane+ a a",
    ]);
  });

  it.each([
    ["10.0.0.[8:10]", "10.0.0.8 10.0.0.9 10.0.0.10"],
    ["n[08:12:2]", "n08 n10 n12"],
    ["r[1:2]-[a:b]", "r1-a r1-b r2-a r2-b"],
  ])("the range %s", (range, names) => {
    const { hosts } = read(`[kube_control_plane]\ncp\n[kube_node]\n${range}`);
    expect(hosts.slice(1).map((line) => line.split(" ")[1])).toEqual(names.split(" "));
  });

  it("a child's variables come before its parent's, and simple references are resolved", () => {
    const groups =
      "[kube_control_plane]\na ansible_host=10.0.0.1\n[z:children]\nkube_control_plane";
    const variables = `[kube_control_plane:vars]\nansible_ssh_user=child\n[z:vars]\nansible_ssh_user=parent\nip="{{ ansible_host }}"\nansible_ssh_private_key_file={{ lookup('env', 'KEY') }}`;
    expect(read(`${groups}\n${variables}`).hosts).toEqual([
      "control-plane+ a child@10.0.0.1 10.0.0.1",
    ]);
  });

  it.each([
    [`'-o ProxyCommand="ssh -q -i key -W %h:%p -p 2200 me@gate"'`, "me@gate:2200"],
    ["'-o StrictHostKeyChecking=no -oProxyJump=me@gate'", "me@gate"],
    ["-J gate", "gate"],
    ["-J one,two", "ProxyJump"],
    [`'-o ProxyCommand="nc %h %p"'`, "ProxyCommand"],
  ])("the jump host in %s", (args, jump) => {
    const { hosts } = read(`[kube_control_plane]\na\n[all:vars]\nansible_ssh_common_args=${args}`);
    expect(hosts).toEqual([`control-plane+ a a via ${jump}`]);
  });

  it.each([
    ["c[1:2]", "e[1:3]", "w1", "control-plane control-plane etcd etcd etcd worker", /^$/],
    ["c1", "c1\nw[1:2]", "w[1:2]", "control-plane worker worker", /the group etcd \(c1, w1, w2\)/],
    [
      "c[1:2]",
      "c[1:2]\nw1",
      "w1",
      "control-plane control-plane control-plane+",
      /w1: .* also be one/,
    ],
    ["c[1:2]", "c[1:2]", "c[1:2]", "control-plane+ worker", /the role of c2: .* be a worker/],
  ])("control planes %j, etcd %j and nodes %j", (controlPlanes, etcd, nodes, roles, note) => {
    const { hosts, left } = read(
      `[kube_control_plane]\n${controlPlanes}\n[etcd]\n${etcd}\n[kube_node]\n${nodes}`,
    );
    expect(hosts.map((line) => line.split(" ")[0]).join(" ")).toBe(roles);
    expect(left.join("\n")).toMatch(note);
  });

  it("group_vars is named, and a key is found in a folder above", () => {
    mkdirSync(path.join(folder, "prod/group_vars"), { recursive: true });
    writeFileSync(path.join(folder, "key.pem"), "");
    const { hosts, left } = read(
      "[kube_control_plane]\na ansible_private_key_file=key.pem",
      "prod/hosts",
    );
    expect(path.resolve(hosts[0]!.split(" ").at(-1)!)).toBe(path.join(folder, "key.pem"));
    expect(left).toContain("the directories beside it: group_vars");
  });
});

it.each([
  ["controller+worker", "[--debug, --no-taints]", "control-plane+"],
  ["controller+worker", "[--no-taints=true]", "control-plane+"],
  ["controller+worker", "[--no-taints=false]", "control-plane"],
  ["controller+worker", "[--debug]", "control-plane"],
  ["controller", "[--enable-worker, --no-taints]", "control-plane+"],
  ["controller", "[--no-taints]", "control-plane"],
])("k0sctl's %s with the installFlags %s is a %s", (role, flags, expected) => {
  const host = `{ role: ${role}, installFlags: ${flags}, ssh: { address: a } }`;
  const worker = "{ role: worker, ssh: { address: b } }";
  expect(read(`${k0s}\n  - ${host}\n  - ${worker}`).hosts[0]).toBe(`${expected} root@a`);
});

it("a k0sctl.yaml", () => {
  expect(read(`kind: Other\n---\n${sample("k0sctl.yaml")}`)).toEqual({
    hosts: [
      "control-plane+ first root@203.0.113.1 10.0.0.1 ~/.ssh/cluster via guest@jump.example.com",
      "worker alias:2222",
    ],
    left: [
      "spec.hosts[2], which is not reached by SSH",
      "spec.hosts[3], which has reset: true",
      "settings: spec.k0s, installFlags",
      "its other YAML documents",
    ],
  });
});

it("a KubeOne manifest", () => {
  expect(read(sample("kubeone.yaml"))).toEqual({
    hosts: [
      "control-plane+ first ubuntu@203.0.113.1 10.0.0.1 ~/.ssh/cluster",
      "worker root@10.0.0.2:2222 10.0.0.2 via guest@jump.example.com",
    ],
    left: ["settings: versions, labels"],
  });
});

const group = "[kube_control_plane]\n";
const k0s = "apiVersion: k0sctl.k0sproject.io/v1beta1\nspec:\n  hosts:";

it.each([
  ["", /no hosts in the group kube_control_plane/],
  [`${group}a hunter2`, /line 2: HOST NAME=VALUE … is expected$/],
  [`${group}a x="hunter2`, /line 2: a closing quotation mark is expected$/],
  ["[kube_node:child]", /line 1: \[group\]/],
  [`${group}a[3:1]`, /line 2: \[3:1\] is not a range/],
  [`${group}a[1:9999][1:9999]`, /is not a range/],
  [`${group}a ip=10.0.0.300`, /a: ip or access_ip: must be an IPv4 address/],
  [`${group}a ansible_host=-oProxyCommand=id`, /is not a user, a host and a port/],
  [`${group}a ansible_host="{{ other }}"`, /a: ansible_host is not a plain value/],
  [`${group}a\n[x:children]\ny\n[y:children]\nx`, /contains itself/],
  ["$ANSIBLE_VAULT;1.1;AES256\n3031", /is encrypted/],
  ["all:\n  hosts: [a, b]", /all.hosts must have keys and values/],
  ["all:\n  kube_node:\n    hosts: a", /all has the key kube_node/],
  ["all:\n  vars: { a: hunter2\n", /is not valid YAML: (?![^]*hunter2)/],
  ["apiVersion: kubeadm.k8s.io/v1beta4", /is not a kubespray inventory/],
  ["apiVersion: kubeone.k8c.io/v1beta2", /kubeone config dump/],
  [`${k0s}\n  - { role: boss, ssh: { address: a } }`, /spec.hosts\[0\]: role must be/],
  [`${k0s}\n  - { role: worker, ssh: { address: a } }`, /has no control plane/],
  [`${k0s}\n  - { role: single, ssh: { address: $HOST } }`, /ssh.address is not a plain value/],
])("%j is refused", (text, message) => {
  expect(() => read(text)).toThrow(Failure);
  expect(() => read(text)).toThrow(message);
});

describe("a name that is both a host's and a group's", () => {
  const cp = "[kube_control_plane]\ncp1\n";
  function warnings(text: string) {
    writeFileSync(path.join(folder, "file"), text);
    return importHosts(path.join(folder, "file")).warnings;
  }

  it.each([
    [`${cp}[etcd]\nkube_control_plane`, "[etcd:children]"],
    [`${cp}cp2\n[kube_node]\ngpu\n[gpu]\nw1`, "[kube_node:children]"],
    ["kube_control_plane: { hosts: cp1 }\netcd: { hosts: kube_control_plane }", "[etcd:children]"],
    [`w1\n${cp}[kube_node:children]\nw1`, "[kube_node]"],
  ])("causes a warning in %j", (text, meant) => {
    expect(warnings(text)).toEqual([expect.stringContaining(`did you mean ${meant}?\n  fix: `)]);
  });

  it("is named if it leaves no control plane", () => {
    expect(() => warnings("cp1\n[kube_control_plane:children]\ncp1")).toThrow(
      "did you mean [kube_control_plane]?",
    );
  });

  it("is right for a host of its own group", () => {
    const text = `bastion\n${cp}[bastion]\nbastion\n[etcd:children]\nkube_control_plane`;
    expect(warnings(text)).toEqual([]);
  });
});
