// A released feature for users: the tests of their programs can run on `pulumi.runtime.setMocks` (docs/start/component.md). Their mocks
// know nothing of this component's resources, so the component supplies the outputs that its resources need from each other.
// A real run never uses these values.
import type * as pulumi from "@pulumi/pulumi";

import { isMocked } from "./isMocked";

const epoch = new Date(0).toISOString();

const certificate = { certPem: "mocked", validityEndTime: epoch };

const mockedOutputs: Readonly<Record<string, object>> = {
  "random:index/randomId:RandomId": { hex: "mocked" },
  "random:index/randomPassword:RandomPassword": { result: "mocked" },
  "tls:index/privateKey:PrivateKey": { privateKeyPem: "mocked", publicKeyPem: "mocked" },
  "tls:index/selfSignedCert:SelfSignedCert": certificate,
  "tls:index/locallySignedCert:LocallySignedCert": certificate,
};

/** The summary that the mocked smoke test prints, from which the output `health` comes. */
const nothingVerified = {
  nodes: 0,
  controlPlanes: 0,
  etcdMembers: 0,
  podNetwork: false,
  verifiedAt: epoch,
  unavailable: [],
};

/** On mocks, gives a resource the outputs that others need. Pulumi takes an input as the output that a mock has left out. */
export const withOutputsForUserMocks: pulumi.ResourceTransformation = ({
  type,
  name,
  props,
  opts,
}) => {
  if (!isMocked()) return undefined;
  const outputs =
    type === "command:remote:Command" ? { stdout: printedBy(name) } : mockedOutputs[type];
  return { props: { ...props, ...outputs }, opts };
};

function printedBy(name: string): string {
  if (name.endsWith("-verify")) return JSON.stringify(nothingVerified);
  return name.endsWith("-host-key") ? "ssh-ed25519 mocked" : "";
}
