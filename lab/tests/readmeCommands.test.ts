import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import path from "node:path";

import { name, version } from "../../package.json";
import { checkout } from "../lab";
import { readmeCommandsFor } from "../readme/commands";

const readme = readFileSync(path.join(checkout, "README.md"), "utf8");
const initArguments = ["ubuntu@192.0.2.11", "ubuntu@192.0.2.12", "--virtual-ip", "192.0.2.9"];

test("the README installs the tarball, creates the cluster on the given machines, and checks it", () => {
  const commands = readmeCommandsFor(readme, initArguments);
  expect(commands).toEqual(
    expect.arrayContaining([
      `npm install ../kubeadm-ha/${name}-${version}.tgz`,
      "npx kubeadm-ha init 'ubuntu@192.0.2.11' 'ubuntu@192.0.2.12' '--virtual-ip' '192.0.2.9' --yes",
      "pulumi up",
      "npx kubeadm-ha status",
    ]),
  );
  // The runner sets the passphrase, and destroys the cluster itself after the smoke test.
  expect(commands.join("\n")).not.toMatch(/PASSPHRASE|destroy/);
});

test("the shell passes a login to init unchanged", () => {
  const login = "a b'$&$(echo c)";
  const init = readmeCommandsFor(readme, [login]).find((command) =>
    command.includes("kubeadm-ha init"),
  );
  const words = execFileSync("bash", ["-c", `printf '%s\\n' ${init}`], { encoding: "utf8" });
  expect(words).toBe(`npx\nkubeadm-ha\ninit\n${login}\n--yes\n`);
});

test.each([
  ["has another heading", (text: string) => text.replace("## Create a cluster", "## Start")],
  ["has other arguments for init", (text: string) => text.replaceAll("admin@", "root@")],
  [
    "names an example address in another command",
    (text: string) => text.replaceAll("pulumi up\n", "ssh 192.168.1.11 true\n"),
  ],
])("a README that %s is refused", (_, change) => {
  expect(() => readmeCommandsFor(change(readme), initArguments)).toThrow(
    "adapt lab/readme/commands.ts",
  );
});
