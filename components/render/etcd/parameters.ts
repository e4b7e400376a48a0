import { etcdVersionOf } from "../../../config/facts/topology";
import type { ExternalEtcdSpec, HostAddress, Spec } from "../../../config/schema/spec";
import type { BuiltParameters } from "../../steps/steps";
import { hostLines } from "../../text/records";
import { etcdEnvironment, etcdUnit } from "./member";

/** Builds the parameters that make a host a member of an external etcd. In a run `clusterId` is an Output, and in the plan a string. */
export function memberParameters<T>(
  spec: Spec,
  etcd: ExternalEtcdSpec,
  { name, address }: HostAddress,
  clusterId: T,
): BuiltParameters<"init-etcd", T, "CLUSTER_ID"> {
  const version = etcdVersionOf(spec, etcd);
  const isMonitored = spec.monitoring !== undefined;
  return {
    ADDRESS: address,
    CLUSTER_ID: clusterId,
    ETCD_VERSION: version,
    ETCD_ENVIRONMENT: etcdEnvironment({ ...etcd, version, name, address, isMonitored }),
    ETCD_UNIT: etcdUnit({ version, service: etcd.service }),
    MEMBERS: hostLines(etcd.hosts),
  };
}
