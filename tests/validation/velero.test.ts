// The example for backups of volumes, with the real Helm and promtool.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { loadYamlDocuments } from "../../config/common/yaml";
import { Charts } from "../support/charts";
import { root } from "../support/stackFiles";

const charts = new Charts();
const example = join(root, "examples/velero");

describe("the chart", () => {
  const values = { bucket: "b", accessKeyId: "id", secretAccessKey: "key", password: 'a "b": c' };
  function render(more: object = {}): any[] {
    const args = ["template", "velero", join(example, "chart"), "--values", "-"];
    return loadYamlDocuments(charts.helm(args, JSON.stringify({ ...values, ...more })));
  }

  it.each(Object.keys(values))("needs the value %s", (name) => {
    expect(() => render({ [name]: "" })).toThrow(`set ${name}`);
  });

  it("has the secrets only in Secrets, and an address only for another store than Amazon's", () => {
    const objects = render({ secretAccessKey: "sesame", url: "http://store:7070" });
    const config = (all: any[]) =>
      all.find(({ kind }) => kind === "BackupStorageLocation").spec.config;
    expect(JSON.stringify(objects.filter(({ kind }) => kind !== "Secret"))).not.toContain("sesame");
    expect(objects.map(({ stringData }) => stringData)).toContainEqual({
      "repository-password": values.password,
    });
    expect([config(objects).s3Url, config(render())]).toEqual([
      "http://store:7070",
      { region: "us-east-1" },
    ]);
  });

  it("lets only a pod on a control plane have cluster-admin, and the agent read no Secrets of others", () => {
    const objects = render();
    const ofKind = (kind: string): any[] => objects.filter((object) => object.kind === kind);
    const rolesOf = (account: string): string[] =>
      ofKind("ClusterRoleBinding").flatMap(({ subjects, roleRef }) =>
        subjects.some(({ name }: any) => name === account) ? roleRef.name : [],
      );
    const pods = [...ofKind("DaemonSet"), ...ofKind("Deployment")].map(({ metadata, spec }) => [
      metadata.name,
      [
        ...rolesOf(spec.template.spec.serviceAccountName),
        ...Object.keys(spec.template.spec.nodeSelector ?? {}),
      ],
    ]);
    expect(Object.fromEntries(pods)).toEqual({
      "node-agent": ["velero-node-agent"],
      velero: ["velero-node-agent"],
      "velero-server": ["cluster-admin", "node-role.kubernetes.io/control-plane"],
    });
    for (const { apiGroups, resources, verbs } of ofKind("ClusterRole").flatMap(
      ({ rules }) => rules,
    )) {
      expect(verbs).toEqual(["get", "list", "watch"]);
      if (apiGroups.join() !== "velero.io") expect(resources.join()).not.toMatch(/secrets|\*|\//);
    }
  });
});

describe("the alerts", () => {
  // A value every five minutes. The last of them is at 30 hours.
  const daily = (metric: string): string => `velero_backup_${metric}{schedule="daily"}`;
  const [status, success, warnings] = [
    daily("last_status"),
    daily("last_successful_timestamp"),
    daily("warning_total"),
  ];
  const claim = 'namespace="shop",persistentvolumeclaim="data"';
  const user = `kube_pod_spec_volumes_persistentvolumeclaims_info{${claim},pod="db-0"}`;
  const ready = 'kube_pod_status_ready{namespace="shop",pod="db-0",condition="true"}';
  const healthy = {
    ...{ [status]: "1x360", [success]: "0x287 86400x72", [warnings]: "0x360" },
    ...{ [user]: "1x360", [ready]: "1x360" },
    [`kube_persistentvolumeclaim_status_phase{${claim},phase="Bound"}`]: "1x360",
  };

  it.each<[string, Record<string, string>, string[]]>([
    ["daily backups", {}, []],
    ["a failed backup", { [status]: "1x287 0x72" }, ["VolumeBackupFailed"]],
    ["no backup for 30 hours", { [success]: "0x360" }, ["VolumeBackupLate"]],
    ["no backup for 25 hours", { [success]: "0x59 18000x300" }, []],
    ["a Velero that is gone", { [success]: "0x100" }, ["VolumeBackupLate"]],
    ["a restart of Velero", { [success]: "0x287 86400x60 _x6 86400x5" }, []],
    ["a warning", { [warnings]: "0x287 1x72" }, ["VolumeBackupSkipped"]],
    ["a warning of the day before", { [warnings]: "0x10 1x349" }, []],
    ["a pod that is not Ready", { [ready]: "1x300 0x59" }, ["VolumeBackupSkipped"]],
    ["a short pause of a pod", { [ready]: "1x355 0x4" }, []],
    ["a claim without a pod", { [user]: "1x300" }, ["VolumeBackupSkipped"]],
  ])("with %s", (_, changes, names) => {
    const test = {
      interval: "5m",
      input_series: Object.entries({ ...healthy, ...changes }).map(([series, values]) => ({
        series,
        values,
      })),
      promql_expr_test: [
        {
          expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: "30h",
          exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
        },
      ],
    };
    const file = join(charts.folder, "test.yml");
    const rules = { rule_files: [join(example, "alerts.yaml")], evaluation_interval: "5m" };
    writeFileSync(file, JSON.stringify({ ...rules, tests: [test] }));
    expect(execFileSync("promtool", ["test", "rules", file], { encoding: "utf8" })).toContain(
      "SUCCESS",
    );
  });
});
