import { cannotConnect } from "../../../cli/shared/setup/connections";

it("only a refused connection is put down to `ufw limit`", () => {
  const fixFor = (reason: string): unknown =>
    cannotConnect(
      { keyFile: undefined, bastion: undefined },
      { host: "192.168.1.11", port: 2222, user: "admin" },
      `ssh: connect to host 192.168.1.11 port 2222: ${reason}\n`,
    ).fix;
  expect(fixFor("Connection refused")).toMatch(
    /`ufw limit` .* to any port 2222 .*check the address/,
  );
  expect(fixFor("Connection timed out")).toMatch(/^check the address/);
});
