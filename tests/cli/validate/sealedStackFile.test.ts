import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { projectAt } from "../../../cli/shared/project/project";
import { sealedStackFile } from "../../../cli/shared/project/sealedStackFile";

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-sealed-"));
afterAll(() => rmSync(folder, { recursive: true }));

function read(text: string | Buffer, project = "") {
  writeFileSync(join(folder, "Pulumi.yaml"), `name: p\nruntime: nodejs\n${project}`);
  const file = join(folder, "Pulumi.prod.yaml");
  writeFileSync(file, text);
  const names = { fileName: "Pulumi.prod.yaml", defaultName: "prod" };
  return sealedStackFile(projectAt(folder)!, file, names);
}

// What Pulumi 3.259 passes to a program.
it.each([
  ["010", 8],
  ["09", 9],
  ["1_000", 1000],
  ["0X1f", 31],
  ["0b11", 3],
  ["0o17", 15],
  ["-.5", -0.5],
  ["1e3", 1000],
  ["12e4567890123456", "12e4567890123456"],
  ["1.30", 1.3],
  ["1.37.2", "1.37.2"],
  ["1:20", "1:20"],
  ["_1", "_1"],
  ["~", null],
  ["yes", "yes"],
  ["True", true],
  ['"010"', "010"],
  ["!!str 12", "12"],
  ["!vault text", "text"],
  ["!!binary dGV4dA==", "text"],
  ["2027-3-1", "2027-03-01 00:00:00 +0000 UTC"],
  ["2027-03-01 10:00:00", "2027-03-01 10:00:00 +0000 UTC"],
  ["2027-03-01T10:00:00+02:00", "2027-03-01 10:00:00 +0200 +0200"],
  ["2027-13-45", "2027-13-45"],
  ["[\n      1,\n    ]", [1]],
])("reads %s as Pulumi does", (written, value) => {
  expect(read(`config:\n  one:\n    two: ${written}\n`).values).toEqual({ one: { two: value } });
});

it("takes the project's keys in all three spellings, and no others", () => {
  const text = "config:\n  a: 1.0\n  p:b: true\n  p:config:c:\n  aws:region: x\n";
  expect(read(text).values).toEqual({ a: "1", b: true, c: "" });
});

it("follows aliases and merges", () => {
  const text = "x-a: &a { k: 1, j: 2 }\nconfig:\n  one:\n    <<: *a\n    j: 3\n";
  expect(read(text).values).toEqual({ one: { k: 1, j: 3 } });
});

it("takes values from Pulumi.yaml where the stack file has none", () => {
  const project =
    "config:\n  a: 3\n  p:b: { value: { x: 1, y: 1 } }\n  c: { type: string, default: d }\n  e: { value: { x: 1 } }\n  pulumi:tags: { value: {} }\n";
  expect(read("config:\n  e: { y: 2 }\n", project).values).toEqual({
    a: "3",
    b: { x: 1, y: 1 },
    c: "d",
    e: { y: 2 },
  });
});

it("knows which keys are encrypted, and the names of secret files", () => {
  const file = read(
    "config:\n  sshPrivateKey: { secure: v1:a }\n  backupCredentials: plain\n  secretFiles:\n    a.yaml: { secure: v1:b }\n",
  );
  expect(file).toMatchObject({
    encryptedKeys: ["sshPrivateKey", "secretFiles"],
    unreadSecrets: ["sshPrivateKey"],
    secretFiles: '{"a.yaml":"[secret]"}',
  });
});

it.each(["utf8", "utf16le"] as const)("reads Windows' %s with a byte order mark", (encoding) => {
  expect(read(Buffer.from("\uFEFFconfig:\r\n  a: b\r\n", encoding)).values).toEqual({ a: "b" });
});

it("accepts tabs and question marks where Pulumi does", () => {
  const text = 'config:\n  # a\n\t# b\n  a: [1,\n\t"?"]\n  b: |\n    x?\n    \ty\n';
  expect(read(text).values).toEqual({ a: [1, "?"], b: "x?\n\ty\n" });
});

it("refuses Latin-1, even in a comment", () => {
  expect(() => read(Buffer.from("config: {}\n# Zürich\n", "latin1"))).toThrow(
    "another encoding (line 2)",
  );
});

it.each([
  ["config:\n  a: 1\n  a: hunter2\n", /is no valid YAML: duplicated mapping key \(line 3,/],
  ["config:\n\ta: hunter2\n", /a line that begins with a tab \(line 2\)/],
  ["config:\n  a: hunter2 # note\n\t\n", /a line that begins with a tab \(line 3\)/],
  ["config:\n  a: b?\n  c: [https://x?hunter2]\n", /inside \[ \] or { } .* \(line 3\)/],
  ["config:\n  a: { b: ::1 }\n", /begins with `:` \(line 2\)/],
  ["- hunter2\n", /has a list or a text, but/],
  ["config:\n  a:hunter2\n", /has a list or a text below `config:`/],
  ["config:\n  p:ssh:user: hunter2\n", /has the key p:ssh:user, which Pulumi cannot read/],
  ["config:\n  a: &a [hunter2, *a]\n", /its aliases have no end/],
])("refuses %j without quoting a value", (text, message) => {
  expect(() => read(text)).toThrow(message);
  expect(() => read(text)).not.toThrow("hunter2");
});

it("names the invisible character that makes a file no YAML", () => {
  const text = "config:\n  name: a # b\u00A0c\n  protect:\u00A0true\n\n  workers: [] #\u00A0\n";
  expect(() => read(text)).toThrow(
    /is no valid YAML: .*\n {2}fix: line 3 has a no-break space \(U\+00A0\); delete/,
  );
});
