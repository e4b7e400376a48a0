import { apiServerPort } from "../../../config/facts/ports";
import type { Spec } from "../../../config/schema/spec";
import { guardProgram } from "../../programs/bundle";
import { apiHealthCheck, haproxyCaFile } from "./haproxy";

/** Builds the guard that keeps nginx away from sick API servers. It asks what HAProxy would ask. */
export function apiGuard({ controlPlanes, etcd }: Spec): string {
  return guardProgram(controlPlanes, {
    GUARD: "api",
    CLIENT_USER: "www-data",
    PORT: String(apiServerPort),
    HEALTH_PATH: apiHealthCheck(etcd.topology).path,
    TLS_OPTIONS: `--cacert ${haproxyCaFile}`,
    // HAProxy waits longer with stacked etcd, to sit out an election. A guard takes nothing out while all servers wait.
    TIMEOUT: "1",
    FALL: "3",
  });
}
