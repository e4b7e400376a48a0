// The checks of `kubeadm-ha status` on the certificates of the hosts and their kubelets. Hosts report times in seconds since 1970.
import { failureText } from "../../../config/common/failure";
import { duration } from "../../shared/terminal/duration";
import { factsOf, namesOf } from "./cluster";
import { hostFactsOf } from "./hostFacts";
import { unapprovedKubelets } from "./kubernetesProblems";
import { isInFuture, kubeletExpiryMarginOf, expiryMarginOf } from "./limits";
import type { Observations } from "./observations";

/** Returns the messages of the problem CertificateExpiresSoon. */
export function certificateProblems(seen: Observations): readonly string[] {
  return [
    ...expiringCertificates(seen),
    ...staleCertificates(seen),
    ...expiringKubeletCertificates(seen),
    ...unapprovedKubelets(seen),
  ];
}

/** Returns the messages about certificates that are not valid yet, which belong to the problem ClockWrong. */
export function futureCertificates(seen: Observations): readonly string[] {
  const { spec, answers, now } = seen;
  return hostFactsOf(seen).flatMap(([host, { kubeletCertificate }]) => {
    const isControlPlane = spec.controlPlanes.some(({ name }) => name === host);
    const isWorker = !answers.has(host);
    const messagesFor = (what: string, begins: number | undefined): readonly string[] => {
      if (begins === undefined || !isInFuture(begins, now)) return [];
      const problem = `${what} only becomes valid in ${duration(begins * 1000 - now.getTime())}`;
      // A control plane node renews its own certificates. A worker gets a new certificate by a repair.
      const renewal = isControlPlane ? renewalAdvice(host) : repairAdvice(host);
      // Any other host with certificates is an etcd host. Pulumi has dated those, so that host's clock is not the cause.
      const fix =
        isControlPlane || isWorker ? `when the host's clock is right, ${renewal}` : undefined;
      return [failureText(problem, fix, host)];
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

/** Finds components that still use an old certificate. A host that is being changed is skipped: its restarts follow a little later. */
function staleCertificates(seen: Observations): readonly string[] {
  return hostFactsOf(seen).flatMap(([host, { staleComponents = [], changing }]) =>
    (changing ? [] : staleComponents).map((component) =>
      failureText(
        `${component} still runs with an older certificate than the one on the disk`,
        renewalAdvice(host),
        host,
      ),
    ),
  );
}

function expiringKubeletCertificates(seen: Observations): readonly string[] {
  return hostFactsOf(seen).flatMap(([host, { kubeletCertificate }]) => {
    if (kubeletCertificate === undefined) return [];
    const { begins, expires } = kubeletCertificate;
    const timeLeft = expires * 1000 - seen.now.getTime();
    if (timeLeft <= 0)
      return failureText("the kubelet's client certificate has expired", repairAdvice(host), host);
    if (timeLeft >= kubeletExpiryMarginOf((expires - begins) * 1000)) return [];
    return failureText(
      `the kubelet has not renewed its client certificate, which expires in ${duration(timeLeft)}`,
      `run \`kubeadm-ha ssh ${host} sudo systemctl restart kubelet\`, and approve its request if \`kubectl get csr\` shows it as Pending`,
      host,
    );
  });
}

function repairAdvice(host: string): string {
  return `run \`kubeadm-ha repair ${host}\``;
}

function renewalAdvice(host: string): string {
  return `run \`kubeadm-ha ssh ${host} sudo systemctl start kubeadm-ha-renew-certificates\``;
}
