import { datedCertificate } from "../../support/certificate";
import { inHours, ObservedCluster } from "../../support/observedCluster";
import { stackFile } from "../../support/stackFile";

/** A certificate that begins and expires so many days after the time of the observed cluster. */
function validFor(begins: number, expires: number): string {
  const ahead = (inHours(0) - Date.now() / 1000) / 86_400;
  return datedCertificate(ahead + begins, ahead + expires);
}

const serving = (certificates: Record<string, string>): ObservedCluster =>
  new ObservedCluster(stackFile()).read(() => ({
    ingressCertificates: Object.entries(certificates).map(([secret, certificate]) => ({
      secret,
      certificate,
    })),
  }));

it("says nothing of a certificate before its renewal is due, nor of text that is no certificate", () => {
  const cluster = serving({
    "shop/due-today": validFor(-60, 30),
    "shop/six-days": validFor(-3, 3),
    "shop/broken": "-----BEGIN CERTIFICATE-----\nbroken\n-----END CERTIFICATE-----",
  });
  expect(cluster.status()).not.toHaveProperty("expiringCertificates");
});

it("warns of the most urgent certificate first, and still calls the cluster healthy", () => {
  const cluster = serving({
    "shop/late": validFor(-80, 10),
    "shop/expired": validFor(-92, -2),
  });
  expect(cluster.status()).toMatchObject({
    problems: [],
    expiringCertificates: [{ secret: "shop/expired" }, { secret: "shop/late" }],
  });
  expect(cluster.picture()).toMatch(/shop\/expired expired [^]* shop\/late expires in /);
});

it("names the Ingresses without their redirect, and still calls the cluster healthy", () => {
  const cluster = new ObservedCluster(stackFile()).read(() => ({ plainIngresses: ["shop/web"] }));
  expect(cluster.status()).toMatchObject({ problems: [], plainIngresses: ["shop/web"] });
  expect(cluster.picture()).toContain("plain HTTP, in spite of tls: shop/web");
});

it("the default certificate, which the stack file names, is a problem once it has expired", () => {
  const problemsWith = (certificate: string): string[] =>
    new ObservedCluster(stackFile({}, { ingress: { defaultCertificate: "wildcard" } }))
      .read(() => ({ ingressCertificates: [{ secret: "kube-system/wildcard", certificate }] }))
      .problems();
  expect(problemsWith(validFor(-80, 10))).toEqual([]);
  expect(problemsWith(validFor(-92, -2))).toEqual([
    expect.stringMatching(
      /^CertificateExpiresSoon: .* kube-system\/wildcard has expired\n {2}fix: renew/,
    ),
  ]);
});
