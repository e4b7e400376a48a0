import type { Describer } from "../description";

/** Describes an external etcd. A stacked one is part of the control planes. */
export const describeEtcd: Describer = () => Promise.resolve({ settings: {}, findings: [] });
