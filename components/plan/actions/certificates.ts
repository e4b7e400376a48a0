// Writes the lines of a plan about certificates that the stack issues again, because they have another validity than they should.
// The hosts' certificates are read from the parameters of their steps `certificates`.
import type { OwnKeyName } from "../../../config/sources/ownKeys";
import { caValidityHours, issuedHoursOf, lifetimeHoursOf } from "../../state/certificateLifetime";
import { certificateSuffix, keysInUse } from "../../state/keyState";
import { namesOf } from "../members";
import { action, type Action } from "../plan";
import type { Situation } from "../situation";
import { formatList, inTurn } from "../words";

/** Lists new certificates from the same CAs. A change of the CAs has its own line. */
export function certificateActions(situation: Situation): Action[] {
  const { former, next } = situation.wanted.keys;
  if (former.stage !== next.stage) return [];
  return [...externalEtcdActions(situation), ...longLivedCaActions(situation)];
}

function externalEtcdActions(situation: Situation): Action[] {
  const { state, wanted, stayingHosts } = situation;
  const { etcd } = wanted.spec;
  if (etcd.topology !== "external") return [];
  const hours = etcd.certificates.validityHours ?? issuedHours(situation, "etcd/ca");
  const hosts = namesOf(stayingHosts, "etcd").filter((name) =>
    hasOtherLifetime(state.applied(`${name}-certificates`)?.SERVER_CERTIFICATE, hours),
  );
  const validity =
    etcd.certificates.validityHours === undefined
      ? "last as long as etcd's CA"
      : `are valid for ${hours} hours`;
  const text = `give etcd's clients, and its members on ${inTurn(hosts)}, certificates that ${validity}; nothing restarts`;
  return hosts.length === 0 ? [] : [action("change", text, hosts)];
}

/** Releases before 2.0.0 issued all these certificates for ten years, even if the user's CA lasts longer. */
function longLivedCaActions(situation: Situation): Action[] {
  const { state, wanted, stayingHosts } = situation;
  const installed = namesOf(stayingHosts, "control-plane").flatMap(
    (name) => state.applied(`${name}-certificates`) ?? [],
  );
  const hasShortCertificate = (ca: OwnKeyName, pems: readonly (string | undefined)[]): boolean => {
    const hours = issuedHours(situation, ca);
    return hours > caValidityHours && pems.some((pem) => hasOtherLifetime(pem, hours));
  };
  const administrators = installed.map(({ ADMIN_KUBECONFIG = "" }) =>
    Buffer.from(
      /client-certificate-data: (\S+)/.exec(ADMIN_KUBECONFIG)?.[1] ?? "",
      "base64",
    ).toString(),
  );
  const etcdClients = installed.map(({ ETCD_CLIENT_CERTIFICATE }) => ETCD_CLIENT_CERTIFICATE);
  const proxySuffix = certificateSuffix(keysInUse(wanted.keys.next, "front-proxy-ca").signer);
  const metricsCa = state.publicPart(`metrics-server-ca${proxySuffix}`);
  const isStacked = wanted.spec.etcd.topology === "stacked";
  const users = [
    hasShortCertificate("ca", administrators) && "the stack's kubeconfigs",
    isStacked && hasShortCertificate("etcd/ca", etcdClients) && "the steps' client of etcd",
    hasShortCertificate("front-proxy-ca", [metricsCa]) && "metrics-server",
  ].filter((user) => user !== false);
  const text = `give ${formatList(users)} certificates that last as long as your CA; the present ones stay valid`;
  return users.length === 0 ? [] : [action("change", text, [])];
}

function issuedHours({ wanted }: Situation, ca: OwnKeyName): number {
  return issuedHoursOf(keysInUse(wanted.keys.next, ca).signer);
}

function hasOtherLifetime(pem: string | undefined, hours: number): boolean {
  return (lifetimeHoursOf(pem ?? "") ?? hours) !== hours;
}
