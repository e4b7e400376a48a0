import { PreflightHost } from "../../support/preflightHost";

/** A host whose preflight runs below processes that look like those of an SSH server. */
class SshHost extends PreflightHost {
  listener = "sshd: /usr/sbin/sshd -D [listener] 0 of 10-100 startups";
  login = "cd /home/admin; SUDO_USER=admin";

  override run(command: readonly string[], input: string) {
    this.write("/listener", `(exec -a 'sshd-session: admin@notty' bash /session "$@"); exit`);
    this.write("/session", `${this.login} timeout 60 "$@"; exit`);
    const start = `(exec -a '${this.listener}' bash /listener "$@"); exit`;
    return super.run(["bash", "-c", start, "-", ...command], input);
  }

  serve(subsystem: string) {
    this.stub("sshd", `echo 'port 22'; echo '${subsystem}'`);
  }
}

let host: SshHost;
beforeEach(() => {
  host = new SshHost();
  host.write("/stubs/sftp-server", "", 0o755);
  host.serve("subsystem sftp /stubs/sftp-server ");
});
afterEach(() => host.remove());

function firstLine() {
  const { code, stdout, stderr } = host.preflight();
  expect([code, stderr]).toEqual([0, ""]);
  return stdout.split("\n")[0];
}

it.each(["/stubs/sftp-server ", "internal-sftp -f AUTHPRIV -l INFO"])(
  "says first of all that SFTP works with the server %s",
  (server) => {
    host.serve(`subsystem sftp ${server}`);
    expect(firstLine()).toBe("sftp yes");
  },
);

it.each<[string, () => unknown]>([
  ["no subsystem", () => host.serve("")],
  ["a server that is not installed", () => host.serve("subsystem sftp /usr/lib/none")],
  ["a read-only server", () => host.serve("subsystem sftp internal-sftp -R")],
  ["a server in another folder", () => host.serve("subsystem sftp internal-sftp -d /srv")],
  ["a configuration that cannot be read", () => host.stub("sshd", "echo no >&2; exit 255")],
  ["another configuration file", () => (host.listener = "sshd: /usr/sbin/sshd -f /etc/other")],
  ["a forced command", () => (host.login += " SSH_ORIGINAL_COMMAND=bash")],
  ["commands that begin outside the home", () => (host.login = "cd /; SUDO_USER=admin")],
  ["a home that is read-only", () => (host.login = `chmod 555 /home/admin; ${host.login}`)],
  ["a full home", () => host.extendStub("df", "[[ $1 != -lk ]] || exec printf 'Avail\\n 12\\n'")],
  ["a home on a network", () => host.extendStub("df", "[[ $1 != -lk ]] || exit 1")],
])("passes, and does not promise SFTP, with %s", (_, change) => {
  change();
  expect(firstLine()).toMatch(/^machine-id /);
});
