import { execFileSync } from "node:child_process";
import { totalmem } from "node:os";

import { factsScript, parseFacts } from "../../../cli/shared/setup/facts";

/** The host has no route to the virtual IP, so the script sends nothing. */
const ip = `ip() {
  case $* in
    *link*) printf '%s\\n' '2: eth0: <UP> mtu 1500 link/ether 02:00:00:00:00:01 ' '3: tun0: <POINTOPOINT,UP> mtu 1500 link/none  tun type tun ' ;;
    *address*) printf '%s\\n' '2: eth0    inet 192.168.1.11/24 brd 192.168.1.255 scope global eth0' \\
      '3: tun0    inet 10.8.0.6 peer 10.8.0.5/32 scope global tun0' ;;
    *"route show table all") printf '%s\\n' 'default via 192.168.1.1 dev eth0' 'blackhole 10.99.0.0/16' ;;
  esac
}
dpkg-query() { printf "$3" | sed 's/\${db:Status-Status}/installed/; s/\${Package}/containerd/; s/\${source:Upstream-Version}/1.6.20/'; }
printf 'a greeting without a line break'
`;

it.each([
  ["192.168.9.9", false],
  ["10.8.0.6", true],
])("what the script prints is read, with the virtual IP %s", (virtualIp, seesVirtualIp) => {
  const printed = execFileSync("bash", ["-s"], {
    input: ip + factsScript(virtualIp),
    env: { ...process.env, SSH_CONNECTION: "172.20.0.4 50000 192.168.1.11 22" },
    encoding: "utf8",
  });
  const facts = parseFacts(printed, virtualIp);
  expect(facts).toMatchObject({
    hostname: execFileSync("uname", ["-n"], { encoding: "utf8" }).trim(),
    addresses: [
      { address: "192.168.1.11", isTunnel: false },
      { address: "10.8.0.6", isTunnel: true },
    ],
    system: expect.stringMatching(/^[a-z]+ /),
    memoryMib: Math.floor(totalmem() / 2 ** 20),
    cpus: Number(execFileSync("nproc", { encoding: "utf8" })),
    containerd: { package: "containerd", version: "1.6.20" },
    arrivedAt: "192.168.1.11",
    defaultAddress: "192.168.1.11",
    seesVirtualIp,
  });
  expect(facts.networks.map(String)).toEqual(
    expect.arrayContaining(["192.168.1.0/24", "10.99.0.0/16", "172.20.0.4/32"]),
  );
});
