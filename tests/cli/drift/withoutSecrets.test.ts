import { withoutSecrets } from "../../../cli/shared/drift/hostAnswer";

it.each([
  "+  stats auth admin:hunter2",
  "+  user admin insecure-password hunter2",
  "+    auth_pass hunter2",
  '+password = "hunter2"',
  '+  "auth" = "hunter2"',
  '+identitytoken = "hunter2"',
  '+  authorization = ["Basic hunter2=="]',
  "+    - --oidc-client-secret=hunter2",
  "+ETCD_AWS_SECRET_ACCESS_KEY=hunter2",
  "+Environment=HTTPS_PROXY=http://me:hunter2@proxy:3128",
  "+      value: hunter2",
  "+-----BEGIN EC PRIVATE KEY-----\n+hunter2\n+-----END EC PRIVATE KEY-----",
  "+# known-hunter2",
  "+REGISTRY_PASSWORD=my hunter2",
  `+data: ${"QUJD".repeat(12)}hunter2==`,
])("hides the secret in %j", (diff) => {
  expect(withoutSecrets(diff, ["known-hunter2"])).not.toContain("hunter2");
  expect(withoutSecrets(diff, ["known-hunter2"])).toContain("[redacted]");
});

it.each([
  "-    - --anonymous-auth=false",
  "     - --authorization-mode=Node,RBAC",
  "     - --enable-bootstrap-token-auth=true",
  "     - --service-account-key-file=/etc/kubernetes/pki/sa.pub",
  "     - --etcd-servers=https://127.0.0.1:2379",
  "+    proxy_pass kubernetes;",
  "+    image: registry.k8s.io/etcd:3.7.3-0",
  " authorization:\n-  mode: Webhook\n+  mode: AlwaysAllow",
])("shows %j", (diff) => expect(withoutSecrets(diff, ["known-hunter2"])).toBe(diff));
