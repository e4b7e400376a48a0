import { testWayFromFirstFormat } from "../support/adoption/firstFormat";
import { suite } from "../support/suite/suites";

// Three etcd members, and two load balancers with a virtual IP.
testWayFromFirstFormat(suite("specialExternal"), ({ config }) => {
  config["kubeadm-ha:controlPlanes"].splice(1);
  config["kubeadm-ha:workers"].splice(1);
});
