import { createPrivateKey, X509Certificate } from "node:crypto";

import { kubeconfigEntriesIn, certificateIn } from "../../cli/commands/kubeconfig/entries";
import { issueParameters } from "../../cli/commands/kubeconfig/person";
import {
  joinCredentialParameters,
  joinCredentialsIn,
} from "../../components/render/keys/issuedKubeconfigs";
import { endpointText } from "../../config/facts/topology";
import { currentReleases, currentVersion, otherReleases } from "../../lab/build/versions";
import { buildReleasesFirst } from "../support/builtPrograms";
import { ecdsaKey, issue as issueCa, rsaKey } from "../support/companyPki";
import { keyPair } from "../support/keyPair";
import { Sandbox } from "../support/sandbox";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

const releases = [...otherReleases.filter(({ prebuilt }) => prebuilt), ...currentReleases];
const programsOf = buildReleasesFirst(releases);
const ca = keyPair("kubernetes");
const spec = { ...specOf(stackFile()), name: "prod" };
let machine: Sandbox;

beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

function install(version: string, certificates: string, key: string): void {
  machine.mount(programsOf(version), "/programs");
  machine.stub("kubeadm", 'exec /programs/kubeadm "$@"');
  machine.write("/var/lib/kubeadm-ha/pki/ca.crt", certificates);
  if (key !== "") machine.write("/var/lib/kubeadm-ha/pki/ca.key", key);
}

function issue(version: string, user: string, groups: string[], key = ca.key) {
  install(version, ca.certificate, key);
  const settings = { ...spec, kubernetes: { ...spec.kubernetes, version } };
  const host = { name: "cp1", address: "192.168.1.21" };
  const parameters = issueParameters({ user, groups, seconds: 7200 }, settings, host);
  return machine.step("issue-kubeconfig", { HOST_NAME: host.name, ...parameters });
}

it.each(releases.map(({ version }) => version))("kubeadm %s issues a kubeconfig", (version) => {
  const begin = Date.now() - 1000;
  const { code, stdout, stderr } = issue(version, "-Zoë $(id)", ["dev ops", "b"]);
  expect([code, stderr]).toEqual([0, ""]);
  const { clusterName, cluster, userName, user } = kubeconfigEntriesIn(stdout);
  expect([clusterName, userName]).toEqual(["prod", "-Zoë $(id)"]);
  expect(cluster["server"]).toBe(`https://${endpointText(spec)}`);
  const certificate = certificateIn(user)!;
  expect(certificate.verify(new X509Certificate(ca.certificate).publicKey)).toBe(true);
  expect({ ...certificate.toLegacyObject().subject }).toEqual({
    CN: userName,
    O: ["b", "dev ops"],
  });
  const issued = Date.parse(certificate.validTo) - 7_200_000;
  expect(issued >= begin && issued <= Date.now()).toBe(true);
  expect(machine.read("/stubs/calls")).toContain("issued a certificate for the user -Zoë");
});

it("a person needs no group", () => {
  const { user } = kubeconfigEntriesIn(issue("1.37.2", "alice", []).stdout);
  expect(certificateIn(user)?.subject).toBe("CN=alice");
});

it.each([
  ["", "does not have the cluster's CA yet"],
  ["damaged", "kubeadm issues no certificate: "],
])("with the CA's key %j it says what is wrong", (key, message) => {
  const stderr = expect.stringContaining(message);
  expect(issue("1.37.2", "alice", [], key)).toEqual({ code: 1, stdout: "", stderr });
});

describe("join credentials", () => {
  const issueFor = (workers: string[], version = currentVersion) =>
    machine.step("issue-kubeconfig", {
      HOST_NAME: "cp1",
      ...joinCredentialParameters(workers, {
        address: "192.168.1.21",
        version,
        clusterName: "prod",
        endpoint: "api:6443",
      }),
    });

  it.each(releases.map(({ version }) => version))(
    "of kubeadm %s name one worker each, and end within a day",
    (version) => {
      install(version, ca.certificate, ca.key);
      const credentials = joinCredentialsIn(issueFor(["w1", "w1.example.com"], version).stdout);
      expect([...credentials.keys()]).toEqual(["w1", "w1.example.com"]);
      for (const [name, text] of credentials) {
        const certificate = certificateIn(kubeconfigEntriesIn(text).user)!;
        expect(certificate.subject).toBe(`O=system:nodes\nCN=system:node:${name}`);
        expect(Date.parse(certificate.validTo)).toBeLessThan(Date.now() + 86_400_000);
      }
    },
  );

  it.each([
    ["RSA", rsaKey],
    ["ECDSA", () => ecdsaKey("secp384r1")],
  ])("come from the CA that signs in a rotation, here an intermediate one with %s", (_, newKey) => {
    const signer = issueCa("/O=Company/CN=clusters", { key: newKey(), by: issueCa("/CN=root") });
    const key = createPrivateKey(signer.key).export({ type: "pkcs8", format: "pem" }).toString();
    install(currentVersion, signer.certificate + ca.certificate, key);
    machine.write("/var/lib/kubeadm-ha/pki/next/ca.crt", ca.certificate);
    machine.write("/var/lib/kubeadm-ha/pki/next/ca.key", ca.key);
    const { cluster, user } = kubeconfigEntriesIn(issueFor(["w1"]).stdout);
    expect(certificateIn(user)?.verify(new X509Certificate(signer.certificate).publicKey)).toBe(
      true,
    );
    expect(cluster["certificate-authority-data"]).toBe(btoa(signer.certificate + ca.certificate));
  });

  it("are not issued if no worker needs one, as with `pulumi up --replace`", () => {
    install(currentVersion, ca.certificate, ca.key);
    expect(issueFor([])).toEqual({ code: 0, stdout: "", stderr: "" });
  });
});
