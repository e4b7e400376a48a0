import { HostToTearDown } from "../../support/hostToTearDown";
import { succeeded } from "../../support/sandbox";

let host: HostToTearDown;
beforeEach(() => {
  host = new HostToTearDown();
  host.makeControlPlane();
  host.write("/var/lib/kubeadm-ha/claim", "");
});
afterEach(() => host.remove());

const isClaimed = (): boolean => host.has("/var/lib/kubeadm-ha/claim");
const isClean = (): boolean => !host.has("/var/lib/etcd/member/wal/0");

/** What Pulumi runs on the host when it replaces these resources. It deletes old ones at the end of a run. */
const replace = {
  claim: (): void => {
    expect(host.claim("release", "c1")).toEqual(succeeded);
    expect(host.claim("claim", "c1")).toEqual(succeeded);
  },
  teardown: (): void => {
    expect(host.teardown()).toEqual(succeeded);
  },
};

describe("a host that stays in the stack is not cleaned", () => {
  it("when its teardown is replaced", () => {
    replace.teardown();
    expect(isClean()).toBe(false);
    expect(host.calls()).toEqual([]);
  });

  it("when all its resources are replaced, also twice after an interruption", () => {
    replace.claim();
    replace.claim();
    replace.teardown();
    replace.teardown();
    expect(isClean()).toBe(false);
    expect(isClaimed()).toBe(true);
  });

  it("when its connection changes, which updates the claim", () => {
    expect(host.claim("claim", "c1")).toEqual(succeeded);
    replace.teardown();
    expect(isClean()).toBe(false);
  });
});

describe("a host that leaves the stack is cleaned", () => {
  it("after any replacement", () => {
    replace.claim();
    replace.teardown();
    host.claim("release", "c1");
    expect(host.teardown()).toEqual(succeeded);
    expect(isClean()).toBe(true);
    expect(host.has("/var/lib/kubeadm-ha")).toBe(false);
  });

  it("also without a claim, if it was never prepared", () => {
    host.delete("/var/lib/kubeadm-ha");
    for (const word of ["claim", "release"] as const) {
      expect(host.claim(word, "c1")).toEqual(succeeded);
      expect(isClaimed()).toBe(false);
    }
  });
});

it("does not release another stack's claim", () => {
  expect(host.claim("release", "c2")).toEqual(succeeded);
  expect(isClaimed()).toBe(true);
});
