import { stepInput } from "../../../components/programs/stepCommand";
import { stepNames, steps } from "../../../components/steps/steps";

const verify = { HOST_NAME: "cp1", KUBERNETES_VERSION: "1.37.2", ETCD_MEMBERS: "" };
const written = "HOST_NAME='cp1'\nKUBERNETES_VERSION='1.37.2'\nETCD_MEMBERS=''\n";

it("a step gets its values in the order of its definition, whatever the caller's order", () => {
  const reversed = Object.fromEntries(Object.entries(verify).reverse());
  expect(stepInput("verify", reversed)).toBe(written);
});

it.each([undefined, ""])("an optional parameter that is %j changes no input", (value) => {
  expect(stepInput("verify", { ...verify, HELD_KUBELETS: value })).toBe(written);
});

it("a parameter that releases have written when it was empty stays in the input", () => {
  expect(stepInput("fetch-snapshot", { INSPECTED: "" })).toBe("INSPECTED=''\n");
});

it.each(stepNames)("the turns of %s are among its Commands", (step) => {
  const { resources = [step], turns = [] } = steps[step];
  expect(resources).toEqual(expect.arrayContaining(turns));
});
