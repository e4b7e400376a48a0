import type { Spec } from "../../config/schema/spec";
import type { AdoptParameter } from "../steps/hostSteps";

/** The parameter by which steps recognize a host that is to be taken over; none for other hosts. */
export function adoptParameter({ adopt }: Spec, name: string): AdoptParameter {
  const digest = new Map(Object.entries(adopt?.hosts ?? {})).get(name);
  return digest === undefined ? {} : { ADOPT: digest };
}
