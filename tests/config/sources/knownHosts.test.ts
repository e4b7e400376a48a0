import { createHmac } from "node:crypto";

import { findHostKeys, knownHostsName } from "../../../config/sources/knownHosts";
import { findHostKey } from "../../support/findHostKey";

jest.mock("node:crypto", () => {
  const real = jest.requireActual<typeof import("node:crypto")>("node:crypto");
  return { ...real, createHmac: jest.fn(real.createHmac) };
});

const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA";
const other = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIB";

/** A host name as `ssh-keygen -H` writes it. */
function hashed(name: string): string {
  const salt = Buffer.from("twenty bytes of salt");
  const hash = createHmac("sha1", salt).update(name).digest("base64");
  return `|1|${salt.toString("base64")}|${hash}`;
}

it.each([
  ["a plain line", `cp1 ${key}`, "cp1", 22],
  ["a line with a comment", `cp1 ${key} root@cp1`, "cp1", 22],
  ["one of several names", `other,192.168.1.21,cp1 ${key}`, "192.168.1.21", 22],
  ["another port than 22", `[127.0.0.1]:2211 ${key}`, "127.0.0.1", 2211],
  ["a hashed name", `${hashed("192.168.1.21")} ${key}`, "192.168.1.21", 22],
  ["a hashed name with a port", `${hashed("[127.0.0.1]:2211")} ${key}`, "127.0.0.1", 2211],
  ["a wildcard", `*.example.com ${key}`, "cp1.example.com", 22],
  ["a wildcard for one character", `192.168.1.2? ${key}`, "192.168.1.21", 22],
  ["a wildcard with a port", `[*.example.com]:2211 ${key}`, "cp1.example.com", 2211],
  ["different case", `CP1.Example.com ${key}`, "cp1.example.com", 22],
  ["tabs and spaces", `  cp1\t${key.replace(" ", "\t")}  `, "cp1", 22],
  ["Windows line endings", `cp1 ${key}\r\ncp2 ${other}\r\n`, "cp1", 22],
  [
    "a key after those of other types",
    `cp1 ssh-rsa AAAA\ncp1 ecdsa-sha2-nistp256 AAAA\ncp1 ${key}`,
    "cp1",
    22,
  ],
  [
    "the last of two keys, which `ssh-keyscan >>` has appended",
    `cp1 ${other}\ncp1 ${key}`,
    "cp1",
    22,
  ],
  ["the key that is not revoked", `cp1 ${key}\ncp1 ${other}\n@revoked cp1 ${other}`, "cp1", 22],
  ["a negation of another host", `!cp2,cp* ${key}`, "cp1", 22],
])("finds %s", (_, text, host, port) => {
  expect(findHostKey(text, host, port)).toBe(key);
});

it.each([
  ["an empty file", "", "cp1", 22],
  ["another host", `cp2 ${key}`, "cp1", 22],
  ["a longer name", `cp10 ${key}`, "cp1", 22],
  ["any character for a dot", `cp1xexample ${key}`, "cp1.example", 22],
  ["another port", `cp1 ${key}`, "cp1", 2222],
  ["port 22 if the line has another one", `[cp1]:2222 ${key}`, "cp1", 22],
  ["an RSA key", "cp1 ssh-rsa AAAA", "cp1", 22],
  ["a negation", `cp*,!cp1 ${key}`, "cp1", 22],
  ["a negation with a wildcard", `!cp?,* ${key}`, "cp1", 22],
  ["a comment", `# cp1 ${key}`, "cp1", 22],
  ["a certificate authority", `@cert-authority cp1 ${key}`, "cp1", 22],
  ["a revoked key", `@revoked cp1 ${key}`, "cp1", 22],
  ["a key that is revoked later", `cp1 ${key}\n@revoked * ${key}`, "cp1", 22],
  ["an incomplete line", "cp1 ssh-ed25519", "cp1", 22],
  ["an incomplete hash", `|1|salt ${key}`, "cp1", 22],
])("does not accept %s", (_, text, host, port) => {
  expect(findHostKey(text, host, port)).toBeUndefined();
});

it("takes one hash for each host of a hashed file that is in the order of the stack file", () => {
  const servers = Array.from({ length: 1000 }, (_, i) => ({ host: `w${i}`, port: 22 }));
  const text = servers.map(({ host }) => `${hashed(host)} ${key}${host}\n`).join("");
  jest.mocked(createHmac).mockClear();
  const found = findHostKeys(text, servers);
  expect(found).toEqual(new Map(servers.map(({ host }) => [host, `${key}${host}`])));
  expect(createHmac).toHaveBeenCalledTimes(1000);
});

it("finds the last key of each of several hosts, in any order", () => {
  const text = [`* ${other}`, `${hashed("b")} ${key}b`, `a,c ${key}`, `${hashed("a")} ${key}a`];
  const servers = ["a", "b", "c", "d"].map((host) => ({ host, port: 22 }));
  expect(Object.fromEntries(findHostKeys(text.join("\n"), servers))).toEqual({
    a: `${key}a`,
    b: `${key}b`,
    c: key,
    d: other,
  });
});

it("a server's name has its port, unless it is 22", () => {
  expect(knownHostsName("192.168.1.11", 22)).toBe("192.168.1.11");
  expect(knownHostsName("192.168.1.11", 2222)).toBe("[192.168.1.11]:2222");
});
