import * as pulumi from "@pulumi/pulumi";

/**
 * A component that does nothing on any host. It groups other resources in Pulumi's display, or shows its inputs in a preview.
 * Its type is a part of its children's URNs, and must not change.
 */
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

/**
 * A part that gets children after its constructor, and so must not appear as `created` yet. Pulumi shows it as `creating` until it calls
 * {@link complete}, or the run ends.
 */
export class LastingPart extends Part {
  /** Pulumi takes a component for finished when it registers its outputs, which the SDK would do at once. */
  protected override registerOutputs(): void {
    return;
  }

  /** Tells Pulumi that the part has all its children. */
  protected complete(): void {
    super.registerOutputs();
  }
}
