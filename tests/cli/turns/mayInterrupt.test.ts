import { withMayInterrupt } from "../../../cli/shared/turns/preview";

it("quotes the applications only if a shell would act on their names", () => {
  expect(withMayInterrupt(["shop/db", "shop/a%20b"])).toBe(
    "add --may-interrupt shop/db,shop/a%20b",
  );
  expect(withMayInterrupt(["shop/*(a)"])).toBe("add --may-interrupt 'shop/*(a)'");
});
