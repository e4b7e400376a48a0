// Whether real API servers start with the files that tests/config/checks/apiServerFileProblems.test.ts accepts, and with no others.
import { minor as minorOf } from "semver";

import { etcd } from "../../lab/build/recipes/programs";
import { currentReleases, otherReleases } from "../../lab/build/versions";
import { fileCases, startsWith } from "../support/apiServerFileCases";
import { buildFirst, buildReleasesFirst } from "../support/builtPrograms";
import { Sandbox } from "../support/sandbox";

const releases = [...otherReleases.filter(({ prebuilt }) => prebuilt), ...currentReleases];
const programsOf = buildReleasesFirst(releases);
const folderOf = buildFirst([etcd]);

/** Each file with the current release, and with those before and after which the verdict changes. */
const runs = fileCases.flatMap((file) =>
  releases
    .filter((release) => {
      const minor = minorOf(release.version);
      const neighbors = [Math.max(minor - 1, 30), minor + 1];
      const isEdge = neighbors.some((other) => startsWith(file, other) !== startsWith(file, minor));
      // Later releases remove a feature gate, and then refuse the argument, whatever the file says.
      const hasGate = file.args?.["feature-gates"] !== undefined;
      return isEdge || (currentReleases.includes(release) && !hasGate);
    })
    .map(({ version }) => ({ ...file, version })),
);

/** Prints the API server's last lines, unless it begins to serve. */
const start = `cd /tmp
trap 'kill -KILL $(jobs -p) 2>/dev/null' EXIT
openssl ecparam -name prime256v1 -genkey -noout -out key
openssl req -x509 -key key -subj /CN=api -out certificate
/etcd/etcd --data-dir=data --unsafe-no-fsync >etcd.log 2>&1 &
/programs/kube-apiserver --etcd-servers=http://127.0.0.1:2379 --tls-cert-file=certificate --advertise-address=192.168.1.21 \\
  --{tls-private-key,service-account-key,service-account-signing-key}-file=key --service-account-issuer=https://issuer \\
  --bind-address=127.0.0.1 "$@" >server.log 2>&1 &
until grep -qs 'Serving securely' server.log; do
  kill -0 $! 2>/dev/null || { tail -n 5 server.log; exit; }
  /usr/bin/sleep 0.2
done
echo serves`;

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

it.each(runs)("$version, $argument: $title", (run) => {
  machine.write("/tmp/file", run.text);
  machine.mount(programsOf(run.version), "/programs");
  machine.mount(folderOf(etcd), "/etcd");
  const args = Object.entries({ ...run.args, [run.argument]: "/tmp/file" }).map(
    ([name, value]) => `--${name}=${value}`,
  );
  const { stdout } = machine.run(["bash", "-c", start, "start", ...args], "");
  expect(stdout).toMatch(startsWith(run, minorOf(run.version)) ? /^serves$/m : /error|failed/i);
});
