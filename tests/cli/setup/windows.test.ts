import { loginKeys } from "../../../cli/shared/setup/loginKeys";
import type { Overrides } from "../../../cli/shared/setup/overrides";
import { resolveTarget } from "../../../cli/shared/setup/sshConfig";
import { runSsh } from "../../../cli/shared/hosts/sshClient";
import { mayHaveSshAgent } from "../../../config/sources/sshAgent";

jest.mock("../../../cli/shared/hosts/sshClient");
afterEach(() => jest.restoreAllMocks());

it("reads what `ssh -G` prints on Windows", async () => {
  const files = ["C:\\Users\\A B/.ssh/known_hosts", "C:\\Users\\A B/.ssh/known_hosts2"];
  const lines = [
    ...["user admin", "hostname cp1", "port 22", "identityfile ~/.ssh/id_ed25519"],
    ...[`userknownhostsfile ${files.join(" ")}`, "proxycommand none", ""],
  ];
  jest.mocked(runSsh).mockResolvedValue({ code: 0, stdout: lines.join("\r\n"), stderr: "" });
  expect(await resolveTarget({ host: "cp1", user: undefined, port: undefined })).toEqual({
    ...{ host: "cp1", port: 22, user: "admin" },
    ...{ keyFiles: ["~/.ssh/id_ed25519"], certificateFiles: [], knownHostsFiles: files },
  });
});

it("needs no variable for the SSH agent on Windows", () => {
  jest.replaceProperty(process, "env", {});
  expect(mayHaveSshAgent()).toBe(false);
  const { platform } = process;
  Object.defineProperty(process, "platform", { value: "win32" });
  try {
    expect(mayHaveSshAgent()).toBe(true);
    expect(loginKeys([], { get: () => true } as unknown as Overrides)).toEqual([undefined]);
  } finally {
    Object.defineProperty(process, "platform", { value: platform });
  }
});
