import { nginxConfig } from "../../../components/render/loadBalancer/nginx";
import { forwardedPorts } from "../../support/forwardedPorts";
import { testGoldens } from "../../support/golden";
import { hosts } from "../../support/stackFile";

const oneServer = nginxConfig({ port: 6443 }, hosts("cp", 1, 20));
const threeServers = nginxConfig({ port: 8443 }, hosts("cp", 3, 20));

testGoldens("nginx", {
  "one-server.conf": () => oneServer,
  "former-port.conf": () => nginxConfig({ port: 8443, formerPort: 443 }, hosts("cp", 1, 20)),
  "forwarded-ports.conf": () => nginxConfig({ port: 6443 }, hosts("cp", 1, 20), forwardedPorts),
  "three-servers.conf": () => threeServers,
});

it("listens on the load balancer's port and connects to the API servers' port", () => {
  expect(threeServers).toContain("    listen 8443 ");
  expect(threeServers.match(/^ +server [\d.:]+ /gm)?.map((line) => line.trim())).toEqual([
    "server 192.168.1.21:6443",
    "server 192.168.1.22:6443",
    "server 192.168.1.23:6443",
  ]);
});

it("tries another server soon if one does not answer, and uses that one again after a short time", () => {
  expect(threeServers).toContain("proxy_connect_timeout 500ms;");
  expect(threeServers).toContain("proxy_next_upstream on;");
  expect(threeServers.match(/max_fails=1 fail_timeout=3s/g)).toHaveLength(3);
});

it("uses only the stream module, without a web server", () => {
  expect(threeServers.match(/^\w+ \{/gm)).toEqual(["events {", "stream {"]);
});
