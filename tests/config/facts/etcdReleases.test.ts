import { lt, minor as minorOf } from "semver";

import { supportedMinors } from "../../../config/constants/versions";
import {
  etcdReleaseFault,
  defaultEtcdVersion,
  lowestEtcdVersion,
  parseChecksums,
} from "../../../config/facts/etcdReleases";

const minors = Array.from(
  { length: supportedMinors.highest - supportedMinors.lowest + 1 },
  (_, i) => supportedMinors.lowest + i,
);

describe("the default etcd release", () => {
  it.each(minors)(
    "for Kubernetes 1.%i is accepted by its kubeadm and has no known data loss",
    (minor) => {
      // The latest patch releases of kubeadm have the highest requirements.
      const kubernetes = `1.${minor}.99`;
      const version = defaultEtcdVersion(kubernetes);
      expect(lt(version, lowestEtcdVersion(kubernetes))).toBe(false);
      expect(etcdReleaseFault(version)).toBeUndefined();
    },
  );

  it.each([
    ["1.30.14", 5],
    ["1.33.0", 5],
    ["1.34.4", 6],
    ["1.36.3", 6],
    ["1.37.2", 7],
  ])("for Kubernetes %s is 3.%i", (kubernetes, minor) => {
    expect(minorOf(defaultEtcdVersion(kubernetes))).toBe(minor);
  });
});

describe("the lowest etcd release", () => {
  it.each([
    ["1.30.14", "3.5.0"],
    ["1.31.0", "3.5.11"],
    ["1.31.13", "3.5.11"],
    ["1.31.14", "3.5.24"],
    ["1.32.9", "3.5.11"],
    ["1.32.10", "3.5.24"],
    ["1.33.5", "3.5.11"],
    ["1.33.6", "3.5.24"],
    ["1.34.0", "3.5.21"],
    ["1.34.1", "3.5.21"],
    ["1.34.2", "3.5.24"],
    ["1.35.4", "3.5.24"],
    ["1.37.2", "3.5.24"],
  ])("that kubeadm %s accepts is %s, as in its sources", (kubernetes, etcd) => {
    expect(lowestEtcdVersion(kubernetes)).toBe(etcd);
  });
});

describe("an etcd release that is not safe to use", () => {
  it.each([
    ["3.5.0", "issue 13766"],
    ["3.5.2", "issue 13766"],
    ["3.5.3", "defragmentation"],
    ["3.5.5", "defragmentation"],
    ["3.6.0", "issue 20340"],
    ["3.6.3", "issue 20340"],
  ])("%s is reported with the reason", (version, reason) => {
    expect(etcdReleaseFault(version)).toContain(reason);
  });

  it.each(["3.5.6", "3.5.9", "3.5.24", "3.6.4", "3.6.16", "3.7.0", "3.7.3"])(
    "does not include %s",
    (version) => {
      expect(etcdReleaseFault(version)).toBeUndefined();
    },
  );
});

describe("checksums", () => {
  const sum = (digit: string): string => digit.repeat(64);
  const text = [
    `${sum("1")}  etcd-v3.7.3-darwin-amd64.zip`,
    `${sum("2")}  etcd-v3.7.3-linux-amd64.tar.gz`,
    `${sum("A")} *etcd-v3.7.3-linux-arm64.tar.gz`,
    `${sum("4")}  etcd-v3.7.30-linux-amd64.tar.gz`,
    `${sum("5")}  etcd-v3.7.3-linux-s390x.tar.gz`,
    "",
  ].join("\n");

  it("are read for both architectures, and returned in lowercase", () => {
    expect(parseChecksums(text, "3.7.3")).toEqual({ amd64: sum("2"), arm64: sum("a") });
  });

  it("are undefined for a release or an architecture that is not in the file", () => {
    expect(parseChecksums(text, "3.7.30")).toEqual({ amd64: sum("4") });
    expect(parseChecksums(text, "3.6.16")).toEqual({});
  });

  it.each([
    ["a checksum that is too short", `${"2".repeat(63)}  etcd-v3.7.3-linux-amd64.tar.gz`],
    ["a checksum with an invalid digit", `${"g".repeat(64)}  etcd-v3.7.3-linux-amd64.tar.gz`],
    ["a file in a directory", `${sum("2")}  other/etcd-v3.7.3-linux-amd64.tar.gz`],
    ["an HTML page", "<html>etcd-v3.7.3-linux-amd64.tar.gz</html>"],
  ])("are not read from %s", (_, line) => {
    expect(parseChecksums(line, "3.7.3")).toEqual({});
  });
});
