import type { z } from "zod";

import { Failure } from "../../../config/common/failure";
import { rollout } from "../../../config/schema/rollout";
import { hostOrAddress, port } from "../../../config/schema/values";
import type { LoginOptions } from "../../shared/setup/options";
import type { TurnOptions } from "../../shared/turns/options";
import { endpointIn } from "../adopt/record";

/** The options of `kubeadm-ha convert`. Its help describes them. */
export interface ConvertOptions extends LoginOptions, TurnOptions {
  readonly ssh?: readonly string[];
  /** The load balancer that all nodes are to use, as `host:port`. */
  readonly endpoint?: string;
  readonly containerdPackage?: string;
  readonly drainSeconds: number;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const { drainSeconds } = rollout.unwrap().shape;

/** The default of `--drain-seconds`, which is the default of `rollout.drainSeconds` in a stack file. */
export const usualDrainSeconds: number = drainSeconds.parse(undefined);

/** Reads `--drain-seconds`. @throws Failure */
export function parseDrainSeconds(text: string): number {
  return checked(drainSeconds, Number(text), `--drain-seconds ${text}`, "600");
}

/** Reads `--endpoint`. @returns `host:port`. @throws Failure */
export function parseEndpoint(text: string): string {
  const given = endpointIn({ controlPlaneEndpoint: text });
  const option = `--endpoint ${text}`;
  const example = "api.example.com:6443";
  const validHost = checked(hostOrAddress, given.host, option, example);
  const validPort = checked(port, given.port, option, example);
  return `${validHost}:${validPort}`;
}

function checked<T>(schema: z.ZodType<T>, value: unknown, option: string, example: string): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const why = parsed.error.issues[0]?.message ?? "";
  throw new Failure(`${option}: ${why}`, `write it like ${example}`);
}
