// What all resources of a cluster inherit. The mocked outputs let the tests of a user's program run on `pulumi.runtime.setMocks`, whose
// mocks know nothing of this component's resources.
import * as pulumi from "@pulumi/pulumi";

import { inheritHooks } from "./hooks";
import { isMocked } from "./isMocked";
import { hidePlaceholders } from "./placeholders";

const never = new Date(0).toISOString();

const certificate = { certPem: "mocked", validityEndTime: never };

const mockedOutputs: Readonly<Record<string, object>> = {
  "random:index/randomId:RandomId": { hex: "mocked" },
  "random:index/randomPassword:RandomPassword": { result: "mocked" },
  "tls:index/privateKey:PrivateKey": { privateKeyPem: "mocked", publicKeyPem: "mocked" },
  "tls:index/selfSignedCert:SelfSignedCert": certificate,
  "tls:index/locallySignedCert:LocallySignedCert": certificate,
};

const nothingVerified = {
  nodes: 0,
  controlPlanes: 0,
  etcdMembers: 0,
  podNetwork: false,
  verifiedAt: never,
  unavailable: [],
};

/** On mocks, gives a resource the outputs that others need. Pulumi takes an input as the output that a mock has left out. */
const withMockedOutputs: pulumi.ResourceTransformation = ({ type, name, props, opts }) => {
  if (!isMocked()) return undefined;
  const outputs =
    type === "command:remote:Command" ? { stdout: printedBy(name) } : mockedOutputs[type];
  return { props: { ...props, ...outputs }, opts };
};

function printedBy(name: string): string {
  if (name.endsWith("-verify")) return JSON.stringify(nothingVerified);
  return name.endsWith("-host-key") ? "ssh-ed25519 mocked" : "";
}

/** The options of a cluster's component: the caller's, and those that all its resources inherit. */
export function clusterOptions(
  opts?: pulumi.ComponentResourceOptions,
): pulumi.ComponentResourceOptions {
  return pulumi.mergeOptions(opts, {
    transformations: [inheritHooks, hidePlaceholders, withMockedOutputs],
  });
}
