import * as pulumi from "@pulumi/pulumi";

import { throwPlainly } from "../../../components/engine/plainError";

it("a refusal keeps its words, however many inputs and outputs wait for it", async () => {
  const refusal = new pulumi.RunError("w1 cannot leave\n  fix: keep it");
  const failed = Promise.reject(refusal).catch(throwPlainly);
  for (const name of ["outputs", "kubeconfig"]) {
    await expect(pulumi.runtime.serializeProperties("", { [name]: failed })).rejects.toBe(refusal);
  }
  expect(refusal.message).toBe("w1 cannot leave\n  fix: keep it");
  expect(refusal.stack).toBe(refusal.message);
});

it("any other error keeps its stack", () => {
  const error = new TypeError("a fault of the program");
  const { stack } = error;
  expect(() => throwPlainly(error)).toThrow(error);
  expect(error.stack).toBe(stack);
});
