import { ensureHostImages } from "../../../../lab/build/artefacts";
import { switchOn, wipeHost } from "../../../../lab/hosts/fleet";
import {
  existingHost,
  powerOff as cutPower,
  powerOn as givePower,
  stopHost,
} from "../../../../lab/hosts/machine";
import { cut, heal } from "../../../../lab/hosts/network";
import { lines } from "../../../../lab/output";
import { hostNamed, readStack } from "../../../../lab/stack";
import type { Suite } from "../suite/suite";

/** Powers a host off without a shutdown. */
export async function powerOff({ lab }: Suite, name: string): Promise<void> {
  await cutPower(await existingHost(lab, name));
}

/** Starts a host and waits until SSH answers. */
export async function powerOn({ lab }: Suite, name: string): Promise<void> {
  const stack = readStack(lab);
  const found = await existingHost(lab, name);
  await switchOn(stack, hostNamed(stack, name, lab), found, { egress: false });
}

/** Starts a host whose entry has `gone: true`, or was deleted, and does not wait for it. */
export async function powerOnLost({ lab }: Suite, name: string): Promise<void> {
  await givePower(await existingHost(lab, name));
}

/** Shuts down all hosts at the same time, then starts them at the same time. */
export async function reboot(suite: Suite, names: readonly string[]): Promise<void> {
  const hosts = await Promise.all(names.map((name) => existingHost(suite.lab, name)));
  await Promise.all(hosts.map(stopHost));
  await Promise.all(names.map((name) => powerOn(suite, name)));
}

/** Isolates a host from the network: its packets are dropped in both directions. */
export async function isolate(suite: Suite, name: string): Promise<void> {
  await cut(suite.addressOf(name));
}

/** Ends the isolation of a host. */
export async function reconnect(suite: Suite, name: string): Promise<void> {
  await heal(suite.addressOf(name));
}

/** Replaces a host by a new machine with the same name: with an empty disk and new host keys. */
export async function wipe({ lab }: Suite, name: string): Promise<void> {
  const stack = readStack(lab);
  const host = hostNamed(stack, name, lab);
  const images = await ensureHostImages([host], lines());
  await wipeHost(lab, stack, host, { images }, () => undefined);
}
