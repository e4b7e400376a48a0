import { backup as schema } from "../../../config/schema/backup";
import { backupCalendar, backupSettings } from "../../../components/render/etcd/backup";

it.each([
  [6, 0, "*-*-* 00,06,12,18:00:00"],
  [6, 1, "*-*-* 02,08,14,20:00:00"],
  [6, 2, "*-*-* 04,10,16,22:00:00"],
  // A fourth member does not change the times of the others.
  [6, 3, "*-*-* 00,06,12,18:00:00"],
  [24, 1, "*-*-* 08:00:00"],
  [
    1,
    1,
    `*-*-* ${Array.from({ length: 24 }, (_, i) => String(i).padStart(2, "0")).join(",")}:20:00`,
  ],
])("every %d hours on member %d: %s", (hours, position, calendar) => {
  expect(backupCalendar(hours, position)).toBe(calendar);
});

it("hosts know nothing about backups if they are disabled, and the password only with a repository", () => {
  const password = { RESTIC_PASSWORD: "it's secret" };
  expect(backupSettings(schema.parse({ enabled: false, repository: "/mnt/x" }), password)).toBe("");
  expect(backupSettings(schema.parse({}), password)).not.toContain("secret");
  expect(backupSettings(schema.parse({ repository: "/mnt/x" }), password)).toBe(
    "RESTIC_PASSWORD='it'\\''s secret'\nRESTIC_REPOSITORY='/mnt/x'\nSNAPSHOTS_KEPT='12'\nSNAPSHOTS_MIB='8192'\nREPOSITORY_DAYS='30'\n",
  );
});
