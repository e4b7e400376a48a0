import type { ConversionSteps } from "./conversionSteps";
import type { EndpointSteps } from "./endpointSteps";
import type { EtcdSteps } from "./etcdSteps";
import type { HostSteps } from "./hostSteps";
import type { InspectionSteps } from "./inspectionSteps";
import type { KeySteps } from "./keySteps";
import type { KubernetesSteps } from "./kubernetesSteps";
import type { LoadBalancerSteps } from "./loadBalancerSteps";
import type { OperationSteps } from "./operationSteps";
import type { TurnSteps } from "./turnSteps";

/**
 * The parameters of every step: the `: "${NAME:?}"` contract of `components/scripts/steps/<step>.sh` in TypeScript. A test
 * holds the two together.
 */
export interface StepParameters
  extends
    HostSteps,
    LoadBalancerSteps,
    EndpointSteps,
    EtcdSteps,
    KubernetesSteps,
    KeySteps,
    TurnSteps,
    OperationSteps,
    ConversionSteps,
    InspectionSteps {}

/** The name of a step: a file in components/scripts/steps; `claim` is in `launch`. */
export type Step = keyof StepParameters;

/** Steps that prepare a host for its role. */
export type PrepareStep = "prepare-load-balancer" | "prepare-etcd" | "prepare-node";

/** Steps for `registries`, which bring their own program. */
export type RegistryStep = "check-registries" | "configure-registries";

/** Steps that only read, and bring their own program. */
export type InspectionStep = keyof InspectionSteps;

/** Steps of `kubeadm-ha convert`, which bring their own program. */
export type ConversionStep = keyof ConversionSteps;

/** Steps that install keys and certificates. */
export type CertificatesStep =
  "certificates-control-plane" | "certificates-worker" | "certificates-etcd";
