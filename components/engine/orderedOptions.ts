import type * as pulumi from "@pulumi/pulumi";

/**
 * The options of a component that must wait for other resources.
 *
 * The component passes `dependsOn` on to its Commands, and not to `super`. Pulumi would not record a component's `dependsOn` as
 * dependencies of its children, and the order of deletions, `--target` and the ledger of a run all go by the Commands' own dependencies.
 */
export interface OrderedOptions extends pulumi.ComponentResourceOptions {
  readonly dependsOn: pulumi.Resource[];
}
