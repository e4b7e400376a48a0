import { posix } from "node:path";

import { argumentValues } from "../../../config/common/extraArgs";
import { etcdEndpointsOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { existingEtcd } from "../../steps/common";
import type { ValuesOf } from "../../steps/steps";

/** What a step needs to read from an existing etcd; nothing with another topology. */
export function existingEtcdParameters({ etcd, kubernetes }: Spec): ValuesOf<typeof existingEtcd> {
  if (etcd.topology !== "existing") return {};
  const given = argumentValues(kubernetes.cluster["apiServer"], "etcd-prefix").at(-1);
  const prefix = typeof given === "string" || typeof given === "number" ? given : "/registry";
  return {
    ETCD_ENDPOINTS: etcdEndpointsOf(etcd).join(" "),
    // The API server adds both slashes, too.
    ETCD_PREFIX: posix.join("/", String(prefix), "/"),
  };
}
