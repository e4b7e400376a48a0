import { testWayFromFirstFormat } from "../support/adoption/firstFormat";
import { suite } from "../support/suite/suites";

testWayFromFirstFormat(suite("pair"), ({ config }) => {
  config["kubeadm-ha:controlPlanes"].splice(1);
  config["kubeadm-ha:workers"].splice(1);
});
