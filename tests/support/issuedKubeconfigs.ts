import { kubeconfig } from "../../components/render/keys/kubeconfig";

/**
 * What the step `issue-kubeconfig` prints for these lines of users. The texts are as long as those of P-256 keys and certificates.
 *
 * @param when goes into the keys, which are new each time.
 */
export function issuedKubeconfigs(users: string, when: string): string {
  const issue = (userName: string): string =>
    kubeconfig({
      ...{ clusterName: "test", userName, endpoint: "192.168.1.10:6443" },
      caCertificate: "CERTIFICATE of ca ".padEnd(600, "."),
      clientCertificate: `CERTIFICATE of ${userName} `.padEnd(640, "."),
      clientKey: `PRIVATE KEY of ${userName}, ${when} `.padEnd(227, "."),
    });
  return users.split("\n").filter(Boolean).map(issue).join("---\n");
}
