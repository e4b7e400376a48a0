import { etcdImageOf } from "../../../config/facts/kubeadmImages";

it.each([
  [{}, "registry.k8s.io/etcd:3.5.35-0"],
  [{ imageRepository: "quay.io/coreos", imageTag: "v3.6.8" }, "quay.io/coreos/etcd:v3.5.35"],
])("another release of etcd has a tag that the repository of %j has", (local, image) => {
  expect(etcdImageOf("3.5.35", "1.34.3", { etcd: { local } })).toBe(image);
});
