import type * as pulumi from "@pulumi/pulumi";

import { readState } from "../../components/engine/readState";
import type { StackState } from "../../components/state/state";
import { clusterType } from "../../components/state/urns";

/** What a cluster reads of the state that the mocks have, for a test that registers no resource. */
export function formerState(name = "cluster"): Promise<StackState> {
  const urn = `urn:pulumi:test::project::${clusterType}::${name}`;
  return readState(name, { urn } as unknown as pulumi.Resource);
}
