import { duration } from "../duration";
import type { Seen } from "./seen";

/** For how many seconds an APIService may be unavailable: its pod takes some time to start, also after a drain. */
const patience = 120;

/** The texts about the APIServices that are unavailable. */
export function unavailableApiServices({ readings }: Seen): readonly string[] {
  return (readings.unavailableApis ?? [])
    .filter(({ age }) => age > patience)
    .map(
      ({ name, age, why }) =>
        `the APIService ${name} has been unavailable for ${duration(age * 1000)}, so no namespace can be deleted (${why})`,
    );
}
