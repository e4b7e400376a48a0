/** What restic can use after each kind of store, and how to write it. Other tools' addresses, such as gs://bucket, are not among them. */
const forms: Readonly<Record<string, readonly [form: RegExp, advice: string]>> = {
  s3: [
    // After `s3://` restic expects the server, where other tools have the bucket. So it needs a dot or a port there.
    /^(https?:\/\/[^/]+|\/\/[^/]*[.:][^/]*|[^/]+)\/[^/]/,
    "the server and then the bucket, such as s3:https://s3.eu-central-1.amazonaws.com/bucket/folder or s3:https://minio:9000/bucket",
  ],
  sftp: [
    /^(\/\/[^/]+\/.|[^/:]+:(?!~|[^/]*@).)/,
    "the server and then a folder without ~, such as sftp:user@host:/folder or sftp://user@host:2222//folder",
  ],
  rest: [/^https?:\/\/[^/]/, "the server's URL, such as rest:https://host:8000/folder"],
  azure: [/^[^/:]+:/, "the container and a folder, such as azure:container:/folder"],
  gs: [/^[^/:]+:/, "the bucket and a folder, such as gs:bucket:/folder"],
  b2: [/^[^/:]+(:|$)/, "the bucket, such as b2:bucket:folder"],
  swift: [/^[^/:]+:\//, "the container and a folder, such as swift:container:/folder"],
};

/** Why restic would refuse the address of a repository, or take it for another place; `undefined` if it would not. */
export function repositoryMistake(repository: string): string | undefined {
  const [, kind = "", place = ""] = /^(\w+):(.*)$/.exec(repository) ?? [];
  const [form, advice] = (Object.hasOwn(forms, kind) ? forms[kind] : undefined) ?? [];
  return form === undefined || form.test(place) ? undefined : `must name ${advice}`;
}
