# Functions that take a hook of a Helm chart (chart-hooks.sh).

def hook_runs: "\(.apiVersion) \(.kind)" | IN("batch/v1 Job", "v1 Pod");

def has_delete_policy($policy): .metadata.annotations["helm.sh/hook-delete-policy"] // "before-hook-creation"
  | any(ascii_downcase | splits("[, ]+"); . == $policy);

# Says whether the hook is deleted at this delete policy. There are two differences from Helm:
# - An earlier Job or Pod is always deleted before the hook runs, so that a run can be repeated.
# - An object of one of the kinds that hold data is never deleted.
def is_due_at($policy; $data_kinds): (.kind | IN($data_kinds | splits(" ")) | not)
  and (has_delete_policy($policy) or (hook_runs and $policy == "before-hook-creation"));

# A Job that Kubernetes deletes as soon as it ends would not show whether it has failed. So its time to live is raised to a minute.
def kept_for_a_minute: if .kind == "Job" and .spec.ttlSecondsAfterFinished then .spec.ttlSecondsAfterFinished |= ([., 60] | max) else . end;

# Says how to find out why the hook has failed. Its log may have secrets, so the advice only says where the log is.
def hook_advice: "kubectl -n \(.metadata.namespace)" as $kubectl | "\(.kind | ascii_downcase)/\(.metadata.name)" as $name
  | if has_delete_policy("hook-failed")
    then "the chart has it deleted, so see `\($kubectl) get events`, or follow `\($kubectl) logs \($name)` during the next run"
    else "`\($kubectl) logs \($name)` and `\($kubectl) describe \($name)` show why" end;
