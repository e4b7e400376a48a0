import { programOf, teardownProgram } from "../../../components/programs/bundle";
import { fileLines, registryFiles } from "../../../components/render/hosts/registries";
import { assignments } from "../../../components/text/assignments";
import type { RegistrySpec } from "../../../config/schema/registries";
import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded, type Outcome } from "../../support/sandbox";

const certsD = "/etc/containerd/certs.d";
const harbor = { host: "harbor:8443", caFile: "ca.crt", username: "me" };
const hub = { host: "docker.io", mirrors: ["https://harbor:8443/hub"] };
const identity = { HOST_NAME: "w1", ROLE: "worker", CLUSTER_ID: "c1" };
let host: HostToPrepare;

beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

function configure(registries: RegistrySpec[], images?: string): Outcome {
  const files = registryFiles({
    registries,
    mirror: images === undefined ? {} : { images },
    cas: new Map(registries.includes(harbor) ? [[harbor.host, "PEM\n"]] : []),
    passwords: { [harbor.host]: "hunter2" },
  });
  const parameters = { ...identity, BASELINE: "registries", FILES: fileLines(files) };
  return host.run(["bash", "-s"], assignments(parameters) + programOf("configure-registries"));
}

const tearDown = (): Outcome =>
  host.run(
    ["bash", "-s"],
    assignments({ ...identity, LOGIN_USER: "admin" }) + teardownProgram(true),
  );

it("writes the logins for root alone, keeps no copy for drift, and restarts nothing", () => {
  expect(configure([harbor, hub])).toEqual(succeeded);
  const holders = host.run(
    ["grep", "-rl", btoa("me:hunter2"), "/etc/containerd", "/var", "/run", "/.docker"],
    "",
  );
  const files = holders.stdout.trim().split("\n").sort();
  expect(files.map((file) => `${file} ${host.mode(file)}`)).toEqual([
    "/.docker/config.json 600",
    `${certsD}/docker.io/hosts.toml 600`,
    `${certsD}/harbor_8443_/hosts.toml 600`,
  ]);
  expect(host.read("/var/lib/kubeadm-ha/baselines/registries/list")).toContain(files[1]);
  expect(host.calls()).toEqual([]);
});

it("removes what is no longer wanted, and gives the user's files back", () => {
  const own = [
    `${certsD}/docker.io/hosts.toml`,
    `${certsD}/quay.io/hosts.toml`,
    "/.docker/config.json",
  ];
  for (const file of own) host.write(file, "mine\n");
  configure([harbor, hub]);
  expect(configure([harbor, hub])).toEqual(succeeded);
  expect(own.map((file) => host.read(file) === "mine\n")).toEqual([false, true, false]);
  expect(configure([])).toEqual(succeeded);
  expect(own.map((file) => host.read(file))).toEqual(own.map(() => "mine\n"));
  expect(host.list(certsD)).toEqual(["docker.io", "quay.io"]);
});

it("takes the file of mirror.images over from the preparation, and hands it back", () => {
  const file = `${certsD}/_default/hosts.toml`;
  host.prepare();
  const plain = host.read(file);
  configure([harbor]);
  expect(host.read(file)).toBe(plain);
  configure([harbor], "https://harbor:8443");
  expect(host.prepare({ REGISTRY_MIRROR: "" }).code).toBe(0);
  expect(host.read(file)).toContain("Authorization");
  configure([]);
  host.prepare();
  expect([host.read(file), host.mode(file)]).toEqual([plain, "644"]);
});

it("leaves the machine of another cluster alone", () => {
  host.write("/var/lib/kubeadm-ha/marker", "cluster=c2\nname=w1\nrole=worker\n");
  expect(configure([harbor]).stderr).toContain("already has an owner");
  expect(host.has(certsD)).toBe(false);
});

it("is undone by the teardown of a host whose preparation never began", () => {
  host.delete("/var/lib/kubeadm-ha");
  configure([harbor, hub]);
  expect(tearDown()).toEqual(succeeded);
  const folders = ["/etc/containerd", "/.docker", "/var/lib/kubeadm-ha", "/var/log/kubeadm-ha"];
  expect(folders.filter((folder) => host.has(folder))).toEqual([]);
});

it("is not undone when Pulumi only replaces the teardown", () => {
  configure([harbor]);
  host.prepare();
  expect(tearDown()).toEqual(succeeded);
  expect(host.has("/.docker/config.json")).toBe(true);
});
