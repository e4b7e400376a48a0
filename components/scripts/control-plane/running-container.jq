# Compares a static pod's manifest with its running container, for running-pods.sh.

def flag_name: split("=")[0];

# Takes arguments, and leaves out what the kubelet may have changed by expanding a variable such as $(NAME). $expanded has the names of the
# manifest's arguments with a `$`. Of such an argument only the name is kept. If a name itself has a `$`, nothing is.
def comparable_arguments($expanded):
  if any($expanded[]; contains("$")) then [] else . end | map(if flag_name | IN($expanded[]) then flag_name else . end);

# Takes [the pod's manifest, containerd's container]. Prints both images, and the names of the arguments that only one side has, with tabs.
def images_and_differing_flags($name):
  (.[0].spec.containers[] | select(.name == $name)) as $wanted | .[1] as $running
  | ($wanted.command + $wanted.args) as $written
  | [$written[] | select(contains("$")) | flag_name] as $expanded
  | ($written | comparable_arguments($expanded)) as $in_manifest
  | ($running.Spec.process.args | comparable_arguments($expanded)) as $in_process
  | (($in_manifest - $in_process) + ($in_process - $in_manifest)) as $differing
  | [$wanted.image, $running.Image, ($differing | map(flag_name) | unique | join(", "))] | @tsv;
