import { testDrills } from "../support/faults/drills";
import { machines, three, threeMachines } from "../support/suite/threeMachines";

// The committed stack file has one load balancer, which no drill may stop.
beforeAll(() => three.ensureCluster(threeMachines));

describe("kubeadm-ha drill, stacked etcd", () => testDrills(three, machines));
