import { createHash } from "node:crypto";

import { assignments } from "../../../components/text/assignments";
import { uploadRunner } from "../../../components/programs/bundle";
import { Sandbox } from "../../support/sandbox";

const name = ".kubeadm-ha-01234567.sh";
const upload = `/home/admin/${name}`;
const kept = "/.usr-local/lib/kubeadm-ha/prepare.sh";
const program = (end = "true") =>
  `mkdir -p /usr/local/lib/kubeadm-ha\necho "ran on $HOST_NAME, input: $(cat)"\n${end}\n`;

let host: Sandbox;
beforeEach(() => (host = new Sandbox()));
afterEach(() => host.remove());

function prepare(wanted = program()) {
  const parameters = assignments({
    HOST_NAME: "w1",
    PROGRAM_FILE: name,
    PROGRAM_DIGEST: createHash("sha256").update(wanted).digest("hex"),
    PROGRAM_UPLOAD: "cluster-w1-upload",
  });
  const login = "mkdir -p /home/admin; cd /home/admin; exec bash -s";
  return host.run(["bash", "-c", login], parameters + uploadRunner());
}

it("runs the upload with its parameters, and later the copy that it has kept", () => {
  host.write(upload, program());
  expect(prepare()).toEqual({ code: 0, stdout: "ran on w1, input: \n", stderr: "" });
  expect([host.read(upload), host.read(kept)]).toEqual([undefined, program()]);
  expect(prepare()).toMatchObject({ code: 0, stdout: "ran on w1, input: \n" });
});

it("prefers a new upload to the copy of an older one", () => {
  host.write(kept, program("echo old"));
  host.write(upload, program());
  expect(prepare().stdout).not.toContain("old");
  expect(host.read(kept)).toBe(program());
});

it("leaves the upload for the next run if the preparation fails", () => {
  host.write(upload, program("false"));
  expect(prepare(program("false")).code).toBe(1);
  expect([host.read(upload), host.read(kept)]).toEqual([program("false"), undefined]);
});

it.each([
  ["is missing", undefined],
  ["is cut off", program().slice(0, -6)],
  ["was changed", program("echo changed")],
])("runs nothing, and names the fix, if the upload %s", (_, text) => {
  host.write(kept, program("echo old"));
  if (text !== undefined) host.write(upload, text);
  const { code, stdout, stderr } = prepare();
  expect([code, stdout]).toEqual([1, ""]);
  expect(stderr).toMatch(/^w1: prepare: .*missing or damaged; nothing was changed/);
  expect(stderr).toContain("pulumi up --replace '**CopyToRemote::cluster-w1-upload'");
});
