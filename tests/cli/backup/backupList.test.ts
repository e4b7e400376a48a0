import { backupsIn, backupsJson, backupTable } from "../../../cli/shared/backup/backupList";

const printed = [
  "cp1 20270301T100000Z-cp1-r47755.db 9857024\n",
  "cp2 20270301T120000Z-cp2-r48210.db 9857024\nrepository 20270301T120000Z-cp2-r48210.db 9857024\nrepository 20270301T113000Z-prod-state.json 1048576\n",
  "",
];

const now = new Date("2027-03-01T13:35:00Z");

it("shows each backup once, the newest first, with its age and where it is", () => {
  expect(backupTable(backupsIn(printed, now), now)).toBe(
    `NAME                              AGE     REVISION  SIZE     WHERE
20270301T120000Z-cp2-r48210.db    95 min  48210     9.4 MiB  cp2, repository
20270301T113000Z-prod-state.json  2 h     -         1.0 MiB  repository
20270301T100000Z-cp1-r47755.db    4 h     47755     9.4 MiB  cp1
`,
  );
});

it("puts a snapshot with a wrong date where its revision belongs, and shows no negative age", () => {
  const wrong = [
    "cp3 20290101T000000Z-cp3-r48210.db 1\ncp3 20200101T000000Z-cp3-r48300.db 1\n",
    "repository 20290101T000000Z-prod-state.json 1\n",
  ];
  const backups = backupsIn([...printed, ...wrong], now);
  expect(backups.map(({ name }) => name)).toEqual([
    "20200101T000000Z-cp3-r48300.db",
    "20270301T113000Z-prod-state.json",
    "20270301T120000Z-cp2-r48210.db",
    "20290101T000000Z-cp3-r48210.db",
    "20290101T000000Z-prod-state.json",
    "20270301T100000Z-cp1-r47755.db",
  ]);
  expect(backupTable(backups, now)).toMatch(/cp3-r48210\.db +in the future +48210/);
});

it("lists the backups as JSON", () => {
  const name = "20270301T120000Z-r42.db";
  const backup = { name, bytes: 9, places: ["cp1"] };
  expect(JSON.parse(backupsJson([backup], ["cp2"]))).toEqual({
    version: 1,
    backups: [{ ...backup, time: "2027-03-01T12:00:00Z", revision: 42, beforeUpgrade: null }],
    failedHosts: ["cp2"],
  });
});
