import { Command } from "commander";

import { addUpCommands } from "../commands/up";
import { startLab } from "../up";

jest.mock("../up", () => ({ startLab: jest.fn() }));

test("up without --upstream sends no request of its own", async () => {
  jest.mocked(startLab).mockRejectedValue(new Error("the lab would start"));
  const asked = jest.spyOn(globalThis, "fetch").mockResolvedValue(new Response());
  const program = new Command();
  addUpCommands(program);
  await expect(program.parseAsync(["up"], { from: "user" })).rejects.toThrow("the lab would start");
  expect(asked).not.toHaveBeenCalled();
});
