import { kubernetesRepository, mirrorSource } from "../../../components/render/hosts/apt";
import { testGoldens } from "../../support/golden";

const flat = { url: "http://198.18.255.2/apt", suite: "./", components: [], keyFile: "apt.asc" };
const debian = {
  ...flat,
  url: "https://mirror.example.com/k8s",
  suite: "stable",
  components: ["main", "extra"],
};

testGoldens("apt", {
  "mirror-flat.list": () => mirrorSource(flat),
  "mirror-suite.list": () => mirrorSource(debian),
});

it("uses the Kubernetes repository of the minor version if there is no mirror", () => {
  expect(mirrorSource(undefined)).toBe("");
  expect(kubernetesRepository("1.36.4")).toBe("https://pkgs.k8s.io/core:/stable:/v1.36/deb/");
});
