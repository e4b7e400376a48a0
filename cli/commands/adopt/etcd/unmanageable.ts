/** Why an etcd has to stay the user's: sentences without their periods. */
export class Unmanageable extends Error {
  constructor(readonly reasons: readonly string[]) {
    super(reasons.join("; "));
  }
}

/** @throws Unmanageable if there are any. */
export function refuseFor(reasons: readonly (string | false)[]): void {
  const given = [...new Set(reasons.filter((reason) => reason !== false))];
  if (given.length > 0) throw new Unmanageable(given);
}
