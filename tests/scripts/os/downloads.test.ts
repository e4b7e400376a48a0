import { Sandbox, succeeded } from "../../support/sandbox";

let host: Sandbox;
beforeEach(() => (host = new Sandbox()));
afterEach(() => host.remove());

it.each(["install_downloads", "replace_with_downloads"])(
  "%s first unpacks a half-unpacked package again",
  (install) => {
    for (const name of ["kubelet", "kubernetes-cni"]) host.write(`/new/${name}_1_amd64.deb`, "");
    host.stub("dpkg-query", "printf '%s\\n' 'iU |kubelet' 'iHR|kubernetes-cni'");
    for (const name of ["dpkg", "apt-get"]) host.stub(name);
    expect(host.bash(`STEP=test; ${install} /new`)).toEqual(succeeded);
    expect(host.calls().filter((call) => !call.startsWith("dpkg-query"))).toEqual([
      "dpkg --configure -a --force-confdef --force-confold",
      "dpkg --unpack /new/kubernetes-cni_1_amd64.deb",
      expect.stringMatching(/^apt-get .* install .*kubelet_1/),
    ]);
  },
);
