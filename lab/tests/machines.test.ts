import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import yaml from "js-yaml";

import { createArguments } from "../hosts/containers";
import { netplanOf } from "../hosts/netplan";
import { openLab, type Lab } from "../lab";
import { debianByDefault, machineOf, readMachines } from "../machines";

let lab: Lab;
beforeEach(() => {
  const directory = mkdtempSync(path.join(tmpdir(), "kha-machines-"));
  lab = { ...openLab("e2e"), directory };
});
afterEach(() => rmSync(lab.directory, { recursive: true }));

/** The machine for a host. @param text the contents of the machines file. */
function machine(host: string, text?: string): ReturnType<typeof machineOf> {
  if (text !== undefined) writeFileSync(path.join(lab.directory, "machines.yaml"), text);
  return machineOf(host, readMachines(lab));
}

describe("a host's machine", () => {
  test("imitates Ubuntu with one network card by default", () => {
    expect(machine("cp1")).toMatchObject({ system: { name: "ubuntu-like" }, secondCard: false });
    expect(machine("cp1", "")).toEqual(machine("cp1"));
  });

  test("is configured by host name, or by default for all", () => {
    const text = "default: { system: debian13, secondCard: true }\nw1: { system: debian12 }\n";
    expect(machine("cp1", text)).toMatchObject({ system: { suite: "trixie" }, secondCard: true });
    expect(machine("w1")).toMatchObject({ system: { suite: "bookworm" }, secondCard: true });
  });

  test("is Debian 12 for scenarios, unless they name a system", () => {
    const system = (machines: Parameters<typeof debianByDefault>[0]): string =>
      machineOf("cp1", debianByDefault(machines)).system.name;
    expect(system({})).toBe("debian12");
    expect(system({ default: { secondCard: true } })).toBe("debian12");
    expect(system({ default: { system: "ubuntu-like" } })).toBe("ubuntu-like");
    expect(system({ cp1: { system: "ubuntu-like" } })).toBe("ubuntu-like");
  });

  test("has its addresses in netplan, and the default route on its last card", () => {
    const host = { name: "cp1", address: "198.18.1.11", port: 2311, role: "controlPlane" as const };
    const cards = (text: string): unknown => {
      const file = netplanOf(
        { ...host, ...machine("cp1", text) },
        "nameserver 198.18.255.2\noptions attempts:1",
      );
      return (yaml.load(file) as { network: { ethernets: unknown } }).network.ethernets;
    };
    const eth0 = { addresses: ["198.18.1.11/16"], nameservers: { addresses: ["198.18.255.2"] } };
    expect(cards("")).toEqual({
      eth0: { ...eth0, routes: [{ to: "default", via: "198.18.0.1" }] },
    });
    expect(cards("cp1: { secondCard: true }")).toEqual({
      eth0,
      eth1: { addresses: ["198.19.1.11/16"], routes: [{ to: "default", via: "198.19.0.1" }] },
    });
  });

  test("must be known to the lab", () => {
    expect(() => machine("cp1", "cp1: { system: debian11 }")).toThrow(
      /machines\.yaml: .*debian12.*debian13[^]*cp1\.system/,
    );
    expect(() => machine("cp1", "cp1: { cards: 2 }")).toThrow(/machines\.yaml: .*cards/);
  });

  test("has its second card in a separate network, with a similar address", () => {
    const host = { name: "cp1", address: "198.18.1.11", port: 2311, role: "controlPlane" as const };
    const networks = (text: string): string[] => {
      const args = createArguments(lab, { ...host, ...machine("cp1", text) }, "an-image");
      return args.filter((_, i) => args[i - 1] === "--network");
    };
    expect(networks("")).toHaveLength(1);
    expect(networks("cp1: { secondCard: true }")).toEqual([
      expect.stringMatching(/^kha:.*ip=198\.18\.1\.11,/),
      expect.stringMatching(/^kha-outside:.*ip=198\.19\.1\.11,/),
    ]);
  });
});
