import { FakeEtcd } from "../../support/fakeEtcd";
import { Sandbox, succeeded } from "../../support/sandbox";

let machine: Sandbox;
let etcd: FakeEtcd;
beforeEach(() => {
  machine = new Sandbox();
  etcd = new FakeEtcd(machine);
  for (const i of [1, 2, 3]) etcd.add(`cp${i}`, `192.168.1.2${i}`);
});
afterEach(() => machine.remove());

const asked = "192.168.1.21";
const begin = "HOST_NAME=cp1 STEP=test LOG=/tmp/log; : >$LOG\n";

it("remove_etcd_member retries while etcd does not list its members, as during an election", () => {
  machine.write("/etcd/unlisted", "2\n");
  expect(machine.bash(`${begin}remove_etcd_member ${asked} id-cp3 cp3`)).toEqual(succeeded);
  expect(etcd.voters()).toEqual(["cp1", "cp2"]);
});

it("refuse_majority_loss reports a member that stops answering", () => {
  machine.write("/etcd/unlisted", "1\n");
  const { code, stderr } = machine.bash(`${begin}refuse_majority_loss ${asked} '' id-cp3`);
  expect(code).toBe(1);
  expect(stderr).toContain(
    "cp1: test: the etcd member at 192.168.1.21 stopped answering\n  fix: run `pulumi up` again\n",
  );
});

it("remove_etcd_member waits for a majority, and then reports the numbers", () => {
  etcd.stop("192.168.1.22");
  const { code, stderr } = machine.bash(`${begin}remove_etcd_member ${asked} id-cp3 cp3`);
  expect(code).toBe(1);
  expect(stderr).toBe(
    "cp1: test: etcd has 3 voting members and needs 2; without cp3 only 1 would be healthy\n" +
      "  fix: bring the others back first, then run `pulumi up` again\n",
  );
  expect(etcd.changes()).toEqual([]);
});
