import { backupsIn, backupTable } from "../../../cli/commands/backup/backupList";

const printed = [
  "cp1 20270301T100000Z-cp1-r47755.db 9857024\n",
  "cp2 20270301T120000Z-cp2-r48210.db 9857024\nrepository 20270301T120000Z-cp2-r48210.db 9857024\nrepository 20270301T113000Z-prod-state.json 1048576\n",
  "",
];

it("shows each backup once, the newest first, with its age and where it is", () => {
  expect(backupTable(backupsIn(printed), new Date("2027-03-01T13:35:00Z"))).toBe(
    `NAME                              AGE     REVISION  SIZE     WHERE
20270301T120000Z-cp2-r48210.db    95 min  48210     9.4 MiB  cp2, repository
20270301T113000Z-prod-state.json  2 h     -         1.0 MiB  repository
20270301T100000Z-cp1-r47755.db    4 h     47755     9.4 MiB  cp1
`,
  );
});
