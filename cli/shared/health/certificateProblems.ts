// The checks of `kubeadm-ha status` on the certificates of the hosts and their kubelets. `status` groups their messages under named
// problems, such as ClockWrong. Hosts report times in seconds since 1970, and all durations here are in milliseconds.
import { duration } from "../terminal/duration";
import { factsOf, namesOf } from "./cluster";
import { hostFactsOf } from "./hostFacts";
import { expiringCertificatesIn } from "./ingressCertificates";
import { unapprovedKubelets } from "./kubernetesProblems";
import { isInFuture, kubeletExpiryMarginOf, expiryMarginOf } from "./limits";
import type { Message, Observations } from "./observations";

/** Returns the messages of the problem CertificateExpiresSoon. */
export function certificateProblems(seen: Observations): readonly Message[] {
  return [
    ...expiringCertificates(seen),
    ...expiringAuthorities(seen),
    ...staleCertificates(seen),
    ...expiringKubeletCertificates(seen),
    ...unapprovedKubelets(seen),
    ...expiredDefaultCertificate(seen),
  ];
}

/** The stack file asks for the ingress's default certificate. The other certificates of Ingresses belong to applications. */
function expiredDefaultCertificate({ spec, readings, now }: Observations): readonly Message[] {
  return expiringCertificatesIn(readings.ingressCertificates, now)
    .filter(({ secret }) => secret === `kube-system/${spec.ingress?.defaultCertificate ?? ""}`)
    .filter(({ expires }) => Date.parse(expires) <= now.getTime())
    .map(({ secret }) => ({
      problem: `the ingress's default certificate in the Secret ${secret} has expired`,
      fix: "renew it: kubeadm-ha/docs/start/first-application.md#if-a-certificate-is-not-renewed",
    }));
}

/** Returns the messages about certificates that are not valid yet, which belong to the problem ClockWrong. */
export function futureCertificates(seen: Observations): readonly Message[] {
  const { spec, answers, now } = seen;
  return hostFactsOf(seen).flatMap(([host, { kubeletCertificate }]) => {
    const isControlPlane = spec.controlPlanes.some(({ name }) => name === host);
    const isWorker = !answers.has(host);
    const messagesFor = (what: string, begins: number | undefined): readonly Message[] => {
      if (begins === undefined || !isInFuture(begins, now)) return [];
      const problem = `${what} only becomes valid in ${duration(begins * 1000 - now.getTime())}`;
      // A control plane node renews its own certificates. A worker gets a new certificate by a repair.
      const renewal = isControlPlane ? renewalAdvice(host) : repairAdvice(host);
      // Any other host with certificates is an etcd host. Pulumi issues its certificates, so correcting the host's clock would not change
      // their dates, and no fix is suggested.
      const fix =
        isControlPlane || isWorker ? `when the host's clock is right, ${renewal}` : undefined;
      return [{ problem, fix, hosts: [host] }];
    };
    return [
      ...messagesFor("a certificate", factsOf(answers, host).certificatesBegin),
      ...messagesFor("the kubelet's client certificate", kubeletCertificate?.begins),
    ];
  });
}

function expiringCertificates({ spec, answers, now }: Observations): readonly string[] {
  const margin = expiryMarginOf(spec);
  const expiring = [...answers.keys()].flatMap((name) => {
    const timeLeft = (factsOf(answers, name).certificatesExpire ?? Infinity) * 1000 - now.getTime();
    return timeLeft < margin ? [{ name, left: timeLeft }] : [];
  });
  if (expiring.length === 0) return [];
  const shortestTimeLeft = Math.min(...expiring.map((host) => host.left));
  return [
    `certificates on ${namesOf(expiring)} ${shortestTimeLeft > 0 ? `expire in ${duration(shortestTimeLeft)}` : "have expired"}`,
  ];
}

function expiringAuthorities({ answers, now }: Observations): readonly Message[] {
  const expiring = [...answers.keys()].flatMap((name) => {
    const { authority } = factsOf(answers, name);
    if (authority === undefined || authority.noticeBegins * 1000 > now.getTime()) return [];
    return [{ name, left: authority.expires * 1000 - now.getTime() }];
  });
  if (expiring.length === 0) return [];
  const left = Math.min(...expiring.map((host) => host.left));
  return [
    {
      problem: `a CA on ${namesOf(expiring)} ${left > 0 ? `expires in ${duration(left)}` : "has expired"}`,
      fix: "extend it; `kubeadm-ha plan` names it (kubeadm-ha/docs/operate/replacing-keys.md#extend-the-cas)",
    },
  ];
}

/**
 * Finds components, such as kube-apiserver, that were not restarted after their certificate was replaced. A host that is being changed
 * (`changing`) is skipped, because its restarts follow a little later.
 */
function staleCertificates(seen: Observations): readonly Message[] {
  return hostFactsOf(seen).flatMap(([host, { staleComponents = [], changing }]) =>
    (changing ? [] : staleComponents).map((component) => ({
      problem: `${component} still runs with an older certificate than the one on the disk`,
      fix: renewalAdvice(host),
      hosts: [host],
    })),
  );
}

function expiringKubeletCertificates(seen: Observations): readonly Message[] {
  return hostFactsOf(seen).flatMap(([host, { kubeletCertificate }]) => {
    if (kubeletCertificate === undefined) return [];
    const { begins, expires } = kubeletCertificate;
    const timeLeft = expires * 1000 - seen.now.getTime();
    if (timeLeft <= 0)
      return {
        problem: "the kubelet's client certificate has expired",
        fix: repairAdvice(host),
        hosts: [host],
      };
    // A kubelet renews its certificate by itself. It is only reported once that renewal is overdue, which depends on the whole validity.
    if (timeLeft >= kubeletExpiryMarginOf((expires - begins) * 1000)) return [];
    return {
      problem: `the kubelet has not renewed its client certificate, which expires in ${duration(timeLeft)}`,
      fix: `run \`kubeadm-ha ssh ${host} sudo systemctl restart kubelet\`, and approve its request if \`kubectl get csr\` shows it as Pending`,
      hosts: [host],
    };
  });
}

function repairAdvice(host: string): string {
  return `run \`kubeadm-ha repair ${host}\``;
}

function renewalAdvice(host: string): string {
  return `run \`kubeadm-ha ssh ${host} sudo systemctl start kubeadm-ha-renew-certificates\``;
}
