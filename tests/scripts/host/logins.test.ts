// The first login, against real SSH servers: it passes only as Pulumi's plugin would, and its advice works as it is printed.
import { runSsh } from "../../../cli/shared/hosts/sshClient";
import { Connections } from "../../../cli/shared/setup/connections";
import { survey, type SetupContext } from "../../../cli/shared/setup/survey";
import { StackAccess, type AccessSettings } from "../../../components/ssh/stackAccess";
import { SshServers } from "../../support/sshServers";

jest.mock("node:child_process", () =>
  jest.requireActual("../../cli/init/processMocks").childProcess(),
);
jest.mock("node:os", () => jest.requireActual("../../cli/init/processMocks").os());
jest.mock("../../../cli/shared/terminal/print");
jest.setTimeout(120_000);
// Each login listens for the end of the process.
process.setMaxListeners(0);

const machine = new SshServers();
const at = (alias: string, port: number) => `Host ${alias}\nHostName 127.0.0.1\nPort ${port}\n`;
const certify = (key: string) => machine.shell(`ssh-keygen -s ca -I ada -n root -V +1h ${key}.pub`);

/** Logs in to the alias `node`. @returns the key file that was chosen, or "agent". */
async function logIn(settings: Record<string, unknown> = {}): Promise<string> {
  const context = {
    connections: new Connections(),
    questions: { confirm: async () => true, requireAnswers: () => undefined },
    overrides: { get: (path: string) => settings[path] },
  } as unknown as SetupContext;
  const { access } = await survey(
    [{ target: { host: "node" }, role: "worker" }],
    undefined,
    context,
  );
  return access.keyFile ?? "agent";
}

/** Checks that plain ssh gets in, that the first login does not, and that it does after the command in its fix. */
async function expectAdviceToWork(message: RegExp, settings = {}): Promise<void> {
  expect(await runSsh(["node", "true"], "")).toMatchObject({ code: 0 });
  const failure = await logIn(settings).catch((error) => error);
  expect(failure.message).toMatch(message);
  machine.shell(/[Rr]un `(.*?)`/.exec(failure.fix)![1]!);
  expect(await logIn()).toBe("agent");
}

describe("an agent with ten keys and a certificate, through a jump host", () => {
  const others = Array.from({ length: 9 }, (_, i) => `other${i}`);
  beforeEach(async () => {
    for (const name of ["ca", ...others]) machine.key(name);
    const key = machine.key("ada", "open sesame");
    certify(key);
    const [gate, node] = [await machine.serve("ca"), await machine.serve("ca")];
    machine.configure(
      `${at("gate", gate)}${at("node", node)}ProxyJump gate\nHost *\nIdentityFile ${key}\nIdentitiesOnly yes`,
    );
  });

  it("passes if the certificate comes early", async () => {
    machine.shell(`eval "$(ssh-agent)" && ssh-add ada ${others.join(" ")}`);
    expect(await logIn()).toBe("agent");
    for (const log of ["sshd-0.log", "sshd-1.log"])
      expect(machine.read(log)).toMatch(/Accepted .*CERT/);
  });

  it("needs an agent of its own if the certificate comes last", async () => {
    machine.shell(`eval "$(ssh-agent)" && ssh-add ${others.join(" ")} ada`);
    await expectAdviceToWork(/Too many authentication failures.*\n {2}fix: the agent has too many/);
  });
});

describe("a certificate", () => {
  let port: number;
  beforeEach(async () => {
    machine.key("ca");
    certify(machine.key("ada"));
    port = await machine.serve("ca");
    machine.configure(`${at("node", port)}IdentityFile %d/none\nIdentityFile \${HOME}/ada`);
  });
  const refusal =
    /refused with ~\/ada \(.*Permission denied \(publickey\).*\n.*certificate only from/;

  it("beside the key does not count", () => expectAdviceToWork(refusal));

  it("in CertificateFile does not count", async () => {
    machine.shell("mv ada-cert.pub signed");
    machine.configure(
      `${at("node", port)}IdentityFile \${HOME}/ada\nCertificateFile \${HOME}/signed`,
    );
    await expectAdviceToWork(refusal);
  });

  it("in the agent does not count for a chosen key file", async () => {
    machine.shell('eval "$(ssh-agent)" && ssh-add ada');
    machine.configure(at("node", port));
    await expectAdviceToWork(refusal, { "ssh.privateKeyFile": "~/ada" });
  });

  it("does not let a stack's commands in where Pulumi is refused", async () => {
    machine.shell('eval "$(ssh-agent)" && ssh-add ada');
    const hostKey = machine.read("host_key.pub").trim();
    const logins = new Map([["w1", { host: "127.0.0.1", port, user: "root", hostKey }]]);
    const exitCodeWith = async (ssh: object) => {
      const access = new StackAccess(
        { logins, spec: { ssh } } as unknown as AccessSettings,
        undefined,
      );
      return (await runSsh([...access.arguments("w1"), "true"], "")).code;
    };
    expect(await exitCodeWith({ privateKeyFile: "~/ada" })).toBe(255);
    expect(await exitCodeWith({ agent: true })).toBe(0);
  });
});

it.each([
  ["no other agent", "unset SSH_AUTH_SOCK", {}],
  ["no other agent, and --ssh-agent", "unset SSH_AUTH_SOCK", { "ssh.agent": true }],
  ["an empty agent", 'eval "$(ssh-agent)"', {}],
  ["an agent that has ended", "SSH_AUTH_SOCK=$HOME/ended", {}],
])("the agent of IdentityAgent is named with %s", async (_, shellSetup, settings) => {
  machine.key("ada");
  machine.shell(
    'eval "$(ssh-agent -a "$HOME/vault.sock")" && ssh-add ada && mv vault.sock "my vault"',
  );
  machine.configure(`${at("node", await machine.serve("ada"))}IdentityAgent "\${HOME}/my vault"`);
  machine.shell(shellSetup);
  await expectAdviceToWork(/export SSH_AUTH_SOCK='.*\/my vault'/, settings);
});

it("a jump host's own key is found in the configuration that a ProxyCommand names", async () => {
  const [gateKey, nodeKey] = [machine.key("for#gate"), machine.key("ada")];
  machine.configure(at("gate", await machine.serve("for#gate")), "work");
  const proxy = `ProxyCommand ssh -F $HOME/work -i ${gateKey} -W %h:%p %r@gate`;
  machine.configure(`${at("node", await machine.serve("ada"))}IdentityFile ${nodeKey}\n${proxy}`);
  await expectAdviceToWork(/the servers have different keys/);
});

it("a jump host behind another is refused before any login", async () => {
  machine.configure(
    `${at("node", await machine.serve("ada"))}ProxyJump gate\nHost gate\nProxyJump outer`,
  );
  await expect(logIn()).rejects.toThrow(/^root@gate: .* can only follow one/);
});

describe("a key file", () => {
  beforeEach(async () => {
    machine.key("ada");
    machine.configure(at("node", await machine.serve("ada")));
  });

  it.each(
    [
      ["with Windows' line endings", "sed -i 's/$/\\r/' ada"],
      ["without its last line break", "truncate -s -1 ada"],
      ["that everybody can read", "chmod 777 ada"],
      ["beside another key's public half", "mv ada new && cp host_key.pub new.pub", "~/new"],
    ].map(([name, change, file = "~/ada"]) => [name!, change!, file]),
  )("%s passes", async (_, change, file) => {
    machine.shell(change);
    expect(await logIn({ "ssh.privateKeyFile": file })).toBe(file);
  });

  it("does not pass beside an agent that has ended, at which Pulumi would fail", async () => {
    machine.shell("SSH_AUTH_SOCK=$HOME/ended");
    await expect(logIn({ "ssh.privateKeyFile": "~/ada" })).rejects.toThrow(/unset SSH_AUTH_SOCK/);
  });
});
