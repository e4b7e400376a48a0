import { readFileSync } from "node:fs";
import path from "node:path";

import { describe, expect, test } from "@jest/globals";
import yaml from "js-yaml";

import { Failure } from "../failure";
import { openLab } from "../lab";
import { hostNamed, parseStack } from "../stack";
import { moved } from "../../tests/e2e/support/suite/stackFile";

const root = path.join(__dirname, "..", "..");
const dev = readFileSync(path.join(root, "Pulumi.dev.yaml"), "utf8");

/** Parses a changed copy of the committed stack file. */
function changed(from: string, to: string): ReturnType<typeof parseStack> {
  expect(dev).toContain(from);
  return parseStack(dev.replace(from, to), "Pulumi.dev.yaml", "/checkout");
}

describe("the lab's view of a stack file", () => {
  test("has the role, address and port of every host", () => {
    const { hosts } = parseStack(dev, "Pulumi.dev.yaml", "/checkout");
    expect(hosts.map((h) => [h.name, h.role, h.address, h.port])).toEqual([
      ["lb", "balancer", "198.18.0.10", 2210],
      ["cp1", "controlPlane", "198.18.0.11", 2211],
      ["cp2", "controlPlane", "198.18.0.12", 2212],
      ["cp3", "controlPlane", "198.18.0.13", 2213],
      ["w1", "worker", "198.18.0.21", 2221],
      ["w2", "worker", "198.18.0.22", 2222],
    ]);
  });

  test("has paths relative to the checkout", () => {
    const stack = parseStack(dev, "Pulumi.dev.yaml", "/checkout");
    expect(stack.privateKeyFile).toBe("/checkout/.lab/dev/id_ed25519");
    expect(stack.knownHosts).toBe("/checkout/.lab/dev/known_hosts");
    expect(stack.user).toBe("admin");
  });

  test("accepts keys with the project's prefix", () => {
    const network = ["198.18.0", "198.18.0"] as const;
    const scenario = moved(dev, { stack: "dev", from: "dev", network, ports: ["22", "22"] });
    expect(Object.keys(scenario.config)).toContain("kubeadm-ha:workers");
    expect(parseStack(yaml.dump(scenario), "f", "/c")).toEqual(parseStack(dev, "f", "/c"));
  });

  test("has the hosts of an external etcd", () => {
    const { hosts } = changed(
      "etcd: { topology: stacked }",
      "etcd: { topology: external, hosts: [{ name: etcd1, address: 198.18.0.31, ssh: { host: 127.0.0.1, port: 2231 } }] }",
    );
    expect(hosts.find(({ name }) => name === "etcd1")).toMatchObject({
      role: "etcd",
      address: "198.18.0.31",
      port: 2231,
    });
  });

  test("has no internet access for hosts with a mirror", () => {
    expect(parseStack(dev, "f", "/c").airGapped).toBe(false);
    const mirrored = dev.replace(
      "config:\n",
      "config:\n  mirror: { images: http://198.18.255.2:5000 }\n",
    );
    expect(parseStack(mirrored, "f", "/c").airGapped).toBe(true);
  });

  test("has the version of Kubernetes, and leaves mistakes in it to the product", () => {
    expect(changed("version: 1.34.3", "version: 1.36.7").kubernetes).toBe("1.36.7");
    expect(changed("version: 1.34.3", "version: 1.37").kubernetes).toBeUndefined();
  });

  test("has the optional builds that its settings need", () => {
    const extrasOf = (text: string, system = "debian12"): readonly string[] =>
      parseStack(text, "f", "/c", { default: { system } }).extras;
    const extrasWith = (settings: string): readonly string[] =>
      extrasOf(dev.replace("config:\n", `config:\n  ${settings}\n`));
    expect(parseStack(dev, "f", "/c").extras).toEqual(["ubuntu-like"]);
    expect(extrasOf(dev, "debian13")).toEqual(["debian13"]);
    expect(extrasOf(dev)).toEqual([]);
    const docker = dev.replace("containerd: {", "$& package: containerd.io,");
    expect(extrasOf(docker)).toEqual(["containerd.io"]);
    expect(extrasOf(dev.replace("plugin: flannel", "plugin: cilium"))).toEqual(["cilium"]);
    expect(extrasOf(dev.replace(/^ {2}network:.*\n/m, ""))).toEqual(["cilium"]);
    expect(extrasWith("metricsServer: true")).toEqual(["metrics-server"]);
    expect(extrasWith("metricsServer: false")).toEqual([]);
    expect(extrasWith("ingress: {}")).toEqual(["firstApplication"]);
    expect(extrasWith("localStorage: true")).toEqual(["firstApplication"]);
    expect(extrasWith('ingress: "false"')).toEqual([]);
  });

  test("does not have hosts that are gone", () => {
    const { hosts } = changed("port: 2222 } }", "port: 2222 }, gone: true }");
    expect(hosts.map((h) => h.name)).not.toContain("w2");
  });

  test("needs no load balancer hosts", () => {
    const text = dev.replace(/ {2}loadBalancer:\n( {4}.*\n)+/, "");
    expect(parseStack(text, "f", "/c").hosts.map((h) => h.role)).not.toContain("balancer");
  });

  test.each([
    ["a host with another SSH address", "host: 127.0.0.1, port: 2211", "host: 10.0.0.5, port: 22"],
    [
      "a host without an SSH address",
      "198.18.0.11, ssh: { host: 127.0.0.1, port: 2211 }",
      "198.18.0.11",
    ],
    ["an address outside the lab's network", "198.18.0.21", "192.168.1.21"],
  ])("rejects %s", (_, from, to) => {
    expect(() => changed(from, to)).toThrow(/^Pulumi\.dev\.yaml: \w+\[0\]\.\S+: must/);
  });

  test.each([
    ["name", "name: w2", "name: w1", "w1 and w1 have the same name, w1"],
    ["address", "198.18.0.22", "198.18.0.21", "w1 and w2 have the same address, 198.18.0.21"],
    ["port", "port: 2222", "port: 2221", "w1 and w2 have the same port, 2221"],
    [
      "the mirror's address",
      "198.18.0.22",
      "198.18.255.2",
      "w2: 198.18.255.2 is reserved for the lab itself",
    ],
  ])("rejects the same %s twice", (_, from, to, message) => {
    expect(() => changed(from, to)).toThrow(`Pulumi.dev.yaml: ${message}`);
  });

  test("reports an invalid file in one line", () => {
    expect(() => parseStack("config: [", "f.yaml", "/c")).toThrow(
      /^f\.yaml: is not valid YAML: [^\n]+$/,
    );
    expect(() => parseStack("", "f.yaml", "/c")).toThrow(/^f\.yaml: /);
  });

  test("reports an unknown host with the stack's hosts", () => {
    const stack = parseStack(dev, "Pulumi.dev.yaml", "/checkout");
    expect(() => hostNamed(stack, "cp9", openLab("dev"))).toThrow(
      "the stack dev has no host cp9; its hosts are lb, cp1, cp2, cp3, w1, w2",
    );
  });
});

describe("a lab", () => {
  test("keeps its state in the checkout's .lab", () => {
    const lab = openLab("dev");
    expect(lab.directory).toBe(path.join(lab.root, ".lab", "dev"));
    expect(lab.stackFile).toBe(path.join(lab.root, "Pulumi.dev.yaml"));
  });

  test("accepts a stack file in another folder", () => {
    expect(openLab("e2e", ".lab/e2e/x.yaml").stackFile).toBe(path.join(root, ".lab/e2e/x.yaml"));
    expect(openLab("e2e", "/tmp/x.yaml").stackFile).toBe("/tmp/x.yaml");
  });

  test.each(["Dev", "../x", "a b", "", "-x"])("rejects %j as a name", (name) => {
    expect(() => openLab(name)).toThrow(Failure);
  });
});
