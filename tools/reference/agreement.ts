// Nothing runs this file. The type checker fails on it if library/args.ts and the schema disagree.
import type { OutputInstance } from "@pulumi/pulumi";

import type { SpecInput } from "../../config/schema/spec";
import type { HighlyAvailableClusterArgs } from "../../library/args";

/** A type without Outputs and `readonly`. Every key is required, or a missing optional one would not be noticed. */
type Bare<T> =
  T extends OutputInstance<unknown>
    ? never
    : T extends Promise<unknown>
      ? never
      : T extends readonly (infer Entry)[]
        ? Bare<Entry>[]
        : T extends object
          ? { -readonly [Key in keyof T]-?: Bare<T[Key]> }
          : T;

type Settings = Omit<
  HighlyAvailableClusterArgs,
  | "sshPrivateKey"
  | "backupCredentials"
  | "secretFiles"
  | "registryPasswords"
  | "chartSecrets"
  | "pki"
>;

type Fits<Given extends Wanted, Wanted> = Given;

/** The schema has the type of every argument. */
export type ArgumentsFit = Fits<Bare<Settings>, Bare<SpecInput>>;

/** Every setting is an argument. */
export type SettingsFit = Fits<Bare<SpecInput>, Bare<Settings>>;
