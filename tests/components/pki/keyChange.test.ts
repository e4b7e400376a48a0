import * as fc from "fast-check";

import { keysInUse, type KeyState } from "../../../components/state/keyState";
import { entriesOf, issue } from "../../support/companyPki";
import { after, changeOf, firstKeys } from "../../support/keyStates";

const refusal = (...args: Parameters<typeof changeOf>): string =>
  changeOf(...args)
    .refusals.map(({ problem, fix }) => `${problem}\n${fix}`)
    .join("\n");
const generations = (state: KeyState) =>
  keysInUse(state, "ca").trusted.map(({ generation }) => generation);
const inPhase = (phase: string, only?: string[]) => ({ replace: { phase, only } });

describe("a replacement", () => {
  it.each([
    [["trust"], [1, 2], 0],
    [["trust", "switch"], [2, 1], 1],
    [["trust", "switch", "drop"], [2], 1],
    [["trust", "switch", "drop", "drop", "none"], [2], 1],
    [["trust", "switch", "trust", "none"], [1], 0],
    [["trust", "none", "trust", "switch"], [4, 1], 2],
    [["trust", "switch", "drop", "trust"], [2, 5], 1],
  ])("%j leaves the CAs %j, and writes Secrets with the key %d", (phases, trusted, writer) => {
    const state = after(phases);
    expect([generations(state), state.secretKeys.writer]).toEqual([trusted, writer]);
  });

  it("changes only the listed keys, and by default only those that the stack manages", () => {
    const state = after(["trust"], { only: ["sa"] });
    expect([generations(state), state.secretKeys.added]).toEqual([[1], 0]);
    const unmanaged = { topology: "existing", encryptsSecrets: false };
    expect(after(["trust"], unmanaged).replacement?.keys).toEqual(["ca", "front-proxy-ca", "sa"]);
    expect(refusal(firstKeys, inPhase("trust", ["etcd/ca"]), unmanaged)).toContain(
      "does not manage etcd's CA",
    );
  });

  it.each([
    [[], true, "switch", "no such rotation is under way"],
    [["trust"], true, "drop", "set keys.replace.phase to switch"],
    [["trust"], false, "switch", "trust, which has not ended"],
    [["trust", "switch"], true, "none", "no phase can be left out"],
    [["trust", "switch", "drop"], true, "switch", "dropped keys cannot come back"],
    [["trust", "switch", "drop"], false, "trust", "with the phase drop"],
  ])("after %j (ended: %s) is refused the phase %s", (phases, hasEnded, phase, message) => {
    const keys = phase === "none" ? {} : inPhase(phase);
    expect(refusal(after(phases), keys, { hasEnded })).toContain(message);
  });

  it("keeps its list", () => {
    expect(refusal(after(["trust"]), inPhase("switch", ["sa"]))).toContain("list cannot change");
  });

  it("never lets a host meet a signer that it does not trust, whichever runs fail", async () => {
    const run = fc.tuple(fc.constantFrom("none", "trust", "switch", "drop"), fc.boolean());
    await fc.assert(
      fc.property(fc.array(run, { maxLength: 20, size: "max" }), (runs) => {
        // After a failure, a host may be in any state since the last run that has ended.
        let onHosts = [firstKeys];
        let hasEnded = true;
        for (const [phase, ends] of runs) {
          const keys = phase === "none" ? {} : inPhase(phase);
          const { next, refusals } = changeOf(onHosts.at(-1)!, keys, { hasEnded });
          if (refusals.length > 0) continue;
          const all = [...onHosts, next];
          const signers = all.map((one) => generations(one)[0]);
          const writer = Math.max(...all.map(({ secretKeys }) => secretKeys.writer));
          for (const one of all) {
            expect(generations(one)).toEqual(expect.arrayContaining(signers));
            expect(one.secretKeys.added).toBeGreaterThanOrEqual(writer);
          }
          hasEnded = ends || (hasEnded && next.stage === onHosts.at(-1)!.stage);
          onHosts = hasEnded ? [next] : all;
        }
      }),
      { numRuns: 300 },
    );
  });
});

describe("the secret pki", () => {
  const [own, other] = [issue("/CN=own"), issue("/CN=other")];
  const only = ["ca"];
  const withOwn = after(["trust", "switch", "drop"], { only, pki: entriesOf("ca", own) });

  it.each([
    [firstKeys, entriesOf("ca", own), "already has a generated key"],
    [withOwn, entriesOf("ca", other), "is not the key that the cluster has"],
    [withOwn, {}, "is missing, but"],
    [withOwn, entriesOf("ca", issue("/CN=renamed", { key: own.key })), "another subject"],
  ])("changes no key by accident (%#)", (state, pki, message) => {
    expect(refusal(state, {}, { pki })).toContain(message);
  });

  it("gives the new key, while the old one stays in the state", () => {
    const state = after(["trust"], { from: withOwn, only, pki: entriesOf("ca", other) });
    expect(keysInUse(state, "ca").trusted.map(({ given }) => given?.publicPart)).toEqual([
      own.certificate,
      other.certificate,
    ]);
  });

  it("cannot give the present key as the new one, nor a dropped one", () => {
    const generated = after(["trust", "switch", "drop"], { from: withOwn, only });
    for (const state of [withOwn, generated]) {
      expect(refusal(state, inPhase("trust", only), { pki: entriesOf("ca", own) })).toContain(
        "has or has had",
      );
    }
  });

  it("gives a renewed certificate, once", () => {
    const pki = entriesOf("ca", issue("/CN=own", { key: own.key, days: 3650 }));
    const { next } = changeOf(withOwn, {}, { pki });
    expect([next.stage, next.versions.ca.given?.publicPart]).toEqual([4, pki["ca.crt"]]);
    expect(changeOf(next, {}, { pki }).next).toEqual(next);
  });

  it("is not extended by keys.extensions", () => {
    const { next } = changeOf(withOwn, { extensions: 1 }, { pki: entriesOf("ca", own) });
    expect(Object.values(next.versions).map(({ renewal }) => renewal)).toEqual([
      ...[undefined, 4, 4, undefined],
    ]);
  });
});

it("extends no CA during a replacement", () => {
  expect(refusal(after(["trust"]), { ...inPhase("trust"), extensions: 1 })).toContain(
    "no CA can be extended",
  );
});

it.each([[["trust", "switch", "drop"]], [["trust", "none"]]])(
  "after %j, extends a CA only when the last phase has reached all hosts",
  (phases) => {
    const rotated = after(phases);
    expect(refusal(rotated, { extensions: 1 }, { hasEnded: false })).toContain(
      "no CA can be extended",
    );
    const { next, refusals } = changeOf(rotated, { extensions: 1 });
    expect([next.extensions, refusals]).toEqual([1, []]);
    // An extension that has failed is no unfinished rotation.
    expect(changeOf(next, { extensions: 2 }, { hasEnded: false }).refusals).toEqual([]);
  },
);

it.each(["credentials", "extensions"])("keys.%s never goes down", (setting) => {
  const { next } = changeOf(firstKeys, { [setting]: 3 });
  expect(refusal(next, {})).toContain(`set keys.${setting} to 3`);
});

it("an earlier release's kubeconfig stays until it is revoked or the CA is replaced", () => {
  const earlier = { ...firstKeys, sharesKubeconfig: true };
  const edits = [{}, inPhase("trust", ["sa"]), { credentials: 2 }, inPhase("trust")];
  expect(edits.map((keys) => changeOf(earlier, keys).next.sharesKubeconfig)).toEqual([
    ...[true, true, false, false],
  ]);
});
