import { nginxConfig } from "../../../components/render/loadBalancer/nginx";
import { forwardedPortsOf } from "../../../config/facts/forwardedPorts";
import { Sandbox, succeeded } from "../../support/sandbox";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  machine.stub("systemctl");
});
afterEach(() => machine.remove());

function expectOnlyFirstWorker(): void {
  expect(JSON.parse(machine.bash("read_ports").stdout).forwardedPorts).toEqual([
    { name: "https", node: "w1", up: true },
    { name: "https", node: "w2", up: false },
  ]);
  expect(machine.bash("port_metrics").stdout.match(/^[^#\n].*/gm)).toEqual([
    'kubeadm_ha_forwarded_port_up{port="https",node="w1"} 1',
    'kubeadm_ha_forwarded_port_up{port="https",node="w2"} 0',
  ]);
}

it("reports HAProxy's health checks", () => {
  machine.write("/etc/haproxy/haproxy.cfg", "listen port-https\n");
  machine.stub(
    "socat",
    `printf '%s\\n' '# pxname,svname,status' kubernetes-backend,cp1,UP port-https,{FRONTEND\\,OPEN,'w1,UP 1/2',w2\\,DOWN,BACKEND\\,UP} ''`,
  );
  expectOnlyFirstWorker();
});

it("tries the nodes of nginx itself", () => {
  const file = stackFile({ kind: "nginx" });
  Object.assign(file.loadBalancer, { ports: [{ name: "https", port: 443, nodePort: 10443 }] });
  const spec = specOf(file);
  const https = forwardedPortsOf(spec);
  machine.write("/etc/nginx/nginx.conf", nginxConfig({ port: 6443 }, spec.controlPlanes, https));
  machine.listen("192.168.1.101", 10443);
  expectOnlyFirstWorker();
});

it("reports nothing without ports, or if HAProxy does not answer", () => {
  expect(machine.bash("read_ports; port_metrics")).toEqual(succeeded);
  machine.write("/etc/haproxy/haproxy.cfg", "listen port-https\n");
  machine.stub("socat", "exit 1");
  expect(machine.bash("read_ports; port_metrics")).toEqual(succeeded);
});
