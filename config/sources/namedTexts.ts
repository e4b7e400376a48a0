import { z } from "zod";

import { jsonIn } from "../common/json";

const texts = z.record(z.string(), z.string().min(1));

/** Parses a secret that maps names to texts, such as `chartSecrets`. A missing secret is empty, and an invalid one gives `undefined`. */
export function namedTextsIn(secret = "{}"): Readonly<Record<string, string>> | undefined {
  return texts.safeParse(jsonIn(secret)).data;
}
