// The warnings and refusals for charts that depend on the cluster or generate values, with the real Helm.
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, copyFileSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { createSync } from "tar";

import { Helm } from "../../config/charts/helm";
import { renderCharts } from "../../config/charts/renderCharts";
import { objectionText } from "../../config/common/failure";
import { Charts } from "../support/charts";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.setTimeout(120_000);
const charts = new Charts();
afterEach(() => jest.restoreAllMocks());

type Files = Readonly<Record<string, string>>;

function cautionsOf(chart: object): string {
  const spec = specOf(stackFile({}, { addons: [{ name: "shop", namespace: "shop", chart }] }));
  const access = { fileName: "the file", passwords: {}, secrets: { a: "sesame" } };
  return renderCharts(spec, access).addons.get("shop")!.cautions.map(objectionText).join("\n");
}

const object = (kind: string, name: string, data = "{}"): string =>
  `---\napiVersion: v1\nkind: ${kind}\nmetadata:\n  name: ${name}\ndata: ${data}\n`;
const map = (name: string, value = "a"): string => object("ConfigMap", name, `{ a: "${value}" }`);
const secret = (name: string, value: string): string =>
  object("Secret", name, `\n  password: {{ ${value} | b64enc | quote }}`);
const cautions = (files: Files, values: object = {}): string =>
  cautionsOf({ ...charts.packFiles({ "templates/plain.yaml": map("plain"), ...files }), values });
const subchart = (name: string): string => `{ apiVersion: v2, name: ${name}, version: 1.0.0 }`;
const withAlias =
  "{ apiVersion: v2, name: test, version: 1.0.0, dependencies: [{ name: db, version: 1.0.0, alias: cache }] }";
const login = '(lookup "v1" "Secret" "shop" "login")';

function countRenderings(): () => number {
  const run = jest.spyOn(Helm.prototype, "run");
  return () => run.mock.calls.filter(([[command]]) => command === "template").length;
}

describe("lookup", () => {
  it("names each object that a helper without the chart's context gives a password", () => {
    const text = cautions(
      {
        "templates/_helpers.tpl": `{{- define "password" -}}
          {{ lookup "v1" "Secret" .namespace (printf "%s" .name) | dig "data" "password" "" }}
        {{- end }}`,
        "templates/core.yaml": map(
          "core",
          '{{ template "password" (dict "namespace" "shop" "name" .Values.existing) }}',
        ),
        "templates/jobs.yaml": secret(
          "jobs",
          'include "password" (dict "namespace" "b" "name" "c")',
        ),
      },
      { existing: "login" },
    );
    expect(text).toContain(
      "templates/core.yaml looks for the Secret shop/login, so Helm could change the ConfigMap core.",
    );
    expect(text).toContain("looks for the Secret b/c, so Helm could change the Secret jobs.");
    expect(text).toMatch(/^The chart of the add-on shop reads the cluster .*\n {2}fix: .*$/);
    expect(text).not.toMatch(/plain|Not all/);
  });

  it("warns of an egress policy until its values have the address", () => {
    const to =
      '{{ if .Values.cidr }}{{ .Values.cidr }}{{ else }}{{ with lookup "v1" "Endpoints" "default" "kubernetes" }}{{ (first .subsets).ip }}{{ end }}{{ end }}';
    const files = { "templates/policy.yaml": object("NetworkPolicy", "egress", `{ to: "${to}" }`) };
    expect(cautions(files)).toContain(
      "the Endpoints default/kubernetes, so Helm could change the NetworkPolicy egress.",
    );
    expect(cautions(files, { cidr: "10.0.0.1/32" })).toBe("");
  });

  it("names the kind of an object that only a lookup brings about", () => {
    const text = `{{ if (lookup "v1" "Node" "" "").items }}\n${object("Service", "a")}{{ end }}`;
    expect(cautions({ "templates/a.yaml": text })).toContain(
      "templates/a.yaml looks for each Node, so Helm could add its Service.",
    );
  });

  it("warns of the chart's own Secret only if its contents would win over the values", () => {
    const own =
      '{{ $own := (lookup "v1" "Secret" .Release.Namespace "own").data | default dict }}\n';
    const using = (value: string): string =>
      cautions({ "templates/a.yaml": own + secret("own", value) }, { password: "{{secret.a}}" });
    const text = using("$own.password | default .Values.password");
    expect(text).toContain("Helm would change the Secret own (templates/a.yaml, data.password).");
    expect(text).not.toMatch(/sesame|c2VzYW1l/);
    expect(using(".Values.password | default $own.password")).toBe("");
    expect(using(`print .Values.password ${login}`)).toContain("the Secret shop/login");
  });

  it("is found in values that go through `tpl`, and in a branch for upgrades", () => {
    const files = { "templates/a.yaml": map("a", "{{ tpl .Values.text . }}") };
    const found = "shop/login, so Helm could change the ConfigMap a.";
    expect(cautions(files, { text: `{{ ${login}.data }}` })).toContain(found);
    const defaults = JSON.stringify({ text: `{{ ${login}.data }}` });
    expect(cautions({ ...files, "values.yaml": defaults })).toContain(found);
    const text = map("a", `{{ if .Release.IsUpgrade }}{{ ${login}.data }}{{ end }}`);
    expect(cautions({ "templates/a.yaml": text })).toContain(found);
  });

  it("is found in a packed subchart with an alias", () => {
    const cwd = mkdtempSync(path.join(charts.folder, "packed-"));
    mkdirSync(path.join(cwd, "test/charts"), { recursive: true });
    writeFileSync(path.join(cwd, "test/Chart.yaml"), withAlias);
    const db = {
      "Chart.yaml": subchart("db"),
      "templates/a.yaml": map("a", `{{ ${login}.data }}`),
    };
    copyFileSync(charts.packFiles(db).file, path.join(cwd, "test/charts/db-1.0.0.tgz"));
    const file = path.join(cwd, "test.tgz");
    createSync({ cwd, file, gzip: true }, ["test"]);
    const digest = `sha256:${createHash("sha256").update(readFileSync(file)).digest("hex")}`;
    expect(cautionsOf({ file, digest })).toContain(
      "charts/cache/templates/a.yaml looks for the Secret shop/login, so Helm could change the ConfigMap a.\n",
    );
  });

  it("says that it has not checked all of very many templates", () => {
    const many = Array.from({ length: 13 }, (_, i): [string, string] => [
      `templates/${i}.yaml`,
      map(`a${i}`, `{{ ${login}.data }}`),
    ]);
    expect(cautions(Object.fromEntries(many))).toContain("the search ends after 12 templates");
  });
});

describe("an upgrade", () => {
  it("names the objects that it would add, change and leave out", () => {
    const text = cautions({
      "templates/nodes.yaml": `{{ if .Release.IsUpgrade }}\n${object("StatefulSet", "node")}{{ end }}`,
      "templates/once.yaml": `{{ if .Release.IsInstall }}\n${object("Job", "once")}{{ end }}`,
      "templates/a.yaml": map("settings", "{{ .Release.IsInstall }}"),
    });
    expect(text).toContain("add the StatefulSet node (templates/nodes.yaml)");
    expect(text).toContain("leave out the Job once (templates/once.yaml)");
    expect(text).toContain("change the ConfigMap settings (templates/a.yaml, data.a)");
    expect(text).toMatch(/^[^\n]*\n {2}fix: [^\n]*$/);
  });

  it("names an object with the revision", () => {
    expect(cautions({ "templates/a.yaml": map("a", "{{ $.Release.Revision }}") })).toMatch(
      /Revision` 1\. In an upgrade, Helm would change the ConfigMap a \(/,
    );
  });

  it("says so if it cannot be rendered", () => {
    const text = '{{ if .Release.IsUpgrade }}{{ fail "give the old password" }}{{ end }}';
    expect(cautions({ "templates/a.yaml": text })).toMatch(/cannot be rendered .*old password/);
  });
});

it("words without an effect on objects give no warning", () => {
  const all = `{{ ${login} }} {{ .Release.IsUpgrade }} {{ .Release.Revision }}`;
  const hook = (event: string, value: string): string =>
    map(event, value).replace("\ndata", `\n  annotations: { helm.sh/hook: ${event} }\ndata`);
  const files = {
    "templates/_helpers.tpl": `{{ define "unused" }}${all}{{ end }}`,
    "templates/NOTES.txt": all,
    "templates/a.yaml": `# ${all}\n${map("a", `{{ if .Values.never }}${all}{{ end }}`)}`,
    "templates/hook.yaml": `{{ if .Release.IsUpgrade }}\n${hook("pre-upgrade", "a")}{{ end }}`,
    "templates/tests/a.yaml": hook("test", all),
    "templates/skipped.yaml": hook("pre-delete", all),
  };
  expect(cautions(files)).toBe("");
});

it("words outside of actions cost no rendering", () => {
  const count = countRenderings();
  const text = `# lookup .Release.Revision\n{{/* ${login} */}}\n${map("a", '{{ "a lookup b" }}')}`;
  expect(cautions({ "templates/a.yaml": text })).toBe("");
  expect(count()).toBe(2);
});

describe("a generated value", () => {
  const generated = secret("db", ".Values.password | default (randAlpha 16)");

  it("is refused with its field and its template, also in a subchart, after two renderings", () => {
    const count = countRenderings();
    const files = {
      "Chart.yaml": withAlias,
      "charts/db/Chart.yaml": subchart("db"),
      "charts/db/templates/a.yaml": generated,
    };
    expect(() => cautions(files)).toThrow(
      "every run would change the Secret db (charts/cache/templates/a.yaml, data.password); look in `helm show values`",
    );
    expect(count()).toBe(2);
  });

  it("is accepted once a secret takes its place", () => {
    expect(cautions({ "templates/a.yaml": generated }, { password: "{{secret.a}}" })).toBe("");
  });
});
