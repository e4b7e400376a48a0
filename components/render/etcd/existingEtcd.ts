import { posix } from "node:path";

import { argumentValues } from "../../../config/common/extraArgs";
import { etcdEndpointsOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { existingEtcd } from "../../steps/common";
import type { ValuesOf } from "../../steps/steps";

/** Builds the parameters with which a step reads from an etcd that the user runs (`topology: existing`). Other topologies need none. */
export function existingEtcdParameters({ etcd, kubernetes }: Spec): ValuesOf<typeof existingEtcd> {
  if (etcd.topology !== "existing") return {};
  const given = argumentValues(kubernetes.cluster["apiServer"], "etcd-prefix").at(-1);
  const prefix = typeof given === "string" || typeof given === "number" ? given : "/registry";
  return {
    ETCD_ENDPOINTS: etcdEndpointsOf(etcd).join(" "),
    // The API server also puts a slash before and after the prefix.
    ETCD_PREFIX: posix.join("/", String(prefix), "/"),
  };
}
