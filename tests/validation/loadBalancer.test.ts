import { execFileSync } from "node:child_process";

import { loadBalancerCheckFile } from "../../components/render/loadBalancer/loadBalancerCheck";
import { haproxyCaFile, haproxyConfig } from "../../components/render/loadBalancer/haproxy";
import { nginxConfig } from "../../components/render/loadBalancer/nginx";
import { forwardedPortsOf } from "../../config/facts/forwardedPorts";
import { golden, goldenNames } from "../support/golden";
import { Sandbox, type Outcome } from "../support/sandbox";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

let machine: Sandbox;
beforeAll(() => {
  machine = new Sandbox();
  const users = ["root:x:0:0:", "haproxy:x:99:99:", "www-data:x:33:33:"];
  machine.write("/etc/passwd", users.map((user) => `${user}:/:/bin/false\n`).join(""));
  machine.write("/etc/group", "root:x:0:\nhaproxy:x:99:\nwww-data:x:33:\n");
  machine.write(haproxyCaFile, certificate());
  machine.write("/var/log/nginx/error.log", "");
  machine.write("/var/lib/nginx/empty", "");
  machine.write(
    "/etc/nginx/modules-enabled/50-mod-stream.conf",
    "load_module modules/ngx_stream_module.so;\n",
  );
  machine.write(loadBalancerCheckFile.replace("/usr/local", "/.usr-local"), "#!/bin/bash\n", 0o755);
});
afterAll(() => machine.remove());

/** How each program validates a file. keepalived needs the interface, and ends with a signal when the file is correct. */
const validators: Readonly<Record<string, (file: string) => Outcome>> = {
  haproxy: (file) => machine.run(["haproxy", "-c", "-f", file], ""),
  nginx: (file) => machine.run(["nginx", "-t", "-q", "-c", file], ""),
  keepalived: (file) => {
    const look = `keepalived --config-test --use-file ${file} && exit; (($? == 143))`;
    return machine.run(["bash", "-c", `ip link add eth0 type veth && { ${look}; } 2>&1`], "");
  },
};

function validate(program: string, text: string): Outcome {
  // The sandbox has no user but root.
  const adapted = text.replaceAll("@INTERFACE@", "eth0").replace("nobody nogroup", "root root");
  machine.write("/validated.conf", adapted);
  const { code, stdout, stderr } =
    validators[program]?.("/validated.conf") ?? machine.run(["false"], "");
  // What HAProxy prints for a correct file, and bash for the signal.
  const usual = /^(Configuration file is valid|.* Terminated .*)\n/m;
  return { code, stdout: stdout.replace(usual, ""), stderr };
}

describe.each(Object.keys(validators))("%s", (program) => {
  it.each(goldenNames(program))("accepts %s without a message", (name) => {
    expect(validate(program, golden(program, name))).toEqual({ code: 0, stdout: "", stderr: "" });
  });
});

it.each([
  ["haproxy", "three-servers.cfg", "http-check expect", "http-check expct"],
  ["nginx", "three-servers.conf", "proxy_connect_timeout", "proxy_conect_timeout"],
  ["keepalived", "first-of-two.conf", "nopreempt", "noprempt"],
])("%s rejects a wrong keyword", (program, name, right, wrong) => {
  const { stdout, stderr } = validate(program, golden(program, name).replace(right, wrong));
  expect(stdout + stderr).toContain(wrong.split(" ").at(-1));
});

it.each(["haproxy", "nginx"] as const)("%s accepts forwarded ports, also without nodes", (kind) => {
  // A CDN has more networks than a line of HAProxy has words.
  const trustedProxies = ["192.0.2.7", ...Array.from({ length: 70 }, (_, i) => `10.${i}.0.0/16`)];
  const file = stackFile({ kind }, { ingress: { trustedProxies }, pools: [{ name: "empty" }] });
  const ports = [
    { name: "mqtt", port: 1883, nodePort: 31883, maxConnections: 65_535 },
    { name: "unused", port: 25, nodePort: 30025, pool: "empty" },
  ];
  Object.assign(file.loadBalancer, { ports });
  const spec = specOf(file);
  const { loadBalancer, controlPlanes } = spec;
  const forwarded = forwardedPortsOf(spec);
  const text =
    loadBalancer.kind === "haproxy"
      ? haproxyConfig(loadBalancer, controlPlanes, { etcdTopology: "stacked", forwarded })
      : nginxConfig({ port: 6443 }, controlPlanes, forwarded);
  expect(text).toContain("192.168.1.21:10443");
  expect(validate(kind, text)).toEqual({ code: 0, stdout: "", stderr: "" });
});

/** A certificate for HAProxy. */
function certificate(): string {
  const args =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kubernetes -keyout /dev/null";
  return execFileSync("openssl", args.split(" "), { encoding: "utf8", stdio: "pipe" });
}
