import { requireNodeVersion } from "../../config/common/nodeVersion";
import { engines } from "../../package.json";

const oldest = Number(engines.node.replace(">=", ""));

it("accepts the oldest Node.js that package.json names, and later ones", () => {
  expect(() => requireNodeVersion(`${oldest}.0.0`)).not.toThrow();
  expect(() => requireNodeVersion("100.0.0")).not.toThrow();
});

it("refuses an older Node.js, and says what to do", () => {
  expect(() => requireNodeVersion(`${oldest - 1}.9.0`)).toThrow(
    `kubeadm-ha needs Node.js ${oldest} or later, but this is Node.js ${oldest - 1}.9.0; nothing was changed\n  fix: update Node.js`,
  );
});
