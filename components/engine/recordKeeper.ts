import * as pulumi from "@pulumi/pulumi";

import { hooksOption } from "./hooks";

/**
 * A component that stores data in Pulumi's state, as its outputs, for later runs to read. Pulumi must not replace such a component: the new
 * one has no outputs until the program registers them, so a run that fails in between would lose the data.
 */
export abstract class RecordKeeper extends pulumi.ComponentResource {
  protected constructor(type: string, name: string, opts: pulumi.ComponentResourceOptions) {
    const replacementHook = hooksOption(opts.parent, (hooks) => hooks.keep("record"));
    super(type, name, {}, { ...opts, ...replacementHook });
  }
}
