import * as pulumi from "@pulumi/pulumi";

/** A resource that only exists in the state, and groups others in Pulumi's display. Its type is a part of their URNs, and must not change. */
export class Part extends pulumi.ComponentResource {
  constructor(
    type: string,
    name: string,
    inputs: pulumi.Inputs,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(`kubeadm-ha:index:${type}`, name, inputs, opts);
    this.registerOutputs();
  }
}
