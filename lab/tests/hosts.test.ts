import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";

import { containerName, createArguments, listHosts } from "../hosts/containers";
import { learn, updateKnownHosts } from "../hosts/knownHosts";
import { cutAmong, macAddress } from "../hosts/network";
import { openLab } from "../lab";
import { machineOf } from "../machines";
import { mirrorStatus } from "../mirror/mirror";

const key = (letter: string): string => `ssh-ed25519 AAAA${letter}`;

describe("known_hosts", () => {
  let directory: string;
  let file: string;
  beforeEach(() => {
    directory = mkdtempSync(path.join(tmpdir(), "known-hosts-"));
    file = path.join(directory, "known_hosts");
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  test("has names for ports on the loopback address", () => {
    expect(learn("", [{ port: 2211, key: key("a") }])).toBe("[127.0.0.1]:2211 ssh-ed25519 AAAAa\n");
    expect(learn("", [{ port: 22, key: key("a") }])).toBe("127.0.0.1 ssh-ed25519 AAAAa\n");
  });

  test("replaces only the key of this host", () => {
    const before = `[127.0.0.1]:2211 ${key("a")}\n[127.0.0.1]:22110 ${key("b")}\n# a remark\n`;
    expect(learn(before, [{ port: 2211, key: key("c") }])).toBe(
      `[127.0.0.1]:22110 ${key("b")}\n# a remark\n[127.0.0.1]:2211 ${key("c")}\n`,
    );
  });

  test("is written atomically, and keeps or removes the other keys", () => {
    writeFileSync(file, `[127.0.0.1]:2212 ${key("b")}\n`);
    updateKnownHosts(file, [{ port: 2211, key: key("a") }], { only: false });
    expect(readFileSync(file, "utf8").split("\n")).toHaveLength(3);
    updateKnownHosts(file, [{ port: 2211, key: key("c") }], { only: true });
    expect(readFileSync(file, "utf8")).toBe(`[127.0.0.1]:2211 ${key("c")}\n`);
    expect(readdirSync(directory)).toEqual(["known_hosts"]);
  });

  test("is created with its folder if it is missing", () => {
    const deep = path.join(directory, "a", "b", "known_hosts");
    updateKnownHosts(deep, [{ port: 2211, key: key("a") }], { only: false });
    expect(readFileSync(deep, "utf8")).toContain("AAAAa");
  });
});

describe("on a machine without podman", () => {
  const searchPath = process.env["PATH"];
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(path.join(tmpdir(), "no-podman-"));
  });
  afterEach(() => {
    process.env["PATH"] = searchPath;
    rmSync(directory, { recursive: true });
  });

  test("there are no hosts and no mirror", async () => {
    process.env["PATH"] = directory;
    expect(await listHosts()).toEqual([]);
    expect(await cutAmong([])).toEqual(new Set());
    expect(await mirrorStatus()).toBe("absent");
  });
});

describe("a host's container", () => {
  const lab = openLab("e2e");
  const cp1 = {
    ...{ name: "cp1", address: "198.18.1.11", port: 2311, role: "controlPlane" as const },
    ...machineOf("cp1", {}),
  };
  const args = createArguments(lab, cp1, "an-image");
  const after = (flag: string): string[] => args.filter((_, i) => args[i - 1] === flag);

  test("has a name that podman cannot interpret as an id", () => {
    expect(containerName("e2e", "cp1")).toBe("kha-e2e-cp1");
    expect(containerName("a", "b")).not.toMatch(/^[0-9a-f]+$/);
  });

  test("publishes SSH only on the loopback address", () => {
    expect(after("--publish")).toEqual(["127.0.0.1:2311:22"]);
  });

  test("has a MAC address that depends on its IP address", () => {
    expect(macAddress("198.18.1.11")).toBe("02:00:c6:12:01:0b");
    expect(after("--network")).toEqual([
      "kha:interface_name=eth0,ip=198.18.1.11,mac=02:00:c6:12:01:0b",
    ]);
  });

  test("has labels with its stack and checkout", () => {
    expect(after("--label")).toEqual(
      expect.arrayContaining([
        "kubeadm-ha.stack=e2e",
        "kubeadm-ha.host=cp1",
        `kubeadm-ha.checkout=${lab.root}`,
      ]),
    );
  });

  test("boots the image's systemd in a separate cgroup namespace", () => {
    expect(args.slice(-2)).toEqual(["an-image", "/sbin/init"]);
    expect(after("--systemd")).toEqual(["false"]);
    expect(after("--cgroupns")).toEqual(["private"]);
    expect(after("--stop-signal")).toEqual(["SIGRTMIN+3"]);
  });
});
