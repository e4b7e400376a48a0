import { kubeadmApi } from "../../../config/constants/versions";

it.each([
  ["1.30.14", "v1beta3"],
  ["1.31.0", "v1beta4"],
  ["1.37.2", "v1beta4"],
])("kubeadm %s gets a configuration in %s", (version, api) => {
  expect(kubeadmApi(version)).toBe(api);
});
