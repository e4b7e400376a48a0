import { stateCopyWarning } from "../../../components/state/exportedState";

const encryptedBy = (type: string): string =>
  JSON.stringify({ version: 3, deployment: { secrets_providers: { type, state: {} } } });

it("a copy of the state that only its stack in Pulumi Cloud can decrypt gets a warning", () => {
  expect(stateCopyWarning(encryptedBy("service"))).toMatch(
    /cannot be imported.*\n {2}fix: run `pulumi stack change-secrets-provider passphrase`/,
  );
});

it.each(["passphrase", "cloud"])("one with the secrets provider %s gets none", (type) => {
  expect(stateCopyWarning(encryptedBy(type))).toBeUndefined();
});
