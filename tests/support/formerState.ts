import type * as pulumi from "@pulumi/pulumi";

import { readState } from "../../components/engine/readState";
import type { StackState } from "../../components/plan/state";

/** What a cluster reads of the state that the mocks have, for a test that registers no resource. */
export function formerState(name = "cluster"): Promise<StackState> {
  return readState(name, {} as pulumi.Resource);
}
