import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { createArguments } from "../hosts/containers";
import { openLab, type Lab } from "../lab";
import { machineOf, readMachines } from "../machines";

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
  test("is Debian 12 with one network card by default", () => {
    expect(machine("cp1")).toMatchObject({ system: { name: "debian12" }, secondCard: false });
    expect(machine("cp1", "")).toEqual(machine("cp1"));
  });

  test("is configured by host name, or by default for all", () => {
    const text = "default: { system: debian13, secondCard: true }\nw1: { system: debian12 }\n";
    expect(machine("cp1", text)).toMatchObject({ system: { suite: "trixie" }, secondCard: true });
    expect(machine("w1")).toMatchObject({ system: { suite: "bookworm" }, secondCard: true });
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
