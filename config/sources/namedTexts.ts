import { z } from "zod";

import { jsonIn } from "../common/json";

const texts = z.record(z.string(), z.string().min(1));

/** Reads a secret that has a text for each name. A missing secret has no names, and an invalid secret gives `undefined`. */
export function namedTextsIn(secret = "{}"): Readonly<Record<string, string>> | undefined {
  return texts.safeParse(jsonIn(secret)).data;
}
