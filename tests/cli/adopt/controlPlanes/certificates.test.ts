import { X509Certificate } from "node:crypto";

import {
  certificateNameSettings,
  reportRenewals,
} from "../../../../cli/commands/adopt/controlPlanes/certificates";
import { issue } from "../../../support/companyPki";
import { kubeadmCluster } from "../../../support/kubeadmCluster";

it.each([
  ["api.example.com", false],
  ["*.example.com", false],
  ["cp1", true],
])(
  "whether a certificate for %s is an obstacle for the endpoint api.example.com: %s",
  (name, is) => {
    const { certificate } = issue("/CN=kube-apiserver", {
      extensions: `subjectAltName=DNS:${name}`,
    });
    const plane: any = {
      certificates: new Map([["apiserver.crt", new X509Certificate(certificate)]]),
    };
    const kinds: string[] = [];
    const frame = kubeadmCluster({ endpoint: "api.example.com:6443" });
    reportRenewals(plane, frame, [], { validityHours: 8760, earlyRenewalHours: 100 }, (kind) =>
      kinds.push(kind),
    );
    expect(kinds.includes("obstacle")).toBe(is);
  },
);

it("an IPv6 address is the same name in every spelling", () => {
  const { certificate } = issue("/CN=kube-apiserver", {
    extensions: "subjectAltName=DNS:cp1,IP:2001:db8::11",
  });
  const plane: any = {
    host: { name: "cp1" },
    certificates: new Map([["apiserver.crt", new X509Certificate(certificate)]]),
  };
  const report = jest.fn();
  const record = { apiServer: { certSANs: ["2001:DB8:0::11"] } };
  expect(certificateNameSettings([plane], kubeadmCluster(), record, report)).toEqual({
    apiServer: { certSANs: ["2001:db8::11"] },
  });
  expect(report).not.toHaveBeenCalled();
});
