import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";

import type { Move, MovingVolume } from "../../../cli/commands/volumes/claims";
import { Directories } from "../../../cli/commands/volumes/directories";
import type { StepStream } from "../../../cli/shared/hosts/stackHosts";
import { Failure } from "../../../config/common/failure";

/** A step that runs until a test ends it, or until it is stopped. Then its pipes close, as those of `ssh` do. */
class RunningStep implements StepStream {
  readonly input = new PassThrough();
  readonly output = new PassThrough();
  isStopped = false;
  end: (failure?: Failure) => void = () => undefined;
  readonly failure = new Promise<Failure | undefined>((resolve) => (this.end = resolve));

  stop(): void {
    this.isStopped = true;
    this.output.end();
    this.input.destroy();
    this.end(new Failure("the connection is closed"));
  }
}

let sender: RunningStep;
let receiver: RunningStep;
beforeEach(() => void ([sender, receiver] = [new RunningStep(), new RunningStep()]));

function copy(passed: (bytes: number) => void = () => undefined): Promise<void> {
  const stream = (node: string): StepStream => (node === "w1" ? sender : receiver);
  const move = { from: "w1", to: "w2" } as Move;
  return new Directories({ run: jest.fn(), stream }).copy(move, {} as MovingVolume, passed);
}

it("passes the archive on, and counts its bytes", async () => {
  const passed = jest.fn();
  const copied = copy(passed);
  sender.output.end("archive");
  sender.end();
  expect(await text(receiver.input)).toBe("archive");
  receiver.end();
  await copied;
  expect([passed.mock.calls, receiver.isStopped]).toEqual([[[7]], false]);
});

it("names the sender's failure, and not the broken archive that follows from it", async () => {
  receiver.input.resume().on("finish", () => receiver.end(new Failure("Unexpected EOF")));
  const copied = copy();
  sender.output.end("half an arch");
  await nextTurn();
  sender.end(new Failure("Input/output error"));
  await expect(copied).rejects.toThrow("Input/output error");
});

it("names the receiver's failure, and not its broken pipe, and stops the sender", async () => {
  const copied = copy();
  receiver.input.destroy(new Error("EPIPE"));
  sender.output.write("arch");
  await nextTurn();
  receiver.end(new Failure("No space left on device"));
  await expect(copied).rejects.toThrow("No space left on device");
  expect(sender.isStopped).toBe(true);
});

it("reads no further than the receiver takes", async () => {
  let sent = 0;
  const copied = copy((bytes) => (sent += bytes));
  for (let i = 0; i < 64; i++) {
    sender.output.write(Buffer.alloc(2 ** 16));
    await nextTurn();
  }
  expect(sent).toBeLessThan(2 ** 20);
  receiver.end(new Failure("no answer"));
  await expect(copied).rejects.toThrow("no answer");
});
