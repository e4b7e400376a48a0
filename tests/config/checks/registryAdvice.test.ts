import { warningsOf } from "../../../config/checks/warnings";
import { objectionText } from "../../../config/common/failure";
import { resolveSettings } from "../../../config/settings/stackSettings";
import { stackFileOf } from "../../../config/sources/stackFile";
import { agent, stackFile } from "../../support/stackFile";

function warnings(registries: readonly object[], passwords: object = {}): string[] {
  const values = { ...stackFile({}, agent), registries, registryPasswords: passwords };
  const file = stackFileOf(
    { fileName: "Pulumi.prod.yaml", defaultName: "prod", encryptedKeys: ["registryPasswords"] },
    Object.fromEntries(Object.entries(values).map(([key, one]) => [key, JSON.stringify(one)])),
  );
  return warningsOf(file, resolveSettings(file, { checksLocalFiles: false }).spec).map(
    objectionText,
  );
}

const mirrors = ["https://mirror.example.com"];

describe("another name of Docker Hub", () => {
  it.each(["registry-1.docker.io", "index.docker.io", "registry.hub.docker.com", "docker.io:443"])(
    "%s is accepted with a warning",
    (host) => {
      expect(warnings([{ host, mirrors }])).toEqual([
        expect.stringMatching(
          /belong to docker\.io\..*\n {2}fix: set registries\[0\]\.host to docker\.io$/,
        ),
      ]);
    },
  );

  it("has a fix that also moves the password, and makes no second entry for docker.io", () => {
    const entries = [{ host: "docker.io" }, { host: "index.docker.io", username: "me" }];
    expect(warnings(entries, { "index.docker.io": "x" })).toEqual([
      expect.stringMatching(
        /fix: merge .* set-secret registryPasswords docker\.io`.* rm .*"index\.docker\.io"/,
      ),
    ]);
  });

  it("is right for the login of a mirror", () => {
    const host = "registry-1.docker.io";
    const entries = [
      { host, username: "me" },
      { host: "a.example", mirrors: [`https://${host}/me`] },
    ];
    expect(warnings(entries, { [host]: "x" })).toEqual([]);
  });
});

describe.each([
  ["123456789012.dkr.ecr.eu-west-1.amazonaws.com", "AWS", "12 hours"],
  ["123456789012.dkr.ecr-fips.us-east-1.amazonaws.com", "AWS", "12 hours"],
  ["123456789012.dkr.ecr.cn-north-1.amazonaws.com.cn", "AWS", "12 hours"],
  ["123456789012.dkr-ecr.eu-west-1.on.aws", "AWS", "12 hours"],
  ["public.ecr.aws", "AWS", "12 hours"],
  ["europe-docker.pkg.dev", "oauth2accesstoken", "one hour"],
  ["shop.azurecr.io", "00000000-0000-0000-0000-000000000000", "three hours"],
])("the password for %s", (host, username, time) => {
  const advice = new RegExp(`expires after ${time}[^]*credential provider`);

  it("is accepted with a warning", () => {
    expect(warnings([{ host, username }], { [host]: "x" })).toEqual([
      expect.stringMatching(advice),
    ]);
  });

  it("is not asked for without that warning", () => {
    expect(() => warnings([{ host, username }])).toThrow(advice);
  });
});

it.each([
  { host: "docker.io", username: "me", mirrors },
  { host: "europe-docker.pkg.dev", username: "_json_key" },
  { host: "ecr.example.com", username: "AWS" },
  { host: "public.ecr.aws", mirrors },
])("does not warn of %j", (entry) => {
  expect(warnings([entry], "username" in entry ? { [entry.host]: "x" } : {})).toEqual([]);
});
