import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const root = join(__dirname, "..", "..", "..");

it("a clone on Windows has scripts with line feeds only, as hosts need them", () => {
  const clone = mkdtempSync(join(tmpdir(), "kubeadm-ha-windows-"));
  const script = "components/scripts/lib/lib.sh";
  // The settings that the installer of Git for Windows makes.
  const windows = ["-c", "core.autocrlf=true", "-c", "core.eol=crlf"];
  execFileSync("git", [...windows, "checkout-index", `--prefix=${clone}/`, script], { cwd: root });
  expect(readFileSync(join(clone, script), "utf8")).not.toContain("\r");
  rmSync(clone, { recursive: true });
});
