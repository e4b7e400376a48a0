import { expectTakenBack } from "../support/faults/badSettings";
import { kubernetes } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const pair = suite("pair");

beforeAll(() => pair.ensureCluster());

it("a setting with which the kubelet exits stops the run at the first node, which works again", () =>
  expectTakenBack(
    pair,
    kubernetes({ kubelet: { systemReserved: { memory: "1000Gi" } } }),
    /kubelet does not stay up: .*[Aa]llocatable/,
  ));
