import { hostJobs, scrapeJobs } from "../../../cli/commands/monitoring/jobs";
import { specOf } from "../../support/spec";
import { stackFile, type Shape } from "../../support/stackFile";

const external = { balancers: 2, virtualIp: true, etcd: 3 } as const;
/** The targets of a job, with their hosts. */
function targets(name: string, shape: Partial<Shape> = external, more = {}): readonly string[] {
  const spec = specOf(stackFile(shape, { monitoring: { scrapers: ["192.168.1.40"] }, ...more }));
  const job = scrapeJobs({ ...spec, name: "prod" }).find(
    ({ job_name }) => job_name === `prod/${name}`,
  );
  return (job?.static_configs ?? []).map(({ targets: [target], labels }) =>
    [labels.host, target].join(" "),
  );
}

it("Prometheus reads the API at its endpoint, and every component on its hosts", () => {
  expect(targets("kubernetes-endpoint")).toEqual(["endpoint 192.168.1.9:6443"]);
  expect(targets("apiserver")[0]).toBe("cp1 192.168.1.21:6443");
  expect(targets("kube-etcd")[0]).toBe("etcd1 192.168.1.31:2381");
  expect(targets("kube-etcd", {})[0]).toBe("cp1 192.168.1.21:2381");
  expect(targets("haproxy")[1]).toBe("lb2 192.168.1.12:8405");
  expect(targets("haproxy", { kind: "nginx" })).toEqual([]);
  expect(targets("kubeadm-ha-host")).toHaveLength(2 + 3 + 3 + 2);
});

it("kubelets before 1.34 are left out, because they refuse the client certificate", () => {
  const version = (one: string) => ({ kubernetes: { version: one } });
  expect(targets("kubelet", {}, version("1.34.0"))).toHaveLength(5);
  expect(targets("kubelet", {}, version("1.33.9"))).toEqual([]);
});

it("kube-prometheus-stack gets no job that needs a certificate", () => {
  const spec = { ...specOf(stackFile(external)), name: "prod" };
  const names = hostJobs(spec).map(({ job_name }) => job_name);
  expect(names).toEqual(["prod/haproxy", "prod/kubeadm-ha-host"]);
});
