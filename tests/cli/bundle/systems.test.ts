import { readFileSync } from "node:fs";
import path from "node:path";

import {
  sourcesOf,
  systems,
  type WantedPackages,
} from "../../../cli/commands/bundle/packages/systems";

const wanted: WantedPackages = {
  system: "ubuntu-24.04",
  architectures: ["amd64", "arm64"],
  names: [],
  kubernetes: [],
  kubelets: [],
  keyring: __filename,
};
const entries = (more: Partial<WantedPackages>, architecture: "amd64" | "arm64"): string[] =>
  sourcesOf({ ...wanted, ...more }, architecture).map(({ entry }) => entry);

it("knows the systems that the preflight accepts", () => {
  const script = readFileSync(
    path.join(__dirname, "../../../components/scripts/os/debian.sh"),
    "utf8",
  );
  const body = /^is_supported_system\(\) \{$[^]*?^\}/m.exec(script)?.[0] ?? "";
  const accepted = [...body.matchAll(/"(\w+) ([\d.]+)"/g)];
  expect(systems).toEqual(accepted.map(([, id, version]) => `${id}-${version}`));
});

it("takes Ubuntu's arm64 from its ports, and adds the repositories of Kubernetes and Docker", () => {
  const more = { names: ["containerd.io"], kubernetes: ["1.37.1", "1.37.2"], kubelets: ["1.35.0"] };
  expect(entries(more, "arm64")).toEqual([
    "http://ports.ubuntu.com/ubuntu-ports noble main universe",
    "http://ports.ubuntu.com/ubuntu-ports noble-updates main universe",
    "http://ports.ubuntu.com/ubuntu-ports noble-security main universe",
    "https://pkgs.k8s.io/core:/stable:/v1.35/deb/ /",
    "https://pkgs.k8s.io/core:/stable:/v1.37/deb/ /",
    "https://download.docker.com/linux/ubuntu noble stable",
  ]);
});

it("takes Debian's security updates from their own archive", () => {
  expect(entries({ system: "debian-13" }, "amd64")).toEqual([
    "http://deb.debian.org/debian trixie main",
    "http://deb.debian.org/debian trixie-updates main",
    "http://security.debian.org/debian-security trixie-security main",
  ]);
});

it.each([
  [
    { system: "ubuntu-20.04" },
    /ubuntu-20.04 is no supported system\n {2}fix: use one of debian-12/,
  ],
  [{ keyring: "/missing.gpg" }, /keyring \/missing.gpg does not exist\n {2}fix: correct --keyring/],
  [{ archive: "https://me:secret@example.org/ubuntu" }, /^(?![^]*secret)[^]*without a login/],
])("refuses %j", (more, message) => {
  expect(() => entries(more, "amd64")).toThrow(message);
});
