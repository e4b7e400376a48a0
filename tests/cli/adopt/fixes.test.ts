import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { setKubeletArgument } from "../../../cli/commands/adopt/fixes";
import { root } from "../../support/stackFiles";

it("the page about conversions has each section that a fix names", () => {
  const folder = join(root, "cli/commands/adopt");
  const calls = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts"))
    .flatMap(
      (name) => readFileSync(join(folder, name), "utf8").match(/converting\(\s*"[^)]*/g) ?? [],
    );
  const sections = calls.flatMap((call) => call.match(/"[^"]+"/g) ?? []);
  expect(sections.length).toBeGreaterThan(3);
  const page = readFileSync(join(root, "docs/start/adopting.md"), "utf8");
  for (const section of sections) expect(page).toContain(`## ${section.slice(1, -1)}`);
});

it("the command for a kubelet's argument replaces the argument in both of its files", () => {
  const folder = mkdtempSync(join(tmpdir(), "fixes-"));
  const [flags, own] = [join(folder, "flags"), join(folder, "own")];
  try {
    writeFileSync(flags, 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.1 --v=2"\n');
    writeFileSync(own, "KUBELET_EXTRA_ARGS=--max-pods=7 --node-ip=10.0.0.2\n");
    const [, edit = ""] = /`(.*); systemctl/.exec(setKubeletArgument("node-ip", "10.0.0.3")) ?? [];
    const here = edit.replace(
      / \/var\/lib\/kubelet\S+ \/etc\/default\/kubelet$/,
      ` ${flags} ${own}`,
    );
    expect(here).not.toBe(edit);
    execFileSync("bash", ["-c", here]);
    expect(readFileSync(flags, "utf8")).toBe('KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.3 --v=2"\n');
    expect(readFileSync(own, "utf8")).toBe("KUBELET_EXTRA_ARGS=--max-pods=7 \n");
  } finally {
    rmSync(folder, { recursive: true });
  }
});
