// Lets users test their own Pulumi programs with `pulumi.runtime.setMocks` (docs/start/component.md). A user's mocks know nothing of the
// resources inside our component, so they return none of the outputs that these resources need from each other. This file supplies
// placeholders for those outputs. A real run never uses them.
import type * as pulumi from "@pulumi/pulumi";

import { isMocked } from "./isMocked";

const epoch = new Date(0).toISOString();

const certificate = { certPem: "mocked", validityEndTime: epoch };

/** The placeholder outputs, by the type of the resource. */
const mockedOutputs: Readonly<Record<string, object>> = {
  "random:index/randomId:RandomId": { hex: "mocked" },
  "random:index/randomPassword:RandomPassword": { result: "mocked" },
  "tls:index/privateKey:PrivateKey": { privateKeyPem: "mocked", publicKeyPem: "mocked" },
  "tls:index/selfSignedCert:SelfSignedCert": certificate,
  "tls:index/locallySignedCert:LocallySignedCert": certificate,
};

/** What the step `verify`, the smoke test, prints on mocks. The stack's output `health` is made from this summary. */
const nothingVerified = {
  nodes: 0,
  controlPlanes: 0,
  etcdMembers: 0,
  podNetwork: false,
  verifiedAt: epoch,
  unavailable: [],
};

/**
 * On mocks, adds the placeholder outputs to a resource's inputs (`props`). That works because Pulumi falls back to the input of the same
 * name when a mock leaves an output out.
 */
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

/** Returns the placeholder for what a step prints, by the name of the step's resource. */
function printedBy(name: string): string {
  if (name.endsWith("-verify")) return JSON.stringify(nothingVerified);
  return name.endsWith("-host-key") ? "ssh-ed25519 mocked" : "";
}
