# Functions that take a hook of a Helm chart (chart-hooks.sh).

def hook_runs: "\(.apiVersion) \(.kind)" | IN("batch/v1 Job", "v1 Pod");

def has_delete_policy($policy): .metadata.annotations["helm.sh/hook-delete-policy"] // "before-hook-creation"
  | any(ascii_downcase | splits("[, ]+"); . == $policy);

# Says how to find out why the hook has failed. Its log may have secrets, so the advice only says where the log is.
def hook_advice: "kubectl -n \(.metadata.namespace)" as $kubectl | "\(.kind | ascii_downcase)/\(.metadata.name)" as $name
  | if has_delete_policy("hook-failed")
    then "the chart has it deleted, so see `\($kubectl) get events`, or follow `\($kubectl) logs \($name)` during the next run"
    else "`\($kubectl) logs \($name)` and `\($kubectl) describe \($name)` show why" end;
