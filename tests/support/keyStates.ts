import { keyChangeOf, type KeyChange } from "../../components/plan/keys/keyChange";
import { certificateSuffix, type KeyState } from "../../components/state/keyState";
import { keys as schema } from "../../config/schema/keys";
import { parseOwnKeys } from "../../config/sources/ownKeys";
import { issue } from "./companyPki";

/** The keys of a new cluster that has generated all of them. */
export const firstKeys: KeyState = {
  stage: 0,
  versions: {
    ca: { generation: 1 },
    "front-proxy-ca": { generation: 1 },
    "etcd/ca": { generation: 1 },
    sa: { generation: 1 },
  },
  secretKeys: { added: 0, writer: 0 },
  credentials: 1,
  extensions: 0,
  sharesKubeconfig: false,
  dropped: [],
};

const certificates = new Map<string, string>();

/** The certificate that the stack has generated under this name. */
export function generatedCertificate(name: string): string {
  if (!certificates.has(name)) certificates.set(name, issue("/CN=generated").certificate);
  return certificates.get(name)!;
}

interface Circumstances {
  /** The secret `pki`. */
  readonly pki?: Record<string, string>;
  readonly hasEnded?: boolean;
  readonly encryptsSecrets?: boolean;
  readonly topology?: string;
}

/** What a run with this section `keys` does. */
export function changeOf(
  state: KeyState,
  keys: object = {},
  { pki = {}, hasEnded = true, encryptsSecrets = true, topology = "stacked" }: Circumstances = {},
): KeyChange {
  return keyChangeOf(
    {
      state,
      hasEnded,
      generated: (name, version) => generatedCertificate(name + certificateSuffix(version)),
    },
    {
      spec: { keys: schema.parse(keys), etcd: { topology } as any },
      given: parseOwnKeys(JSON.stringify(pki)) as any,
      encryptsSecrets,
    },
  );
}

/** The keys after a successful run with each of these phases; `none` stands for a stack file without `keys.replace`. */
export function after(
  phases: readonly string[],
  { from = firstKeys, only, ...rest }: Circumstances & { from?: KeyState; only?: string[] } = {},
): KeyState {
  return phases.reduce((state, phase) => {
    const keys = phase === "none" ? {} : { replace: { phase, only } };
    const { next, refusals } = changeOf(state, keys, rest);
    expect(refusals).toEqual([]);
    return next;
  }, from);
}
