import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { sizeProblems, sizeWarnings } from "../../../config/checks/sizeProblems";
import { objectionText } from "../../../config/common/failure";
import { limits } from "../../../config/constants/limits";
import { resolveSettings } from "../../../config/settings/stackSettings";
import { stackFileOf, type StackFile } from "../../../config/sources/stackFile";
import { sshKey } from "../../support/sshKey";
import { hostKey, stackFile } from "../../support/stackFile";

const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-limits-"));
afterAll(() => rmSync(folder, { recursive: true }));

function fileWith(more: object): StackFile {
  const settings = { ...stackFile({}, { ssh: { user: "admin" } }), ...more };
  const texts = Object.entries(settings).map(([key, one]) => [key, JSON.stringify(one)] as const);
  const names = { fileName: "Pulumi.test.yaml", defaultName: "test" };
  return stackFileOf(
    { ...names, encryptedKeys: ["sshPrivateKey"] },
    { ...Object.fromEntries(texts), sshPrivateKey: sshKey },
  );
}

const workers = (count: number, more: object = {}): object[] =>
  Array.from({ length: count }, (_, i) => ({
    name: `worker${i}`,
    address: `10.0.${i >> 8}.${i & 255}`,
    zone: "a",
    ...more,
  }));

describe("the size of the settings", () => {
  const labels = { "example.com/disk": "ssd", "example.com/rack": "r12" };
  const described = { labels, ssh: { hostKey: hostKey("w") } };

  it("is enough for the clusters that the documentation names, with a warning", () => {
    for (const list of [workers(1800), workers(490, described)]) {
      const file = fileWith({ workers: list });
      expect(sizeProblems(file)).toEqual([]);
      expect(sizeWarnings(file).map(objectionText)[0]).toMatch(
        /^The settings have 1\d\d KiB.*too long" above 128/,
      );
    }
  });

  it("gets no warning with a thousand plain workers", () => {
    expect(sizeWarnings(fileWith({ workers: workers(1000) }))).toEqual([]);
  });

  it("is refused past the limit, with what to leave out", () => {
    expect(() => resolveSettings(fileWith({ workers: workers(600, described) }))).toThrow(
      /a problem.*\n {2}config: the settings have 1\d\d KiB.*move host keys/,
    );
  });
});

it("many workers get a warning, and too many are refused before any is validated", () => {
  const fileOf = (count: number): StackFile => fileWith({ workers: Array(count).fill({}) });
  expect(sizeWarnings(fileOf(1001)).map(objectionText)).toEqual([
    expect.stringContaining("has 1001 workers"),
  ]);
  expect(sizeProblems(fileOf(limits.workers))).toEqual([]);
  expect(() => resolveSettings(fileOf(limits.workers + 1))).toThrow(
    /a problem.*\n {2}workers: has 5001 entries, and at most 5000 are possible/,
  );
});

it("nesting is refused past the limit, however deep it is", () => {
  const fileOf = (levels: number): StackFile => ({
    ...fileWith({}),
    values: { containerd: JSON.parse(`${"[".repeat(levels)}${"]".repeat(levels)}`) as unknown },
  });
  expect(sizeProblems(fileOf(limits.nesting))).toEqual([]);
  for (const levels of [limits.nesting + 1, 50_000]) {
    expect(() => resolveSettings(fileOf(levels))).toThrow("containerd: has more than 32 levels");
  }
});

describe("a file that a setting names", () => {
  const file = join(folder, "file");
  const known = { ssh: { user: "admin", knownHosts: file }, workers: workers(1) };

  it.each([
    ["ssh.knownHosts", known],
    ["network.cni.file", { network: { cni: { plugin: "manifest", file } } }],
  ])("is refused past the limit: %s", (path, settings) => {
    writeFileSync(file, "");
    truncateSync(file, limits.fileBytes + 1);
    expect(() => resolveSettings(fileWith(settings))).toThrow(
      `${path}: ${file} has more than 16 MiB`,
    );
  });

  it.each(["utf8", "utf16le"] as const)("may have a byte order mark: %s", (encoding) => {
    writeFileSync(file, `\ufeff10.0.0.0 ${hostKey("w")}\r\n`, encoding);
    expect(resolveSettings(fileWith(known)).logins.get("worker0")?.hostKey).toBe(hostKey("w"));
  });
});
