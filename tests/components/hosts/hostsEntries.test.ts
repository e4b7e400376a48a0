import { hostsEntries } from "../../../components/render/hosts/preparation";
import { testGoldens } from "../../support/golden";

testGoldens("hostsEntries", {
  hosts: () =>
    hostsEntries([
      { address: "192.168.1.11", name: "api.example.com" },
      { address: "192.168.1.21", name: "cp1" },
    ]),
});

it("is empty without entries", () => {
  expect(hostsEntries([])).toBe("");
});
