import { forwardedPortsOf } from "../../config/facts/forwardedPorts";
import { specOf } from "./spec";
import { stackFile } from "./stackFile";

const file: any = stackFile({}, { ingress: {} });
file.loadBalancer.ports = [{ name: "mqtt", port: 1883, nodePort: 31883 }];

/** The two ports of the ingress, and a port of `loadBalancer.ports`. */
export const forwardedPorts = forwardedPortsOf(specOf(file));
