import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";

const files = path.join(__dirname, "../../lab/ubuntu-like/files");
const read = (...at: string[]): string => readFileSync(path.join(files, ...at), "utf8");

describe("the imitated Ubuntu leaves the lab's machine alone", () => {
  const cloud = yaml.load(read("etc/cloud/cloud.cfg.d/99-lab.cfg")) as Record<string, unknown>;

  test("cloud-init asks no metadata address, and searches no disk", () => {
    expect(cloud).toMatchObject({
      datasource_list: ["NoCloud"],
      datasource: { NoCloud: { fs_label: null } },
    });
  });

  test("cloud-init has no module for partitions or swap", () => {
    const modules = ["init", "config", "final"].flatMap((stage) => cloud[`cloud_${stage}_modules`]);
    expect(modules).toEqual(["update_etc_hosts", "runcmd", "scripts-user", "final-message"]);
  });

  test("it sets only sysctls of its own network", () => {
    const texts = readdirSync(path.join(files, "etc/sysctl.d")).map((name) =>
      read("etc/sysctl.d", name),
    );
    const groups = texts.flatMap((text) => text.match(/^[^#\s.]+/gm) ?? []);
    expect(new Set(groups)).toEqual(new Set(["net"]));
  });
});
